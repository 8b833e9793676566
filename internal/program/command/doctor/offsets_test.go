package doctor

import (
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
)

// Partitions 0 and 1 commit in turn, so no single answer has both. The transaction of 2 hangs.
func TestOnlyAHangingTransactionHoldsAnOffset(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var asked int32
		got, err := stableOffsets(t.Context(), func() (kadm.OffsetResponses, error) {
			asked++
			all := map[int32]kadm.OffsetResponse{}
			for p := range int32(3) {
				o := kadm.OffsetResponse{Topic: "raw", Partition: p, At: 7}
				if p == 2 || p == asked%2 {
					o.At, o.Err = -1, kerr.UnstableOffsetCommit
				}
				all[p] = o
			}
			return kadm.OffsetResponses{"raw": all}, nil
		})
		require.NoError(t, err)
		require.EqualValues(t, 7, got["raw"][0].At)
		require.EqualValues(t, 7, got["raw"][1].At)
		require.ErrorIs(t, got["raw"][2].Err, kerr.UnstableOffsetCommit)
	})
}
