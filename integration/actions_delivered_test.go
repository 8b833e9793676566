package integration

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
)

var deliveredSetup = setup{Partitions: 1, NoTopics: true, Flows: `- {match: "acme:edi", extractors: [edifact], aliases: [document], hash: body}
- {match: "acme:watched", mode: observe}`}

// invoiceIn returns an interchange with one invoice.
func invoiceIn(control int, hour, number, amount string) message {
	return message{Key: "acme:edi", Value: fmt.Appendf(nil,
		"UNB+UNOC:3+ALPHA+HUB+261201:%s00+%d'UNH+1+INVOIC:D:96A:UN'BGM+380+%s+9'DTM+137:20261201:102'MOA+86:%s'UNT+5+1'UNZ+1+%[2]d'", hour, control, number, amount)}
}

func (o *operated) outcomes(t *testing.T) map[string]any {
	t.Helper()
	all := map[string]any{}
	for _, item := range items(t, o.f.asked(t, "/v1/sightings")) {
		all[item["place"].(string)] = item["outcome"]
	}
	return all
}

func TestDecisionsKnowWhatWasDelivered(t *testing.T) {
	t.Parallel()
	o := operate(t, newBundle(t, deliveredSetup), true)
	o.f = o.start(t, 0)
	inClean := func() int { return len(o.committed(t, o.clean[0])) }

	// A held correction passes after a reopen.
	held := o.feed(t, versions("acme:x", "k", "a", "b")...)[1].String()
	o.awaitSQL(t, `select bool_and(w_offset = d_offset) from dedup_position`)
	actDone[client.Reopening](t, o, "reopen", "acme:x", "k")
	seen := o.feed(t, versions("acme:x", "k", "b", "b")...)[1].String()
	require.Equal(t, client.OutcomeDelivered, o.outcomes(t)[held])
	o.refused(t, "--again", "release", held)
	o.refused(t, "--again", "release", seen)
	o.resent(t, "release", held, "--again")
	require.Equal(t, "a b b", o.cleanValues(t))

	// Another invoice reuses a control number and is retried with a new time.
	at := o.feed(t, invoiceIn(1, "08", "77", "10"), invoiceIn(1, "08", "78", "10"), invoiceIn(1, "09", "78", "10"))
	o.resent(t, "release", at[2].String())
	require.Empty(t, o.openItems(t))
	o.refused(t, "--again", "release", at[1].String())
	o.f.term(t)
	o.asOwner(t, `delete from dedup_resend; delete from dedup_journal; delete from dedup_ledger where origin_client = 'release'`) // a restore
	o.produce(t, in(0, invoiceIn(2, "10", "78", "10"), invoiceIn(3, "10", "77", "10"))...)
	o.f = o.start(t, 0)
	o.awaitOutputs(t)
	require.Equal(t, 5, inClean())

	// One reviewer dismisses what another still sees as open.
	forged := o.feed(t, invoiceIn(4, "11", "77", "999"))[0].String()
	dismissed := o.try(t, []string{"DEDUP_SERVER=" + o.f.url}, "dismiss", forged, "--expect-state", "open", "--reason", "forged")
	require.Zero(t, dismissed.code, dismissed.stderr)
	o.refused(t, "forged", "release", forged, "--expect-state", "open")
	o.refused(t, client.CodeActionStale, "dismiss", forged, "--expect-state", "open")
	require.Equal(t, 5, inClean())
	for range 2 { // the second is a retry
		require.Equal(t, client.StateReleased, o.resent(t, "release", forged, "--expect-state", "dismissed").State)
	}
	late := o.try(t, []string{"DEDUP_SERVER=" + o.f.url}, "release", forged, "--expect-state", "dismissed", "--reason", "another")
	require.NotZero(t, late.code)
	require.Contains(t, late.stdout, "INC-88")

	// The invoice goes back to its first amount.
	back := o.feed(t, invoiceIn(5, "12", "77", "10"))[0].String()
	require.Equal(t, []string{back}, o.openItems(t))
	require.False(t, o.resent(t, "release", back).Repeated)
	require.Equal(t, 7, inClean())

	for _, p := range o.feed(t, versions("acme:watched", "k", "a", "a", "b")...)[1:] {
		require.Equal(t, client.OutcomeObserved, o.outcomes(t)[p.String()])
	}
	require.Empty(t, o.openItems(t))
}
