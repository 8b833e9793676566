//go:build long

package cold_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger/cold"
)

// The negative control: the plain function without the scope lock doubles keys.
func TestPlainCallsWithoutTheScopeLock(t *testing.T) {
	t.Parallel()
	b := setup(t)
	const lock = "for no key update /* the scope lock */"
	text := b.one(`select pg_get_functiondef('dedup_call_plain_1'::regproc)`)
	require.Equal(t, 1, strings.Count(text, lock))
	b.exec(strings.Replace(text, lock, "", 1))
	b.l = b.open(cold.Config{})
	for round := range 20 {
		news, _ := raceOfPlainCalls(b, round)
		for _, n := range news {
			if n > 1 {
				return
			}
		}
	}
	require.Fail(t, "no key was NEW twice without the lock")
}
