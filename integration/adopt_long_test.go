//go:build long

package integration

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/client"
	"dedupledger/topics"
)

// The producer is not Kafka's Java client: it puts keys where their murmur2 hash does not.
func TestKeysStayWhenTheSourceGrows(t *testing.T) {
	t.Parallel()
	e := withExistingTopic(t, newBundle(t, setup{Partitions: 2, NoTopics: true, Flows: keyedByID}), nil)
	id := 0
	orders := func(partition int32, total int) (records []*kgo.Record) {
		for key := range 8 {
			id++
			records = append(records, &kgo.Record{Partition: partition, Key: fmt.Append(nil, key), Value: fmt.Appendf(nil, `{"id":%d,"total":%d}`, id, total)})
		}
		return records
	}
	e.f = e.start(t, 0)
	e.verdicts(t, e.send(t, orders(1, 5)...)...)
	e.f.term(t)
	e.asOwner(t, `create table early as select * from dedup_position`)

	e.grow(t, 3, e.source)
	for range 2 { // after the first start, the row no longer has equal counts
		e.f = e.start(t, 0)
		e.verdicts(t, e.send(t, slices.Concat(orders(1, 5), orders(2, 5))...)...)
		e.f.term(t)
	}

	// PostgreSQL loses everything since the growth.
	e.asOwner(t, `delete from dedup_ledger where origin_offset >= 8 or origin_partition = 2;
		delete from dedup_position; insert into dedup_position select * from early`)
	e.f = e.start(t, 0)
	e.verdicts(t, e.send(t, slices.Concat(orders(1, 5), orders(2, 5))...)...)
	require.Equal(t, id, ask[int](t, e.bundle, `select count(*) from dedup_ledger`), "recovery finds every output")

	id = 0
	changed := e.send(t, orders(1, 6)...)
	e.verdicts(t, changed...)
	e.awaitSQL(t, `select max(w_offset) = 40 from dedup_position`)
	for _, at := range changed[:3] {
		require.Equal(t, client.StateReleased, e.resent(t, "release", at).State)
	}
	actDone[client.Replay](t, e.operated, "replay", "--topic", e.source, "--offsets", "1:0-7")

	stayed := 0
	for _, out := range e.committed(t, e.output) {
		if rawAddressOf(t, out).Partition == 1 {
			stayed++
			require.EqualValues(t, 1, out.Partition, "key %s from %s", out.Key, rawAddressOf(t, out))
		}
	}
	require.Equal(t, 32+3+8, stayed)
}

func rawAddressOf(t *testing.T, out *kgo.Record) topics.RecordAddress {
	t.Helper()
	o, err := topics.ReadOutput(out)
	require.NoError(t, err)
	return o.Origin
}

func TestInitAcceptsOldCompactedRecordsAndMorePartitions(t *testing.T) {
	t.Parallel()
	b, flags := newPlainBundle(t)
	old := &kgo.Record{Key: []byte("k"), Value: []byte(`{"id":1}`), Timestamp: time.Now().AddDate(0, 0, -20)}
	compacted := b.plainTopic(t, "compacted", map[string]*string{"cleanup.policy": new("compact"), "retention.ms": new("604800000")}, old)
	first := b.try(t, nil, slices.Concat([]string{"init", compacted, "--key", "/id"}, flags)...)
	wide := b.plainTopic(t, "wide", map[string]*string{"retention.ms": new("3600000")})
	b.grow(t, 5, wide)
	second := b.try(t, nil, "init", wide, "--key", "/id")

	require.Equal(t, []int{0, 0}, []int{first.code, second.code}, first.stdout+second.stdout+second.stderr)
	require.NotContains(t, first.stdout, "are deleted")
	require.Contains(t, second.stdout+second.stderr, "--topic "+b.duplicates+" --partitions 5")
}
