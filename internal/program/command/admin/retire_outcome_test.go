package admin

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"

	"dedupledger/internal/core/kafkarange"
	"dedupledger/ledger"
	"dedupledger/topics"
)

func TestGapsOfAPartlyMirroredBatch(t *testing.T) {
	t.Parallel()
	ours, other := ledger.TopicID{1}, ledger.TopicID{2}
	at := func(offset int64) ledger.Position { return ledger.Position{Offset: offset} }
	c := &outcome{state: ledger.PartitionState{
		Topic: "raw", Partition: ledger.Partition{Topic: ours}, PositionRow: ledger.PositionRow{Committed: at(10), Decided: at(20)},
	}}
	for _, offset := range []int64{10, 12, 13, 15, 18} {
		c.rows = append(c.rows, ledger.Orphan{Origin: ledger.Origin{Offset: offset}})
	}
	for offset, o := range map[int64]topics.Output{
		10: {ID: ledger.Origin{Topic: ours, Offset: 10}.ID()},
		12: {ID: ledger.Origin{Topic: ours, Offset: 12}.ID()},
		13: {ID: ledger.Origin{Topic: other, Offset: 13}.ID()},
		15: {ID: ledger.Origin{Topic: ours, Offset: 15}.ID()},
		16: {TopicID: ours},
		17: {TopicID: other},
		18: {}, // release 0.1.0
		19: {ID: ledger.Origin{Topic: ours, Offset: 19}.ID(), Released: true},
	} {
		o.Origin = topics.RecordAddress{Topic: "raw", Offset: offset}
		c.add(&o, 0)
	}
	require.Equal(t, []ledger.Range{{From: at(13), To: at(15)}, {From: at(17), To: at(20)}}, c.gaps())
}

func TestSearchWindowsCoverTheLogOnce(t *testing.T) {
	t.Parallel()
	logs := outputLogs{
		starts: kadm.ListedOffsets{"clean": {0: {Topic: "clean", Offset: 70}}},
		ends:   kadm.ListedOffsets{"clean": {0: {Topic: "clean", Offset: 100}}},
	}
	for _, c := range []struct{ done, depth, from, to int64 }{{0, 10, 90, 100}, {10, 40, 70, 90}} {
		require.Equal(t, []kafkarange.Range{{Topic: "clean", From: c.from, To: c.to}}, logs.window(c.done, c.depth))
	}
	require.Empty(t, logs.window(40, 160))
}
