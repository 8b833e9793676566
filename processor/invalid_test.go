package processor

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

func TestATopicIsReportedWhileNearlyAllItsRecordsAreInvalid(t *testing.T) {
	t.Parallel()
	invalid := func(n int, reason string) []item {
		return slices.Repeat([]item{{verdict: ledger.Invalid, reason: reason}}, n)
	}
	valid := func(n int, reason string) []item {
		return slices.Repeat([]item{{verdict: ledger.New, reason: reason}}, n)
	}
	v, now := newInvalidTopics(nil), time.Now()

	require.Empty(t, v.add("a", invalid(4, "x"), now), "too few to tell")
	require.Empty(t, v.add("b", append(valid(200, ""), invalid(800, "x")...), now), "a fifth passes")
	require.Equal(t, "y", v.add("a", slices.Concat(invalid(5000, "y"), valid(5000, ledger.ReasonTombstone)), now))
	require.Empty(t, v.add("a", invalid(10, "y"), now.Add(30*time.Minute)), "logged already")
	require.Equal(t, "y", v.add("a", invalid(10, "y"), now.Add(61*time.Minute)))

	v.add("a", valid(20, ""), now.Add(62*time.Minute))
	require.Empty(t, v.topics["a"].commonest(), "a few good records outweigh a long bad past")
}
