package consumer

import (
	"flag"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/integration/program"
)

var (
	firstSeed = flag.Uint64("seed", 1, "the first seed")
	seeds     = flag.Uint64("seeds", 5, "how many seeds to draw")
)

func TestAConsumerOfCleanEndsRight(t *testing.T) {
	t.Parallel()
	path, err := program.Path()
	require.NoError(t, err)
	found := startHub(t, path, "extractors: [debezium]").differences(t, *firstSeed, *seeds)
	require.Zero(t, len(found), "the first: %v", found[:min(len(found), 5)]) //nolint:testifylint // Empty would print all
}
