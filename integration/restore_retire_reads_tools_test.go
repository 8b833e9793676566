//go:build tools

package integration

import (
	"regexp"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
)

func TestRetiringAllTopicsReadsEachOutputOnce(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 1, Topics: []string{"as2", "sftp"}})
	for range 2 { // the second round goes to the duplicates topic, which both share
		b.produce(t, distinctOrders("a", 3)...)
		b.produce(t, onSecondTopic(distinctOrders("b", 2))...)
	}
	f := b.start(t, 0, oneSession)
	b.awaitOutputs(t)
	f.term(t)
	b.mirrorWithout(t, func(*kgo.Record) bool { return false })

	r := b.try(t, nil, "topics", "retire", "--all", "--dry-run", "--verbose")
	require.Zero(t, r.code, r.stderr)
	read := 0
	for _, search := range regexp.MustCompile(`searched the output topics.* records=(\d+)`).FindAllStringSubmatch(r.stderr, -1) {
		n, err := strconv.Atoi(search[1])
		require.NoError(t, err)
		read += n
	}
	require.Equal(t, 10, read)
}
