package app

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/keys/idcheck"
)

func TestCopiesThatMayBeRetriesGetHashIgnoreFirst(t *testing.T) {
	t.Parallel()
	remedy := &idcheck.Remedy{ID: "/sentAt,/messageId", Ignore: []string{"/sentAt"}}
	require.Regexp(t, `^If they are retries, hash_ignore: \[/sentAt\] .* Only if .* ID /sentAt,/messageId`, remedy.String())
	require.Regexp(t, `hash_ignore: \[/sentAt\] .* --wrong-keys orders$`, repairOfID("orders", remedy))
	require.NotContains(t, repairOfID("orders", &idcheck.Remedy{ID: "/id"}), "hash_ignore")
}
