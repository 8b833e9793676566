//go:build long

package integration

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestCallsWhilePostgresIsBehindControl: a ledger that does not ask its positions makes
// a caller the first of what is in clean.
func TestCallsWhilePostgresIsBehindControl(t *testing.T) {
	t.Parallel()
	s := newBehind(t)
	s.filter.term(t)
	s.putBack(t, s.pg, s.copied)
	text := ask[string](t, s.bundle, `select pg_get_functiondef('dedup_caller_1'::regproc)`)
	const asks = "cardinality(dedup_behind_1(p_scopes, p_entry)) > 0"
	require.Equal(t, 1, strings.Count(text, asks))
	s.asOwner(t, strings.Replace(text, asks, "false", 1))
	require.Equal(t, map[string]int{"NEW": 6}, s.awaitVerdicts(t))
}
