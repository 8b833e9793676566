//go:build long

package integration

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestPartitionsGrowRawFirst: the wrong order. The new partitions' outputs go by record
// key until the clean topic has grown too; the log has the command, once; nothing is
// lost or doubled.
func TestPartitionsGrowRawFirst(t *testing.T) {
	t.Parallel()
	rng := seeded(t)
	b := newBundle(t, setup{Partitions: 4})
	f := b.start(t, 0)
	b.produce(t, b.everywhere("a", 3)...)
	l := b.startLoad(t, rng, "l", 4)
	l.passMore(t, 100)
	b.grow(t, 8, b.raw...)
	b.produce(t, b.intoNew("a", 4, 8)...)
	f.awaitPartitions(t, 8)
	f.awaitLog(t, "kafka-topics.sh --bootstrap-server "+b.entry()+" --alter --topic "+b.clean[0]+" --partitions 8")
	for _, shared := range []string{b.duplicates, b.deadLetter} {
		f.awaitLog(t, "kafka-topics.sh --bootstrap-server "+b.entry()+" --alter --topic "+shared+" --partitions 8")
	}
	l.passMore(t, 200)
	l.end(t)
	b.awaitOutputs(t)
	b.judgeUnordered(t)
	require.Equal(t, 1, strings.Count(f.text(t), "different partition counts"), "said once")
	b.goneByKey(t, 4)

	// The repair, and the next start: by partition again.
	b.grow(t, 8, b.outputs()...)
	f.term(t)
	f = b.start(t, 0)
	already := len(b.books())
	b.partitions = 8
	b.produce(t, b.everywhere("b", 3)...)
	b.awaitOutputs(t)
	b.judgeUnordered(t)
	b.inTheirPartitions(t, already)
	require.NotContains(t, f.text(t), "different partition counts")
	f.term(t)
}
