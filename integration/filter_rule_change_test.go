package integration

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/client"
)

// edifactInvoice is invoice RE-2026-0042 in an envelope with a control number and a time.
func edifactInvoice(control, sentAt string, amount int) message {
	return message{Key: "acme:edi", Value: fmt.Appendf(nil, "UNB+UNOC:3+4098765000014:14+4012345000023:14+261102:%[2]s+%[1]s'"+
		"UNH+%[1]s+INVOIC:D:96A:UN'BGM+380+RE-2026-0042+9'DTM+137:20261102:102'MOA+86:%[3]d'UNT+5+%[1]s'UNZ+1+%[1]s'", control, sentAt, amount)}
}

func TestAnInvoiceInANewEnvelope(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 1, Flows: `- {match: "acme:edi", aliases: [document]}`})
	f := b.start(t, 0)
	require.Equal(t, []string{"NEW", "SEEN", "SEEN", "DRIFT"}, b.verdictsOf(t,
		edifactInvoice("1", "0930", 100), edifactInvoice("1", "1415", 100), edifactInvoice("2", "1600", 100), edifactInvoice("3", "1700", 90)))
	require.Contains(t, b.command(t, f.server(), "search", "RE-2026-0042"), "RE-2026-0042")
	f.term(t)
}

// Rules that give an order of acme:edi three keys in two ledger scopes, or none.
const (
	plainKeys = `- {match: "acme:edi", on_drift: pass}`
	datedKeys = `- {match: "acme:edi", on_drift: pass, with_date: true}`
	movedKeys = `- {match: "acme:edi", on_drift: pass, message_level: message, namespace: b2b}`
	noKeys    = `- {match: "acme:edi", on_drift: pass, extractors: [x12]}`
)

func TestRedeliveryAcrossAChangeOfRules(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 2, NoTopics: true})
	f, env := b.undecided(t, true) // the original is registered, and its copy is committed
	f.term(t)
	changed := b.withRules(t, "  - {match: \"acme:*\", with_date: true, namespace: b2b}\n")
	changed.command(t, env, "config", "activate")
	b.command(t, env, "topics", "ensure", b.raw[0], "--scope", "gamma")
	f = changed.start(t, 0, env...)
	b.awaitOutputAt(t, 0, 0, "NEW")
	require.Equal(t, "acme:edifact", ask[string](t, b, `select string_agg(scope, ' ') from dedup_ledger where scope like 'acme:%'`))
	f.term(t)
}

// Every order is sent to all partitions at once and again later, while two sets of rules
// replace each other under filters that were started with either.
//
//suite:full
func TestRuleChangesUnderLoad(t *testing.T) {
	// Not parallel: the sender does not wait for the filters.
	const partitions, later = 4, 300
	b := newBundle(t, setup{Partitions: partitions})
	other := b.withRules(t, "  - {match: \"acme:*\", with_date: true, namespace: b2b}\n")
	filters := []*filter{b.start(t, 0, oneSession), b.start(t, 1, oneSession)}

	var orders atomic.Int64
	sending, stop := context.WithCancel(t.Context())
	defer stop()
	done := make(chan error, 1)
	go func() {
		var err error
		for tick := time.Tick(20 * time.Millisecond); err == nil && sending.Err() == nil; <-tick {
			var records []*kgo.Record
			for range 5 {
				n := int(orders.Add(1))
				for p := range partitions {
					records = append(records, b.record(&in(p, order("acme:edi", strconv.Itoa(n), 5))[0]))
				}
				records = append(records, b.record(&in(n%partitions, order("acme:edi", strconv.Itoa(max(1, n-later)), 5))[0]))
			}
			err = b.client.ProduceSync(t.Context(), records...).FirstErr()
		}
		done <- err
	}()
	awaitMoreRows := func() {
		b.awaitSQL(t, `select count(*) >= $1 from dedup_ledger`, orders.Load()+later)
	}
	b.awaitSQL(t, `select count(*) > 0 from dedup_ledger`) // or the other rules would activate themselves
	filters = append(filters, other.launch(t, 2, oneSession), other.launch(t, 3, oneSession))
	for _, next := range []*bundle{other, b, other, b} {
		awaitMoreRows()
		next.command(t, nil, "config", "activate")
	}
	awaitMoreRows()
	stop()
	require.NoError(t, <-done)
	b.awaitDrained(t)

	copies := map[string]int{}
	for _, r := range b.committedIn(t, b.clean...) {
		copies[string(r.Value)]++
	}
	for value, n := range copies {
		require.Equal(t, 1, n, "doubled: %s", value)
	}
	require.Len(t, copies, int(orders.Load()), "orders in clean")
	require.Len(t, b.committedIn(t, b.duplicates), partitions*len(copies))
	require.EqualValues(t, 2, b.sumOf(t, `select count(distinct scope) from dedup_ledger`), "both rules made keys")
	require.Zero(t, b.sumOf(t, `
		select count(*) from dedup_ledger d, lateral (select count(*) as n from dedup_action a where a.kind = 'config.activate' and a.at < d.first_seen_at) x
		where (d.scope = 'acme:b2b') <> (x.n % 2 = 1)`), "rows made by rules that were not active")
	t.Logf("%d records, %d orders, 0 doubled", (partitions+1)*len(copies), len(copies))
	for _, f := range filters {
		f.term(t)
	}
}

// The backup has neither the activation nor the rows of either rules.
//
//suite:full
func TestRestoreKeepsTheKeysOfReplacedRules(t *testing.T) {
	t.Parallel()
	forRestores(t, setup{Partitions: 1, Flows: plainKeys}, func(t *testing.T, o *operated, backUp func() func()) {
		restore := backUp()
		before, after := in0(order("acme:edi", "1", 5)), in0(order("acme:edi", "2", 5))
		require.Equal(t, []string{"NEW"}, o.verdictsOf(t, before))
		o.changeRules(t, plainKeys, movedKeys)
		require.Equal(t, []string{"SEEN", "NEW"}, o.verdictsOf(t, before, after))
		restore()
		require.Equal(t, []string{"SEEN", "SEEN"}, o.verdictsOf(t, before, after))
		rows := ask[string](t, o.bundle, `select string_agg(scope || ' ' || retry_count, ',' order by scope) from dedup_ledger`)
		require.Equal(t, []string{"acme:b2b 1", "acme:edi 2"}, strings.Split(rows, ","))
	})
}

//suite:full
func TestChangesOfRulesLetNoDuplicateThrough(t *testing.T) {
	t.Parallel()
	o := operate(t, newBundle(t, setup{Partitions: 1, NoTopics: true, Flows: plainKeys}), true)
	o.f = o.start(t, 0, oneSession)
	accepted := []message{order("acme:edi", "0", 5)}
	correction := order("acme:edi", "0", 6)
	require.Equal(t, []string{"NEW", "DRIFT"}, o.verdictsOf(t, accepted[0], correction))

	sets := []string{plainKeys, datedKeys, movedKeys, plainKeys, noKeys}
	for i := 1; i < len(sets); i++ {
		o.changeRules(t, sets[i-1], sets[i])
		fresh, verdict := order("acme:edi", fmt.Sprint(i), 5), "NEW"
		if sets[i] == noKeys {
			verdict = "INVALID"
		}
		want := append(slices.Repeat([]string{"SEEN"}, len(accepted)), "DRIFT", verdict)
		require.Equal(t, want, o.verdictsOf(t, append(slices.Clone(accepted), correction, fresh)...), sets[i])
		accepted = append(accepted, fresh)
	}
	o.requireClean(t, 5) // four orders and the correction

	counts := actDone[client.Replay](t, o, "replay", "--topic", o.raw[0], "--since", "1h", "--dry-run").Counts
	require.EqualValues(t, 4, counts.New)
	require.EqualValues(t, 10, counts.Seen)
	require.EqualValues(t, 5, counts.Drift)
	last := len(o.books()) - 3 // SEEN under a key that the current rules cannot make
	require.Contains(t, o.command(t, o.f.server(), "explain", o.books()[last].Place.String()), "SEEN")
}

//suite:full
func TestAChangeOfHeaderNamesLetsNoDuplicateThrough(t *testing.T) {
	t.Parallel()
	o := operate(t, newBundle(t, setup{Partitions: 1, NoTopics: true}), true)
	o.f = o.start(t, 0, oneSession)
	sent := func(scope, value string) message {
		m := keyed("acme:rest", "old-"+value, []byte(value))
		m.Headers = append(m.Headers, kgo.RecordHeader{Key: "X-Id", Value: []byte("new-" + value)}, kgo.RecordHeader{Key: "dedup-scope", Value: []byte(scope)})
		return m
	}
	require.Equal(t, []string{"NEW"}, o.verdictsOf(t, sent("acme:orders", "a")))
	o.changeRules(t, "topics:\n", "topics:\n  header_names: {dedup-key: X-Id}\n  scope_from: [header]\n")
	require.Equal(t, []string{"SEEN", "NEW", "NEW"}, o.verdictsOf(t, sent("acme:orders", "a"), sent("acme:orders", "b"), sent("beta:orders", "a")),
		"another tenant's record is never held back")
}

//suite:full
func TestReleaseAfterAChangeOfNamespace(t *testing.T) {
	t.Parallel()
	const before, after = `- {match: "acme:edi", window: 9d}`, `- {match: "acme:edi", namespace: b2b}`
	o := operate(t, newBundle(t, setup{Partitions: 1, NoTopics: true, Flows: before}), true)
	o.f = o.start(t, 0, oneSession)
	changed := order("acme:edi", "1", 6)
	at := o.feed(t, order("acme:edi", "1", 5), changed)
	o.changeRules(t, before, after)
	o.resent(t, "release", at[1].String())
	o.awaitSQL(t, `select state = 'released' from dedup_sighting where status = 'DRIFT'`)
	require.Equal(t, "acme:edi", ask[string](t, o.bundle, `select doc->>'scope' from dedup_resend`))
	require.Equal(t, []string{"DRIFT"}, o.verdictsOf(t, changed), "its payload is in clean")
}

// doorEvent is an event whose payload repeats, so that only its header identifies it.
func doorEvent(flow string, id int) message {
	return message{
		Key: "acme:" + flow, Value: []byte(`{"door":7,"state":"open"}`),
		Headers: []kgo.RecordHeader{{Key: "Event-Id", Value: fmt.Append(nil, id)}},
	}
}

//suite:full
func TestAReplacedKeyHoldsNothingThatTheNewKeyTellsApart(t *testing.T) {
	t.Parallel()
	const before = `- {match: "acme:bells", extractors: [json], json_pointers: [/door]}
  - {match: "acme:{doors,rooms}", extractors: [content]}`
	const after = `- {match: "acme:{doors,bells}", extractors: [headers], key_headers: [event-id]}
  - {match: "acme:rooms", extractors: [json], json_pointers: [/door]}`
	b := newBundle(t, setup{Partitions: 1})
	old, changed := b.withRules(t, "  "+before+"\n"), b.configWith(t, "new.yaml", "  "+after+"\n")
	f := old.start(t, 0, oneSession)
	require.Equal(t, []string{"NEW", "SEEN", "NEW", "SEEN", "NEW"},
		b.verdictsOf(t, doorEvent("doors", 1), doorEvent("doors", 2), doorEvent("bells", 1), doorEvent("bells", 2), doorEvent("rooms", 1)))
	f.term(t)

	tried := old.try(t, nil, "try", b.raw[0], "--against", changed.config)
	said := changed.command(t, nil, "config", "activate")
	f = changed.start(t, 0, oneSession)
	var fifty []message
	for id := range 50 {
		fifty = append(fifty, doorEvent("doors", 100+id))
	}
	require.Equal(t, slices.Repeat([]string{"NEW"}, 50), b.verdictsOf(t, fifty...))
	require.Regexp(t, `warning: .*acme:doors.*can pass`, said)
	require.Equal(t, []string{"SEEN", "SEEN", "SEEN"}, b.verdictsOf(t, fifty[0], doorEvent("rooms", 2), doorEvent("bells", 3)),
		"by the new key; by a key from the same value; by an old key that nobody has declared wrong")
	require.Regexp(t, `warning: 1 of .*--wrong-keys acme:bells`, tried.stderr)

	require.Equal(t, 1, changed.try(t, nil, "config", "activate", "--wrong-keys", "acme:bels").code)
	require.Regexp(t, `warning: .*acme:bells.*can pass`, changed.command(t, nil, "config", "activate", "--wrong-keys", "acme:bells"))
	require.Equal(t, []string{"NEW", "SEEN"}, b.verdictsOf(t, doorEvent("bells", 4), doorEvent("bells", 4)))
	f.term(t)
}
