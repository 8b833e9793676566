package integration

import (
	"fmt"
	"slices"
	"testing"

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
