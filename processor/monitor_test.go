package processor

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"

	"dedupledger/ledger"
)

func TestPartitionsBehind(t *testing.T) {
	t.Parallel()
	id, deleted := ledger.TopicID{1}, ledger.TopicID{2}
	raw := kadm.TopicDetails{"raw": {ID: kadm.TopicID(id)}}
	for name, c := range map[string]struct {
		topic                 ledger.TopicID
		start, committed, end int64
		retired, want         bool
	}{
		"caught up":            {topic: id, committed: 9, end: 9},
		"records wait":         {topic: id, committed: 8, end: 9, want: true},
		"emptied by retention": {topic: id, start: 9, committed: 3, end: 9},
		"retired":              {topic: id, committed: 3, end: 9, retired: true},
		"recreated":            {topic: deleted, committed: 50, end: 9, want: true},
	} {
		at := func(offset int64) kadm.ListedOffsets {
			return kadm.ListedOffsets{"raw": {0: {Topic: "raw", Offset: offset}}}
		}
		row := ledger.PartitionState{Partition: ledger.Partition{Topic: c.topic}, Retired: c.retired}
		row.Committed.Offset = c.committed
		require.Equal(t, c.want, len(behind(raw, at(c.start), at(c.end), []ledger.PartitionState{row})) == 1, name)
	}
}

func TestOnlyAPartitionThatDoesNotAdvanceStalls(t *testing.T) {
	t.Parallel()
	busy, stuck := topicPartition{"raw", 0}, topicPartition{"raw", 1}
	var w groupWatch
	w.setBehind(map[topicPartition]int64{busy: 1, stuck: 1}, time.Unix(0, 0))
	require.Empty(t, w.stalledFor(time.Unix(4, 0)))
	w.setBehind(map[topicPartition]int64{busy: 2, stuck: 1}, time.Unix(5, 0))
	require.Equal(t, map[topicPartition]time.Duration{stuck: 7 * time.Second}, w.stalledFor(time.Unix(7, 0)))
	w.setBehind(nil, time.Unix(10, 0))
	require.Empty(t, w.stalledFor(time.Unix(10, 0)))
}
