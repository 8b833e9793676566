package processor

import (
	"math/bits"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/ledger"
)

// After each abort the buffer is empty, and any of the partitions may be fetched first.
func TestNarrowingEndsWhateverIsFetchedFirst(t *testing.T) {
	t.Parallel()
	const count, records, refused = 4, 300, 5
	for seed := range uint64(50) {
		rng := rand.New(rand.NewPCG(seed, 1))
		parts, bad := make([]*part, count), map[[2]int64]bool{}
		for i := range parts {
			parts[i] = &part{topicPartition: topicPartition{rawTopic, int32(i)}, logEnd: records}
		}
		for len(bad) < refused {
			bad[[2]int64{rng.Int64N(count), rng.Int64N(records)}] = true
		}
		var n narrowing
		for batches := 0; ; batches++ {
			require.Less(t, batches, refused*(count+2*bits.Len(count*records)), "seed %d", seed)
			left := slices.DeleteFunc(slices.Clone(parts), func(p *part) bool { return p.Committed().Offset == records })
			if len(left) == 0 {
				break
			}
			rng.Shuffle(len(left), func(i, j int) { left[i], left[j] = left[j], left[i] })
			b := takeBatch(&n, left[:1+rng.IntN(len(left))], parts)
			isBad := func(it item) bool { return bad[[2]int64{int64(it.part.partition), it.rec.Offset}] }
			switch {
			case !slices.ContainsFunc(b.items, isBad):
				for p, end := range b.ends() {
					p.Commit(end, nil)
				}
				n.committed(b)
			case len(b.items) == 1:
				delete(bad, [2]int64{int64(b.items[0].part.partition), b.items[0].rec.Offset})
				fallthrough
			default:
				n.failed(b)
			}
		}
		require.Empty(t, n.suspects)
		require.Zero(t, n.rejectedAt)
	}
}

// takeBatch buffers the uncommitted records of some partitions, and takes a batch.
func takeBatch(n *narrowing, arrived, all []*part) *batch {
	var q buffer
	for _, p := range arrived {
		run := fetchedRun{topicPartition: p.topicPartition}
		for offset := p.Committed().Offset; offset < p.logEnd; offset++ {
			run.records = append(run.records, &kgo.Record{Offset: offset})
		}
		q.add([]fetchedRun{run})
	}
	f, b := &fetched{}, &batch{}
	q.take(f, batchLimits{total: shortBatch, each: shortBatch}, n)
	b.reset(f.records)
	for _, run := range f.runs {
		for _, r := range run.records {
			b.add(all[run.partition], r).reg.Origin = ledger.Origin{Offset: r.Offset}
		}
	}
	return b
}

func TestSuspectWithoutRecordsSlowsNobodyDown(t *testing.T) {
	t.Parallel()
	parts := []*part{{topicPartition: topicPartition{rawTopic, 0}, logEnd: 8}, {topicPartition: topicPartition{rawTopic, 1}, logEnd: 100}}
	var n narrowing
	n.failed(takeBatch(&n, parts[:1], parts))
	require.Len(t, takeBatch(&n, parts, parts).items, 4)
	require.Len(t, takeBatch(&n, parts[1:], parts).items, 100)
	n.forget(parts[0])
	require.Len(t, takeBatch(&n, parts, parts).items, 108)
}
