package integration

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
)

//suite:full
func TestARepeatedReplayNamesNewerRecords(t *testing.T) {
	t.Parallel()
	f := newFanOut(t, newBundle(t, fanOutSetup()), true)
	f.f = f.start(t, 0)
	request := client.ReplayRequest{ID: "timed", Reason: "INC-9", Topic: f.billing, Since: time.Now().Add(-time.Hour).Format(time.RFC3339)}
	post := func(path string, body any) map[string]any {
		a, err := f.f.post(t.Context(), path, "", body)
		require.NoError(t, err)
		require.Equal(t, "timed", a.body["id"], a.body)
		return a.body
	}

	require.Equal(t, "NEW", f.verdictsOfPlain(t, f.billing, orderOf(1, 5)))
	post("/v1/replays", request)
	f.awaitSQL(t, `select state = 'done' from dedup_replay`)
	require.NotContains(t, post("/v1/replays", request), "shortfall")

	require.Equal(t, "NEW NEW", f.verdictsOfPlain(t, f.billing, orderOf(2, 5), orderOf(3, 5)))
	repeated := post("/v1/replays", request)
	require.Equal(t, true, repeated["repeated"])
	require.Contains(t, repeated["shortfall"], "newer records: 2")
	require.NotContains(t, post("/v1/replays/timed/resume", client.ResumeRequest{Reason: "INC-9"}), "shortfall", "its range is fixed")

	request.DryRun = true
	require.Equal(t, repeated, post("/v1/replays", request), "a dry run says what the request would")
	require.Len(t, f.committedIn(t, f.clean[0]), 4)
}
