package health

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/ledger"
)

func TestTheTimeLeftFollowsTheLatestPace(t *testing.T) {
	t.Parallel()
	var pace recoveryPace
	for _, look := range []struct {
		why         string
		second      int64
		left        int64
		secondsLeft float64
	}{
		{"one look has no pace", 0, 9000, 0},
		{"no filter runs yet", 100, 9000, 0},
		{"100 a second, without the idle time", 110, 8000, 80},
		{"50 a second over both steps", 140, 7000, 140},
		{"a second restore begins anew", 150, 20_000, 0},
		{"1,000 a second", 152, 18_000, 18},
	} {
		pace.add(time.Unix(look.second, 0), look.left)
		require.InDelta(t, look.secondsLeft, pace.secondsLeft(), 1, look.why)
	}
}

func TestLostOffsets(t *testing.T) {
	t.Parallel()
	decidedUpTo := func(offset int64, retired bool) *ledger.PartitionState {
		return &ledger.PartitionState{Decided: ledger.Position{Offset: offset}, Retired: retired}
	}
	behind, ahead := ledger.Partition{Partition: 0}, ledger.Partition{Partition: 1}
	retired, withoutRow := ledger.Partition{Partition: 2}, ledger.Partition{Partition: 3}
	committed := map[ledger.Partition]int64{behind: 100, ahead: 100, retired: 100, withoutRow: 7}
	rows := map[ledger.Partition]*ledger.PartitionState{
		behind: decidedUpTo(40, false), ahead: decidedUpTo(150, false), retired: decidedUpTo(0, true),
	}

	require.Equal(t, &client.RecoveryProgress{Offsets: 67, Partitions: 2}, lostOffsets(committed, rows))
	require.Nil(t, lostOffsets(map[ledger.Partition]int64{ahead: 100}, rows))
	require.Nil(t, lostOffsets(committed, nil), "PostgreSQL is down")
}
