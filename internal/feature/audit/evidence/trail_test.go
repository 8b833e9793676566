package evidence

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/internal/core/state"
	"dedupledger/ledger"
)

func TestChangedFieldsLeadTheDifferences(t *testing.T) {
	t.Parallel()
	h := accepted("hdr:1", "UNB+A'FII+RB+111'MOA+77:5'")
	h.resend(ledger.Drift, "UNB+A'FII+RB+<b>'MOA+77:6'")
	page := h.write(t, true, "Copy 2 names another bank account than copy 1")
	require.Regexp(t, `(?s)Bank account:.*111.*&lt;b&gt;.*Total amount.*<del>111</del>`, page)
}

func TestObservedCopyWasPassedOn(t *testing.T) {
	t.Parallel()
	h := accepted("hdr:1", "a")
	for _, v := range []ledger.Verdict{ledger.Seen, ledger.Drift, ledger.Invalid} {
		h.resend(v, v.String()).DeliveredAs = ledger.DeliveredObserved
	}
	page := h.write(t, true)
	require.Regexp(t, `(?s)(was passed on, because.*){3}`, page)
	require.NotRegexp(t, `(?i)set aside|held|awaits`, page)
}

func TestChangeIsComparedWithTheLastDeliveredVersion(t *testing.T) {
	t.Parallel()
	h := accepted("hdr:1", `{"n":20}`)
	for i, c := range []struct{ payload, reason string }{{`{"n":10}`, ledger.ReasonCorrection}, {`{"n":15}`, ""}, {`{"n":20}`, ledger.ReasonReverted}} {
		x := h.resend(ledger.Drift, c.payload)
		x.Reason, x.Origin.Offset = c.reason, int64(i+1)
	}
	h.write(t, true, "Version B against version A", "Version C against version B", "Version A against version B")
}

func TestOnlyReplaysThatSentTheCopyAreListed(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		change func(*state.Replay)
		sent   bool
	}{
		"all":             {func(*state.Replay) {}, true},
		"by alias":        {func(r *state.Replay) { r.Selection.Key = "as2:A/1" }, true},
		"its period":      {func(r *state.Replay) { r.Selection.Since, r.Selection.Tenant = "2026-11-02T08:00:00Z", "ac*" }, true},
		"not read so far": {func(r *state.Replay) { r.Ranges[0].Next = 5 }, false},
		"other partition": {func(r *state.Replay) { r.Ranges[0].Partition = 1 }, false},
		"other topic":     {func(r *state.Replay) { r.TopicID[0] = 1 }, false},
		"from clean":      {func(r *state.Replay) { r.Ranges, r.RawTopics = nil, append(r.RawTopics, r.TopicID) }, true},
		"other key":       {func(r *state.Replay) { r.Selection.Key = "2" }, false},
		"other flow":      {func(r *state.Replay) { r.Selection.Flow = "as4" }, false},
		"earlier period":  {func(r *state.Replay) { r.Selection.Until = "2026-11-02T08:00:00Z" }, false},
	} {
		h := accepted("hdr:1", "a")
		h.row.Origin.Offset = 5
		h.resend(ledger.Seen, "a").Origin = ledger.Origin{Ingress: ledger.IngressKafka, Offset: 6}
		r := state.Replay{Actor: "maria", StartedAt: h.next().Add(time.Hour), Ranges: []state.Range{{From: 5, Next: 9, To: 9}}, Selection: client.ReplaySelection{}}
		c.change(&r)
		h.Trail.Aliases, h.Trail.Replays = []string{"as2:A/1"}, []state.Replay{r}
		page := h.write(t, true)
		require.NotRegexp(t, "copy 2 again|maria", page, name)
		if c.sent {
			require.Contains(t, page, "deliver copy 1 again", name)
		} else {
			require.Contains(t, page, "No decision is listed", name)
		}
	}
}
