//go:build long

package ledgertest_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger/cold"
	"dedupledger/ledger/ledgertest"
)

// Negative control of law 4 on real services: with facts trusted, a Redis that
// holds facts of old rows, or other rows' facts, makes wrong verdicts, and the
// same suite says so.
// Fault card: F02.
func TestNegativeControlFactTrusted(t *testing.T) {
	t.Parallel()
	for name, kind := range map[string]func() mischief{
		"stale": stale,
		"lying": func() mischief { return lie },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l, m := openTiers(t, healthy)
			disturb(t, m.raw, kind())
			small := ledgertest.DefaultLoad()
			small.Sequential, small.Racing = 20_000, 4_000
			_, err := small.Check(t.Context(), &trusting{l, m.hot})
			require.Error(t, err)
			require.True(t, strings.Contains(err.Error(), "by the reference") || strings.Contains(err.Error(), "is not live"), err)
		})
	}
}

// Fault card: F16.
func TestNegativeControlSeenFlag(t *testing.T) {
	t.Parallel()
	l, _ := openTiers(t, func(*testing.T, *cold.Ledger) memory { return memory{} })
	small := ledgertest.DefaultLoad()
	small.Sequential, small.Racing = 5_000, 0
	_, err := small.Check(t.Context(), seenFlag{l})
	require.ErrorContains(t, err, "by the reference")
}
