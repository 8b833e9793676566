package integration

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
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
