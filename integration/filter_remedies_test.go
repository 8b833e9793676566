package integration

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/integration/invariants"
)

const limitsPage = "../docs/start/what-can-pass-twice.md"

// remedy is a row of the limits page. Each has a tenant of its own, which its rules call T.
type remedy struct {
	says          string   // part of the row's last cell
	before, after string   // the tenant's rule without the remedy, and with it
	declares      []string // document types that the page does not print
	limit, cured  []arrival
}

// arrival is a file, and how many records it must add to clean.
type arrival struct {
	value, flow string
	delivered   int
	status      string // of those records, if it matters
	held        string // the status of its one record in duplicates or dead-letter, if it matters
	headers     []kgo.RecordHeader
	action      string // a command that is then run on its record
	outlived    bool   // the next file comes over a second later
}

func letThrough(value string) arrival { return arrival{value: value, flow: "edifact", delivered: 1} }
func heldBack(value string) arrival   { return arrival{value: value, flow: "edifact"} }

func heldAsResend(value string) arrival  { return heldBack(value).heldAs("SEEN") }
func heldForReview(value string) arrival { return heldBack(value).heldAs("DRIFT") }
func deadLettered(value string) arrival  { return heldBack(value).heldAs("INVALID") }

func (a arrival) on(flow string) arrival       { a.flow = flow; return a }
func (a arrival) as(status string) arrival     { a.status = status; return a }
func (a arrival) heldAs(status string) arrival { a.held = status; return a }
func (a arrival) then(action string) arrival   { a.action = action; return a }
func (a arrival) delivering(n int) arrival     { a.delivered = n; return a }
func (a arrival) thenWait() arrival            { a.outlived = true; return a }

func (a arrival) with(name, value string) arrival {
	a.headers = append(slices.Clone(a.headers), kgo.RecordHeader{Key: name, Value: []byte(value)})
	return a
}

// filledSample fills the placeholders of a verdict case's payload with values such as "control=2".
func filledSample(t *testing.T, name string, values ...string) string {
	t.Helper()
	text, err := os.ReadFile("verdicts/testdata/" + name)
	require.NoError(t, err)
	return regexp.MustCompile(`\$\{[^}]*}`).ReplaceAllStringFunc(string(text), func(found string) string {
		key, value, _ := strings.Cut(found[2:len(found)-1], "=")
		for _, v := range values {
			if own, is := strings.CutPrefix(v, key+"="); is {
				return own
			}
		}
		return value
	})
}

func remediesOfLimits(t *testing.T) []remedy {
	t.Helper()
	return slices.Concat(remediesOfBuiltInFormats(t), remediesOfPayments(), remediesOfKSeF(), remediesOfLists())
}

func remediesOfBuiltInFormats(t *testing.T) []remedy {
	t.Helper()
	edi := func(control int, kind, bgm string) string { return string(documentIn(control, kind, bgm, 1).Value) }
	invoice := func(control int, number string) string { return edi(control, "INVOIC", "380+"+number+"+9") }
	report := func(control int, number string) string { return edi(control, "INVRPT", "35+"+number+"+9") }
	po := func(control int, bgm string) string { return edi(control, "ORDERS", "220+"+bgm) }
	buyerless := func(s string) string { return strings.Replace(s, "NAD+BY", "NAD+DP", 1) }
	wrapped := func(s string) string { return strings.ReplaceAll(s, "'", "'\r\n") }
	ubl := func(number, date string) string {
		return strings.Replace(filledSample(t, "invoice.ubl", "number="+number), "2026-11-02", date, 1)
	}
	const december = "2026-12-30"
	payment := func(control, amount string) string {
		return filledSample(t, "set.x12", "type=820", "control="+control, "head=BPR*C*"+amount+"*C*ACH", "party=TRN*1*1")
	}
	tradacoms := func(control, number int) string {
		return fmt.Sprintf("STX=ANA:1+501:A+502:B+261102:093000+%d++INVFIL'MHD=1+INVOIC:9'IRF=%d+261102'MTR=3'END=1'", control, number)
	}
	key := func(a arrival, id string) arrival { return a.with("dedup-key", "ALPHA/"+id) }
	return []remedy{{
		says: "`INVRPT=once`", after: `"T:*", document_classes: [INVRPT=once]`,
		limit: []arrival{letThrough(report(1, "A")), letThrough(report(2, "A"))},
		cured: []arrival{heldBack(report(2, "A")), letThrough(report(3, "B")), heldBack(report(4, "B")).on("sftp"), letThrough(report(5, "C"))},
	}, {
		says:  "Name outbound flows",
		limit: []arrival{letThrough(invoice(1, "A")).on("sftp"), heldBack(invoice(1, "A"))},
		cured: []arrival{letThrough(invoice(2, "B")).on("out"), letThrough(invoice(2, "B")), heldBack(invoice(2, "B")).on("out")},
	}, {
		says: "Set a longer [window]", before: `"T:sftp", window: 1s`, after: `"T:*", window: 365d`,
		limit: []arrival{letThrough(po(1, "A+9")).on("sftp").thenWait(), letThrough(po(1, "A+9"))},
		cured: []arrival{letThrough(po(2, "B+9")).on("sftp").thenWait(), heldBack(po(2, "B+9")), letThrough(po(3, "B+5")).as("DRIFT")},
	}, {
		// As the page warns, a file from before the header passes once more.
		says:  "seller and invoice number",
		limit: []arrival{letThrough(tradacoms(1, 1)), letThrough(tradacoms(2, 1))},
		cured: []arrival{key(letThrough(tradacoms(1, 1)), "1"), key(letThrough(tradacoms(3, 2)), "2"), key(heldBack(tradacoms(4, 2)), "2"), key(letThrough(tradacoms(5, 3)), "3")},
	}, {
		says:  "the order's ID",
		limit: []arrival{letThrough(po(1, "+9")), letThrough(po(2, "+9"))},
		cured: []arrival{key(letThrough(po(1, "+9")), "0"), key(letThrough(po(3, "+9")), "1"), key(heldBack(po(4, "+9")), "1"), key(letThrough(po(5, "+9")), "2")},
	}, {
		says: "`820=state`", after: `"T:*", key: "x12:ZZ:ALPHA/*", document_classes: [820=state]`,
		limit: []arrival{letThrough(payment("1", "10")), heldBack(payment("2", "20")), heldBack(payment("3", "10"))},
		cured: []arrival{heldBack(payment("1", "10")), letThrough(payment("4", "30")), letThrough(payment("5", "30")), heldBack(payment("5", "30"))},
	}, {
		says:  "Reject the faulty",
		limit: []arrival{letThrough(wrapped(invoice(1, "A"))), heldBack(invoice(1, "A"))},
		cured: []arrival{letThrough(wrapped(invoice(2, "B"))).then("reject"), letThrough(invoice(2, "B")), heldBack(invoice(2, "B"))},
	}, {
		says:  "Reject the copy's",
		limit: []arrival{letThrough(edi(1, "INVOIC", "380+A+31")), heldBack(invoice(2, "A"))},
		cured: []arrival{letThrough(edi(3, "INVOIC", "380+B+31")).then("reject"), letThrough(invoice(4, "B")), heldBack(invoice(5, "B"))},
	}, {
		says:  "Release it with `--again`",
		limit: []arrival{letThrough(po(1, "A+9")), letThrough(po(2, "A+1")), heldBack(po(1, "A+9"))},
		cured: []arrival{letThrough(po(1, "A+9")).then("release --again").as("RELEASED"), heldBack(po(1, "A+9"))},
	}, {
		says: "the default clock", before: `"T:*", window_clock: record`,
		limit: []arrival{letThrough(po(1, "A+9")), letThrough(buyerless(po(2, "A+5"))).as("NEW")},
		cured: []arrival{heldBack(po(1, "A+9")), letThrough(po(3, "B+9")), letThrough(buyerless(po(4, "B+5"))).as("DRIFT")},
	}, {
		says: "Enforce them together", before: `"T:sftp", mode: observe`,
		limit: []arrival{letThrough(invoice(1, "A")).on("sftp"), letThrough(invoice(1, "A")).on("sftp")},
		cured: []arrival{heldBack(invoice(2, "A")), letThrough(invoice(3, "B")), heldBack(invoice(4, "B")).on("sftp")},
	}, {
		says: "Set key rules for", before: `"T:sftp", invoice_date: none`, after: `"T:*", invoice_date: none`,
		limit: []arrival{letThrough(ubl("A", december)), letThrough(ubl("A", december)).on("sftp")},
		cured: []arrival{heldBack(ubl("A", december)), letThrough(ubl("B", december)), heldBack(ubl("B", december)).on("sftp")},
	}}
}

func TestEachRemedyHasATest(t *testing.T) {
	t.Parallel()
	var tested []string
	for _, r := range remediesOfLimits(t) {
		tested = append(tested, r.says)
	}
	// These need an older release, or processes or servers that can be killed.
	for _, other := range []struct{ says, file, test string }{
		{"[Import it]", "consumer/lives_packages_releases_test.go", "TestEachAttachmentArrivesOnceWhileAHubMovesFromKeyVersion7"},
		{"[idempotency key]", "ends/kill_test.go", "TestKillsLeaveOneEffectPerIntention"},
		{"A synchronous standby", "restore_failover_tools_test.go", "TestASynchronousStandbyKeepsTheAPIsDocuments"},
		{"the default `durability`", "restore_failover_tools_test.go", "TestASynchronousStandbyKeepsTheAPIsDocuments"},
	} {
		source, err := os.ReadFile(other.file)
		require.NoError(t, err)
		require.True(t, bytes.Contains(source, []byte("func "+other.test+"(")), other.test)
		tested = append(tested, other.says)
	}
	text, err := os.ReadFile(limitsPage)
	require.NoError(t, err)
	for _, row := range regexp.MustCompile(`(?m)^\|.*\| (.+) \|$`).FindAllStringSubmatch(string(text), -1) {
		if row[1] == "Remedy" || row[1] == "---" {
			continue
		}
		i := slices.IndexFunc(tested, func(says string) bool { return strings.Contains(row[1], says) })
		require.NotEqual(t, -1, i, "no test runs the remedy of %s", row[0])
		tested = slices.Delete(tested, i, i+1)
	}
	require.Empty(t, tested, "the page no longer has these remedies")
}

// TestRemedies meets each limit, and then applies the remedies to the same hub, as its operator would.
//
//suite:full
func TestRemedies(t *testing.T) {
	t.Parallel()
	all := remediesOfLimits(t)
	tenant := func(i int) string { return fmt.Sprint("t", i) }
	flows := func(rule func(remedy) string) string {
		var lines []string
		for i, r := range all {
			if rule(r) != "" {
				lines = append(lines, "- {match: "+strings.Replace(rule(r), "T", tenant(i), 1)+"}")
			}
		}
		return strings.Join(lines, "\n")
	}
	o := operate(t, newBundle(t, setup{Hub: true, Partitions: 1, NoTopics: true, Flows: flows(func(r remedy) string { return r.before })}), true)
	o.f = o.start(t, 0)
	h := remedyHub{o, map[string]arrival{}}
	for i, r := range all {
		h.receive(t, tenant(i), "without "+r.says, r.limit)
	}
	h.awaitArrivals(t)

	o.writeConfig(t, setup{Flows: flows(func(r remedy) string { return r.after })})
	o.edit(t, "topics:\n", declaredTypes(t, all)+"topics:\n  operator: "+o.topic+"\n")
	o.changeRules(t, "channels: [", "separate_flows: ['*:out']\nchannels: [")
	for i, r := range all {
		h.receive(t, tenant(i), "with "+r.says, r.cured)
	}
	h.awaitArrivals(t)
	o.awaitDrained(t)

	h.checkOutputs(t)
	h.killAndResumeAReplay(t, tenant(0))
}

// remedyHub finds the outputs of each file by the name in its header "arrival".
type remedyHub struct {
	*operated
	arrivals map[string]arrival
}

func (h remedyHub) receive(t *testing.T, tenant, title string, files []arrival) {
	t.Helper()
	for i, a := range files {
		name, topic := fmt.Sprintf("%s, file %d", title, i+1), "intake."+h.raw[0]
		h.arrivals[name] = a
		h.sendPlain(t, topic, &kgo.Record{
			Key: []byte(tenant + ":" + a.flow), Value: []byte(a.value), Headers: a.with("arrival", name).headers,
		})
		switch {
		case a.outlived:
			h.awaitArrivals(t)
			h.awaitSQL(t, "select now() > $1", ask[time.Time](t, h.bundle, "select now() + interval '1 second'"))
		case a.action != "":
			h.awaitArrivals(t)
			at := invariants.PlaceOf(h.byArrival(t, h.raw[0])[name][0])
			r := h.act(t, append(strings.Fields(a.action), at.String())...)
			require.Zero(t, r.code, "%s\n%s%s", name, r.stdout, r.stderr)
		}
	}
}

func (h remedyHub) checkOutputs(t *testing.T) {
	t.Helper()
	clean, held := h.byArrival(t, h.clean[0]), h.byArrival(t, h.duplicates, h.deadLetter)
	for name, a := range h.arrivals {
		if got := clean[name]; len(got) != a.delivered {
			t.Errorf("%s: clean has %d records, not %d", name, len(got), a.delivered)
		} else if a.status != "" && header(got[0], "dedup-status") != a.status {
			t.Errorf("%s: delivered as %s, not %s", name, header(got[0], "dedup-status"), a.status)
		}
		var statuses []string
		for _, r := range held[name] {
			statuses = append(statuses, header(r, "dedup-status"))
		}
		if a.held == "" {
			require.NotContains(t, statuses, "INVALID", name)
		} else if !slices.Equal(statuses, []string{a.held}) {
			t.Errorf("%s: held as %v, not %s", name, statuses, a.held)
		}
	}
}

// killAndResumeAReplay checks that a replay with an ID cannot start afresh.
func (h remedyHub) killAndResumeAReplay(t *testing.T, tenant string) {
	t.Helper()
	ids := func(replay string) (found []string) {
		for _, r := range h.committedIn(t, h.clean[0]) {
			if strings.HasPrefix(string(r.Key), tenant+":") && header(r, "dedup-replay-id") == replay {
				found = append(found, header(r, "dedup-id"))
			}
		}
		return found
	}
	replay := func(more ...string) []string {
		return append([]string{"replay", "--id", "INC-91", "--topic", h.raw[0], "--tenant", tenant}, more...)
	}
	slow := h.launchAction(t, replay("--since", "1h", "--rate", "1/s")...)
	h.awaitSQL(t, `select count(*) = 1 from dedup_replay where (doc->>'seq')::int > 0`)
	slow.kill(t)

	h.refused(t, "other arguments", replay("--since", "2h")...)
	resumed := h.act(t, "replay", "--id", "INC-91", "--rate", "1000/s")
	require.Zero(t, resumed.code, resumed.stderr)
	require.NotEmpty(t, ids(""))
	require.Equal(t, ids(""), ids("INC-91"))
}

func (h remedyHub) awaitArrivals(t *testing.T) {
	t.Helper()
	until(t, "each file has an output", func(context.Context) (bool, error) {
		return len(h.byArrival(t, h.outputs()...)) == len(h.arrivals), nil
	})
}

func (h remedyHub) byArrival(t *testing.T, topics ...string) map[string][]*kgo.Record {
	t.Helper()
	records := map[string][]*kgo.Record{}
	for _, r := range h.committedIn(t, topics...) {
		name := header(r, "arrival")
		records[name] = append(records[name], r)
	}
	return records
}
