//go:build tools

package integration

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
)

// filterOnce runs a filter until raw is drained.
func (b *bundle) filterOnce(t *testing.T, messages ...message) {
	t.Helper()
	b.produce(t, messages...)
	f := b.start(t, 0, oneSession)
	b.awaitDrained(t)
	f.term(t)
}

// loseTopics recreates raw and its outputs. It returns RAW@TOPIC-ID and their records.
func (b *bundle) loseTopics(t *testing.T) (old string, records []*kgo.Record) {
	t.Helper()
	old = ask[string](t, b, `select min(topic || '@' || topic_id) from dedup_position`)
	all := append(b.outputs(), b.raw[0])
	records = b.committedIn(t, all...)
	b.recreate(t, all...)
	return old, records
}

// Raw begins with a record that the old filter never read, and is kept longer than duplicates.
func TestMirrorOfATopicWithALongHistory(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 1})
	messages := slices.Concat(distinctOrders("a", 1), distinctOrders("a", 2))
	for i := range messages {
		messages[i].Time = time.Now().Add(time.Duration(i-20) * time.Hour)
	}
	b.filterOnce(t, messages...)
	old, records := b.loseTopics(t)
	b.produce(t, distinctOrders("unread", 1)...)
	b.copyIn(t, records, false)
	b.deleteRecords(t, b.duplicates, 0, 1)
	b.produce(t, distinctOrders("skipped", 1)...)
	b.act(t, 0, "starts at offset 4", nil, "topics", "retire", old)

	b.vacate(t)
	b.act(t, 0, "", nil, "skip", b.raw[0]+"/0", "--to", "5")
	b.filterOnce(t, distinctOrders("new", 1)...)
	b.requireClean(t, 2+1)
}

// Clean has more partitions than raw, so its records go by key, and the mirror lacks one partition.
func TestMirrorOfAKeyedCleanTopic(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 1})
	growClean := func() {
		grown, err := b.admin.UpdatePartitions(t.Context(), 3, b.clean[0])
		require.NoError(t, errors.Join(err, grown.Error()))
		b.connect(t)
	}
	growClean()
	var messages []message
	for i := range 12 {
		messages = append(messages, in0(order(fmt.Sprintf("tenant%d:edifact", i), "1", 5)))
	}
	b.filterOnce(t, messages...)
	old, records := b.loseTopics(t)
	growClean()
	b.copyIn(t, slices.DeleteFunc(records, func(rec *kgo.Record) bool { return rec.Partition == 1 }), false)

	b.act(t, 1, "missing from this cluster's clean topic", nil, "topics", "retire", old)
	b.act(t, 1, "partitioned by key", nil, "topics", "retire", old, "--assume", "aborted")
	b.act(t, 0, "a gap is recorded", nil, "topics", "retire", old, "--assume", "aborted", "--judge-again")
	b.filterOnce(t)
	var tenants []string
	for _, rec := range b.committedIn(t, b.clean[0]) {
		tenants = append(tenants, string(rec.Key))
	}
	require.Len(t, tenants, 12)
	require.Len(t, slices.Compact(slices.Sorted(slices.Values(tenants))), 12)
}

// The backup lacks a partition's position. After the failover, it is restored a second time.
func TestMirrorWithABackupThatIsRestoredTwice(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 2})
	b.filterOnce(t)
	b.asOwner(t, `delete from dedup_position where partition = 1`)
	restore := b.dump(t)
	before := slices.Concat(distinctOrders("a", 3), in(1, distinctOrders("b", 3)...))
	after := slices.Concat(distinctOrders("c", 3), in(1, distinctOrders("d", 3)...))
	b.filterOnce(t, before...)
	old, records := b.loseTopics(t)
	b.copyIn(t, records, false)

	for _, name := range []string{"first", "second"} {
		b.db = restore(name)
		b.writeConfig(t, setup{})
		b.act(t, 0, "recovered 6 records", nil, "topics", "retire", old, "--recover")
		b.filterOnce(t, slices.Concat(before, after)...)
		b.requireClean(t, 6+6)
	}
}
