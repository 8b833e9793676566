package integration

import (
	"context"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"

	"dedupledger/integration/invariants"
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
