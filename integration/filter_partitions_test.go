package integration

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"

	"dedupledger/integration/invariants"
	"dedupledger/internal/core/kafkarange/resume"
	"dedupledger/ledger"
)

// grow adds partitions to topics, as kafka-topics.sh --alter does, and returns
// when the brokers tell of them.
func (b *bundle) grow(t *testing.T, to int, names ...string) {
	t.Helper()
	grown, err := b.admin.UpdatePartitions(t.Context(), to, names...)
	require.NoError(t, err)
	require.NoError(t, grown.Error())
	until(t, fmt.Sprintf("%v have %d partitions", names, to), func(ctx context.Context) (bool, error) {
		all, err := b.admin.ListTopics(kadm.WithAuthorizedOps(ctx), names...) // past the client's cache
		if err == nil {
			err = all.Error()
		}
		for _, topic := range all {
			if len(topic.Partitions) != to {
				return false, err
			}
		}
		return true, err
	})
	admin := b.admin // deletes the topics at the end, when the new client is closed
	b.connect(t)     // a producer that knows them
	b.admin = admin
}

// intoNew are, for each partition from the nth on, repeats of what everywhere has
// sent under the name, and a message of its own.
func (b *bundle) intoNew(name string, from, to int) (messages []message) {
	again := b.everywhere(name, 3)
	for p := from; p < to; p++ {
		messages = append(messages, in(p, append(again, order("t9:edifact", fmt.Sprintf("%sn%d", name, p), 5))...)...)
	}
	return messages
}

// goneByKey: the clean records of raw partitions from the nth on, where clean has
// no partition of that number, lie in one partition for each record key. The others
// stay in their partitions.
func (b *bundle) goneByKey(t *testing.T, from int32) {
	t.Helper()
	of := map[string]int32{}
	for _, out := range b.observeOnly(t).Outputs {
		if out.Kind != invariants.Clean {
			continue
		}
		if out.Origin.Partition < from {
			require.Equal(t, out.Origin.Partition, out.Record.Partition, "%s in %s", out.Origin, out)
			continue
		}
		key := string(out.Record.Key)
		if at, known := of[key]; known {
			require.Equal(t, at, out.Record.Partition, "%s in %s", out.Origin, out)
		}
		of[key] = out.Record.Partition
	}
	require.NotEmpty(t, of)
}

// inTheirPartitions: the clean records of what was sent from the nth on lie in
// their raw partitions.
func (b *bundle) inTheirPartitions(t *testing.T, from int) {
	t.Helper()
	late := map[place]bool{}
	for _, s := range b.books()[from:] {
		late[s.Place] = true
	}
	for _, out := range b.observeOnly(t).Outputs {
		if out.Kind == invariants.Clean && late[out.Origin] {
			require.Equal(t, out.Origin.Partition, out.Record.Partition, "%s in %s", out.Origin, out)
		}
	}
}

// TestPartitionAddedDuringARestart: static members get their old assignment back, and the
// restarted leader sees no change in the topic.
func TestPartitionAddedDuringARestart(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 2})
	f := b.start(t, 0)
	b.produce(t, b.everywhere("a", 2)...)
	b.awaitOutputs(t)
	f.term(t)
	b.grow(t, 3, b.clean[0], b.raw[0])

	f = b.start(t, 0)
	b.produce(t, in(2, order("acme:edifact", "late", 5))...)
	b.awaitOutputs(t)
	f.term(t)
}

// TestPartitionsGrowRawFirst: the wrong order. The new partitions' outputs go by record
// key until the clean topic has grown too; the log has the command, once; nothing is
// lost or doubled.
//
//suite:full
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

// After a failover, retire must know which deliveries went by key. Here the filter never stops.
//
//suite:full
func TestARunningFilterNotesWhichDeliveriesWentByKey(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 1})
	f := b.start(t, 0, oneSession)
	f.awaitPartitions(t, 1)
	b.grow(t, 2, b.raw...)
	f.awaitPartitions(t, 2)
	b.produce(t, in(1, order("acme:edifact", "1", 5), order("acme:edifact", "2", 5))...)
	b.awaitOutputs(t)
	b.goneByKey(t, 1)

	// The filter reads the counts again when it is assigned a further partition.
	b.grow(t, 3, b.outputs()...)
	b.grow(t, 3, b.raw...)
	f.awaitPartitions(t, 3)
	deliveries := resume.Deliveries{Raw: b.raw[0], Clean: b.clean[0], Partition: 1}
	var stored ledger.Outputs
	until(t, "the position has equal partition counts", func(context.Context) (bool, error) {
		stored = ask[ledger.Outputs](t, b, `select outputs from dedup_position where partition = 1`)
		return deliveries.KeepNumber(stored), nil
	})
	require.EqualValues(t, 2, deliveries.ByKeyUntil(stored))
	f.term(t)
}

// Only outputs that went by key show that the new partitions were filtered, and none of them is in clean.
//
//suite:full
func TestHeldOutputsSentByKeyAreNotRepeatedAfterARestoreWithoutTheGroup(t *testing.T) {
	t.Parallel()
	o, pg := operateOnOwnPostgres(t, setup{Partitions: 1})
	require.Equal(t, []string{"NEW"}, o.verdictsOf(t, in0(order("acme:edifact", "1", 5))))
	backup := o.copyData(t, pg)
	o.f.term(t)

	o.grow(t, 3, o.raw...)
	o.partitions = 3
	o.f = o.start(t, 0, oneSession)
	held := slices.Concat(in(1, order("acme:edifact", "1", 5)), in(2, cutOrder("acme:edifact", "2")))
	require.Equal(t, []string{"SEEN", "INVALID"}, o.verdictsOf(t, held...))
	o.leave(t, o.f)
	o.f.term(t)

	o.grow(t, 3, o.outputs()...)
	o.deleteOffsets(t)
	o.putBack(t, pg, backup)
	o.f = o.start(t, 0, oneSession)
	o.verdictsOf(t, slices.Concat(in(1, order("acme:edifact", "3", 5)), in(2, order("acme:edifact", "4", 5)))...)
	require.Len(t, o.committed(t, o.duplicates), 1)
	require.Len(t, o.committed(t, o.deadLetter), 1)
}

// TestPartitionsGrowOutputsFirst: the order of docs/operator/manage-topics.md. The filter runs
// under load all the time, and what was written to new raw partitions before it
// knew of them is filtered from the first record. One session: another one that
// joins between the two steps would see counts that differ.
//
//suite:full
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

//suite:full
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
