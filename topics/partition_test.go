package topics_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/ledger"
	"dedupledger/topics"
)

func TestPartition(t *testing.T) {
	t.Parallel()
	require.EqualValues(t, 7, topics.Partition([]byte("acme:as2"), 7, 12, 12), "equal counts: the record's own")
	require.EqualValues(t, 7, topics.Partition(nil, 7, 12, 12))
	require.EqualValues(t, 1, topics.Partition(nil, 7, 12, 3), "no key: by raw partition, the same at every redelivery")
}

func TestKeepsPartition(t *testing.T) {
	t.Parallel()
	counts := func(raw, clean int64) ledger.Outputs {
		return ledger.Outputs{"raw": {ledger.OutputCount: raw}, "clean": {ledger.OutputCount: clean}}
	}
	for name, c := range map[string]struct {
		stored ledger.Outputs
		keeps  bool
	}{
		"equal counts":                 {counts(3, 3), true},
		"hashed by an earlier release": {counts(4, 3), false},
		"a row without counts":         {ledger.Outputs{"clean": {0: 7}}, false},
	} {
		for _, next := range []ledger.Outputs{counts(6, 3), counts(6, 12)} {
			topics.CarryKept(c.stored, next, "raw", "clean")
			require.Equal(t, c.keeps, topics.KeepsPartition(next, "raw", "clean"), name)
			c.stored = next
		}
	}
}

// An independent producer with Kafka's default partitioner must put a key where
// the filter puts it.
func FuzzPartitionIsKafkas(f *testing.F) {
	for _, key := range []string{"", "a", "ab", "abc", "acme:as2", "tenant42:as4", "\xff\xfe\xfd\xfc\xfb"} {
		f.Add([]byte(key), int32(12))
	}
	kafkas := kgo.StickyKeyPartitioner(nil)
	f.Fuzz(func(t *testing.T, key []byte, count int32) {
		if key == nil || count < 1 || count > 100_000 {
			return
		}
		want := kafkas.ForTopic("t").Partition(&kgo.Record{Key: key}, int(count))
		require.EqualValues(t, want, topics.Partition(key, 0, count+1, count))
	})
}
