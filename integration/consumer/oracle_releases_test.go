//go:build tools && releases

package consumer

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/released"
)

// TestTheOracleFindsTheFaultsOfRelease030 shows that the oracle can fail. That release loses a
// change back to an earlier order and the repair of an envelope, doubles a renumbered payment,
// and lets a repeated tombstone delete a live row.
func TestTheOracleFindsTheFaultsOfRelease030(t *testing.T) {
	t.Parallel()
	path, err := released.V030.Program(t.Context())
	require.NoError(t, err)
	const recipe = "extractors: [record_key], on_drift: pass, hash_ignore: [/ts_ms, /ts_us, /ts_ns, /source/sequence]"
	byKind := map[string][]string{}
	for _, d := range startHub(t, path, recipe).differences(t, *firstSeed, *seeds) {
		byKind[d.kind] = append(byKind[d.kind], d.text)
	}
	for _, kind := range []string{"order", "repair", "invoice", "payment", "row"} {
		require.NotEmpty(t, byKind[kind], kind)
		t.Logf("%d like this: %s", len(byKind[kind]), byKind[kind][0])
	}
	require.Empty(t, byKind["inquiry"])
}

// Release 0.4.0 holds routine changes and reports, loses an order after its cancellation, and
// passes a changed payment and a restamped claim.
func TestTheOracleFindsTheFaultsOfRelease040(t *testing.T) {
	t.Parallel()
	path, err := released.V040.Program(t.Context())
	require.NoError(t, err)
	count := map[string]int{}
	for _, d := range startHub(t, path, "extractors: [debezium]").differences(t, *firstSeed, *seeds) {
		count[d.kind]++
	}
	t.Log(count)
	for _, kind := range []string{"versions held", "state held", "versions", "money", "once"} {
		require.Positive(t, count[kind], kind)
	}
}

// Release 0.6.0 forgets what it has observed, what a new channel had, and the invoices of a changed key.
func TestTheOracleFindsTheFaultsOfRelease060(t *testing.T) {
	t.Parallel()
	path, err := released.V060.Program(t.Context())
	require.NoError(t, err)
	found := livesGoneWrong(t, path, rounds)
	for _, law := range []string{overlooked, doubled, unnamed, unreviewed} {
		require.NotEmpty(t, found[law], law)
	}
}

func TestAHubOfRelease060GoesLiveAfterItsUpgrade(t *testing.T) {
	t.Parallel()
	path, err := released.V060.Program(t.Context())
	require.NoError(t, err)
	require.Zero(t, len(livesGoneWrong(t, path, 1))) //nolint:testifylint // Empty would print all
}
