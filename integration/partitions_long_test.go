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

// TestPartitionsGrowOutputsFirst: the order of docs/topics.md. The filter runs
// under load all the time, and what was written to new raw partitions before it
// knew of them is filtered from the first record. One session: another one that
// joins between the two steps would see counts that differ.
func TestPartitionsGrowOutputsFirst(t *testing.T) {
	t.Parallel()
	rng := seeded(t)
	b := newBundle(t, setup{Partitions: 4})
	f := b.start(t, 0, "DEDUP_PROCESSOR_SESSIONS=1")
	b.produce(t, b.everywhere("a", 3)...)
	l := b.startLoad(t, rng, "l", 4)
	l.passMore(t, 100)
	b.grow(t, 8, b.outputs()...)
	l.passMore(t, 100)
	b.grow(t, 8, b.raw...)
	b.produce(t, b.intoNew("a", 4, 8)...)
	f.awaitPartitions(t, 8)
	l.passMore(t, 100)
	l.end(t)
	b.partitions = 8
	l = b.startLoad(t, rng, "m", 4)
	l.passMore(t, 200)
	l.end(t)
	b.check(t) // partition by partition, in order
	require.NotContains(t, f.text(t), "different partition counts")
	f.term(t)
	b.checkStopped(t)
}

func TestTopicAddedDuringARestart(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Topics: []string{"as2", "sftp"}, Partitions: 1})
	f := b.start(t, 0, `DEDUP_TOPICS_RAW=^raw-ingest\.(`+b.id+`\.as2)$`)
	f.awaitPartitions(t, 1)
	f.term(t)

	f = b.launch(t, 0)
	f.awaitPartitions(t, 2)
	f.term(t)
}
