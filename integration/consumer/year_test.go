package consumer

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/base/wait"
	"dedupledger/internal/config/rollout"
)

var days = flag.Int("days", 365, "how many activations BenchmarkAYearOfChanges makes")

//suite:full
func TestAHubTakesANewRuleEveryDay(t *testing.T) {
	t.Parallel()
	y := startYear(t, 3, patientAPI()...)
	y.live(5, 4)
}

// BenchmarkAYearOfChanges reports what daily activations cost a tenant whom none of them concerns.
// No key expires meanwhile, so the last day still has every replaced set.
func BenchmarkAYearOfChanges(b *testing.B) {
	const tenants = 200
	y := startYear(b, tenants)
	y.live(*days, 40)

	slices.Sort(y.waits)
	b.ReportMetric(y.waits[len(y.waits)/2].Seconds(), "median-wait-s")
	b.ReportMetric(y.waits[len(y.waits)*99/100].Seconds(), "p99-wait-s")
	b.ReportMetric(slices.Max(y.waits).Seconds(), "longest-wait-s")
	b.ReportMetric(y.longestInKill.Seconds(), "wait-in-kill-s")

	b.Logf("%d requests of the bystander; the longest waits: %v", len(y.waits), y.waits[max(0, len(y.waits)-10):])

	usage, err := y.server.Usage()
	require.NoError(b, err)
	b.ReportMetric(float64(usage.Peak>>20), "server-peak-MiB")

	mean, standardError := y.cpuAgainst(startYear(b, tenants))
	b.ReportMetric(mean, "CPU/first-day")
	b.ReportMetric(standardError, "standard-error")
}

// year is a hub whose tenants have a type each, and whose rules change every day.
type year struct {
	*changingHub
	tenants      int
	types, flows []string
	resends      map[string][]expected // of every tenant's delivered files

	invoices      int          // of the bystander
	kills         atomic.Int64 // odd from a kill until the day's files have their outputs
	waits         []time.Duration
	longestInKill time.Duration
}

func startYear(tb testing.TB, tenants int, env ...string) *year {
	tb.Helper()
	y := &year{tenants: tenants, resends: map[string][]expected{}}
	for n := range tenants {
		y.types = append(y.types, billTypeOf(n, "/bill"))
	}
	y.changingHub = startChangingHub(tb, y.types, env)
	return y
}

func billTypeOf(tenant int, number string) string {
	return fmt.Sprintf("{name: bill%d, match: 't%[1]d:*', members: bill, class: money, issuer: /from, number: %s, accounts: /to}", tenant, number)
}

// live makes one change a day, and kills a filter after every killEvery of them. At the end, all files are sent again.
func (y *year) live(days, killEvery int) {
	require.NoError(y.tb, y.send("bystander", y.nextInvoice()))
	stop := y.keepSending()
	defer stop()

	changes := []func(day, tenant int) dailyChange{y.payersRule, y.tenantsRule, y.payersRule, y.editedType, y.addedType}
	for day := range days {
		n := day * 3 / len(changes) % y.tenants // three of the five changes are a tenant's own
		y.apply(fmt.Sprint("t", n), changes[day%len(changes)](day, n), day%killEvery == killEvery-1)
	}

	failures := make(chan error, len(y.resends))
	for tenant, files := range y.resends {
		go func() { failures <- y.send(tenant, files...) }()
	}
	for range y.resends {
		require.NoError(y.tb, <-failures)
	}

	y.mu.Lock()
	defer y.mu.Unlock()
	require.Zero(y.tb, y.surplus, "records with a second output")
}

// dailyChange has the files that show what a change does.
type dailyChange struct {
	before []byte // is delivered before the activation
	api    []byte // goes to the API right after it. If that used the old rules, after would fail.
	after  []expected
}

func (y *year) apply(tenant string, c dailyChange, kill bool) {
	require.NoError(y.tb, y.send(tenant, expected{delivered, c.before}))
	y.activate(y.types, y.flows)
	require.NoError(y.tb, y.ask(tenant, expected{delivered, c.api}))

	if kill {
		slot := int(y.kills.Add(1)) / 2 % len(y.filters)
		defer y.kills.Add(1)
		require.NoError(y.tb, y.filters[slot].Kill())
		y.startFilter(slot)
		require.NoError(y.tb, y.filters[slot].Ready(y.tb.Context()))
		require.Contains(y.tb, y.filters[slot].Log(), rollout.UnusedRepair)
	}

	resend := expected{heldBack, c.before}
	require.NoError(y.tb, y.send(tenant, append(c.after, resend)...))

	y.resends[tenant] = append(y.resends[tenant], resend)
	for _, f := range c.after {
		if f.outcome == delivered {
			y.resends[tenant] = append(y.resends[tenant], expected{heldBack, f.file})
		}
	}
}

// payersRule is for a payer whose payments all have the trace number 1.
func (y *year) payersRule(day, _ int) dailyChange {
	payer := fmt.Sprintf("P%04d", day)
	y.flows = append(y.flows, "{match: '*:*', key: 'x12:ZZ:"+payer+"/*', document_classes: [820=state]}")

	pays := func(amount int) []byte {
		file := x12("RA", "820", envelope{control: amount}, fmt.Sprint("BPR*C*", amount), "TRN*1*1")
		return bytes.ReplaceAll(file, []byte("ALPHA"), []byte(payer))
	}
	return dailyChange{before: pays(1), api: pays(2), after: []expected{{delivered, pays(3)}, {heldBack, pays(3)}}}
}

// tenantsRule takes the year out of the keys of a tenant's invoices.
func (y *year) tenantsRule(day, tenant int) dailyChange {
	y.flows = append(y.flows, fmt.Sprintf("{match: 't%d:*', invoice_date: none}", tenant))

	invoice := func(n, account int) []byte {
		return invoiceTo(fmt.Sprint(day, "-", n), original, account, envelope{control: n})
	}
	nextYear := bytes.ReplaceAll(invoice(2, 1), []byte("IssueDate>2026"), []byte("IssueDate>2027"))
	return dailyChange{before: invoice(1, 1), api: invoice(2, 1), after: []expected{
		{inReview, invoice(1, 666)}, {inReview, nextYear}, {delivered, invoice(3, 1)},
	}}
}

// editedType takes the number of a tenant's bills from another field.
func (y *year) editedType(day, tenant int) dailyChange {
	y.types[tenant] = billTypeOf(tenant, "/no")

	bill := func(old, number, account int) []byte {
		return fmt.Appendf(nil, `{"bill": "B%d-%d", "no": "N%[1]d-%[3]d", "from": "TARN", "to": "%d"}`, day, old, number, account)
	}
	return dailyChange{before: bill(1, 1, 1), api: bill(2, 2, 1), after: []expected{
		{inReview, bill(1, 1, 666)}, {inReview, bill(3, 2, 1)}, {delivered, bill(4, 4, 1)},
	}}
}

func (y *year) addedType(day, tenant int) dailyChange {
	y.types = append(y.types, fmt.Sprintf("{name: note%d, match: 't%d:*', root: Note%[1]d, class: money, number: /Note%[1]d/No}", day, tenant))

	note := func(number, sum int) []byte {
		return fmt.Appendf(nil, "<Note%d><No>N-%d</No><Sum>%d</Sum></Note%[1]d>", day, number, sum)
	}
	return dailyChange{before: note(1, 1), api: note(2, 1), after: []expected{{inReview, note(2, 666)}, {delivered, note(3, 1)}}}
}

func (y *year) nextInvoice() expected {
	y.invoices++
	return expected{delivered, edifact("INVOIC", envelope{control: y.invoices}, fmt.Sprintf("BGM+380+R-%d+9", y.invoices), "DTM+137:20261201:102")}
}

// keepSending sends a bystander's invoices through Kafka, and their copies through the API, until stop is called.
func (y *year) keepSending() (stop func()) {
	ctx, cancel := context.WithCancel(y.tb.Context())
	var sending sync.WaitGroup
	var err error

	sending.Go(func() {
		for err == nil && wait.For(ctx, 20*time.Millisecond) == nil {
			invoice := y.nextInvoice()
			err = errors.Join(
				y.timed(func() error { return y.send("bystander", invoice) }),
				y.timed(func() error { return y.ask("bystander", expected{heldBack, invoice.file}) }))
		}
	})
	return func() {
		cancel()
		sending.Wait()
		require.NoError(y.tb, err)
	}
}

func (y *year) timed(do func() error) error {
	began, kills := time.Now(), y.kills.Load()
	err := do()

	if kills%2 == 1 || kills != y.kills.Load() {
		y.longestInKill = max(y.longestInKill, time.Since(began))
	} else {
		y.waits = append(y.waits, time.Since(began))
	}
	return err
}

// cpuAgainst returns the ratio of two hubs' CPU for the same invoices. A round has several bursts,
// because only some of them include a cycle of the GC.
func (y *year) cpuAgainst(other *year) (mean, standardError float64) {
	const rounds, bursts = 24, 8

	// One for each partition. If a hub had rows from only one, PostgreSQL would append them all to
	// the index of origins, which is cheaper whatever the rules are.
	bystanders := []string{"bystander", "outsider"}
	for _, tenant := range bystanders { // the first burst also fills buffers and plans statements
		y.cpuOfInvoices(tenant)
		other.cpuOfInvoices(tenant)
	}

	var sum, squares float64
	for range rounds {
		var ours, theirs time.Duration
		for i := range bursts {
			tenant := bystanders[i%len(bystanders)]
			ours += y.cpuOfInvoices(tenant)
			theirs += other.cpuOfInvoices(tenant)
		}
		ratio := ours.Seconds() / theirs.Seconds()
		sum += ratio
		squares += ratio * ratio
	}

	mean = sum / rounds
	return mean, math.Sqrt((squares/rounds - mean*mean) / (rounds - 1))
}

// cpuOfInvoices returns what the filters and PostgreSQL spend on a burst of a tenant's invoices.
func (y *year) cpuOfInvoices(tenant string) (sum time.Duration) {
	invoices := make([]expected, 5000)
	for i := range invoices {
		invoices[i] = y.nextInvoice()
	}

	before := y.cpu()
	require.NoError(y.tb, y.send(tenant, invoices...))
	for pid, used := range y.cpu() {
		sum += used - before[pid]
	}
	return sum
}
