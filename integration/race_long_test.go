//go:build long

package integration

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestRaceControl: a ledger that lets any record take a row over, whatever attempt it
// names, is caught.
func TestRaceControl(t *testing.T) {
	t.Parallel()
	r, rng := newRace(t), seeded(t)
	text := ask[string](t, r.b, `select pg_get_functiondef('dedup_takeover_3'::regproc)`)
	const own = "and d.origin_client || '/' || d.origin_attempt = x.attempt"
	require.Equal(t, 1, strings.Count(text, own))
	r.b.asOwner(t, strings.Replace(text, own, "", 1))
	r.b.start(t, 0)
	r.run(t, rng)
	faults := r.judge(t)
	require.NotEmpty(t, faults)
	require.ErrorContains(t, faults[0], "law 2: ")
}
