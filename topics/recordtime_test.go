package topics_test

import (
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/topics"
)

func TestRecordTime(t *testing.T) {
	t.Parallel()
	for millis, known := range map[int64]bool{0: true, 1_700_000_000_123: true, -1: false, 1_700_000_000_123_456: false, 20e12: false, math.MaxInt64: false} {
		got := topics.RecordTime(&kgo.Record{Timestamp: time.Unix(0, millis*1e6)}) // as franz-go decodes it
		require.Equal(t, known, !got.IsZero(), millis)
		require.True(t, !known || got.UnixMilli() == millis)
	}
}

func TestRawTimeOfARestampedReference(t *testing.T) {
	t.Parallel()
	o := topics.Output{Reference: true, Reason: "output.rejected"}
	rec := &kgo.Record{Timestamp: time.UnixMilli(9)}
	require.Zero(t, o.RawTime(rec))
	rec.Headers = []kgo.RecordHeader{{Key: topics.HeaderTimestamp, Value: []byte("5")}}
	require.Equal(t, time.UnixMilli(5), o.RawTime(rec))
	rec.Headers[0].Value = []byte("-1")
	require.Zero(t, o.RawTime(rec))
}
