package integration

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/topics"
)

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

func rawAddressOf(t *testing.T, out *kgo.Record) topics.RecordAddress {
	t.Helper()
	o, err := topics.ReadOutput(out)
	require.NoError(t, err)
	return o.Origin
}
