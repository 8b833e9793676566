package records

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/topics"
)

// maxKeptBytes limits the batches that one operation keeps.
const maxKeptBytes = 4 << 20

type batchesKey struct{}

// KeepBatches returns a context for an operation that reads neighbouring records. Its reads
// fetch and decompress a batch once instead of once per record.
func KeepBatches(ctx context.Context) context.Context {
	return context.WithValue(ctx, batchesKey{}, new(keptBatches))
}

// keptBatches holds committed records, which never change. A nil value keeps nothing.
type keptBatches struct {
	mu      sync.Mutex
	batches []keptBatch
	bytes   int
}

type keptBatch struct {
	topic   string // as it was asked for: a name or an ID
	info    partitionInfo
	records []*kgo.Record // by offset
}

func keptIn(ctx context.Context) *keptBatches {
	k, _ := ctx.Value(batchesKey{}).(*keptBatches)
	return k
}

// find returns a copy of the record at p, or nil.
func (k *keptBatches) find(p topics.RecordAddress) *Record {
	if k == nil {
		return nil
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, b := range k.batches {
		if b.topic != p.Topic || b.records[0].Partition != p.Partition {
			continue
		}
		if i, found := slices.BinarySearchFunc(b.records, p.Offset, func(r *kgo.Record, offset int64) int { return cmp.Compare(r.Offset, offset) }); found {
			return b.info.copyOf(b.records[i])
		}
	}
	return nil
}

// search returns a copy of the first kept record of some topics that matches, or nil.
func (k *keptBatches) search(in []string, matches func(*kgo.Record) bool) *Record {
	if k == nil {
		return nil
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, b := range slices.Backward(k.batches) {
		if !slices.Contains(in, b.topic) {
			continue
		}
		if i := slices.IndexFunc(b.records, matches); i >= 0 {
			return b.info.copyOf(b.records[i])
		}
	}
	return nil
}

// keep copies the first records of a batch, up to a quarter of the limit. At the limit it
// drops the earlier batches.
func (k *keptBatches) keep(b keptBatch) {
	if k == nil {
		return
	}
	var copies []*kgo.Record
	bytes := 0
	for _, r := range b.records {
		size := sizeOf(r)
		if bytes+size > maxKeptBytes/4 {
			break
		}
		copies, bytes = append(copies, detach(r)), bytes+size
	}
	if b.records = copies; len(copies) == 0 {
		return
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.bytes+bytes > maxKeptBytes {
		k.batches, k.bytes = nil, 0
	}
	k.batches, k.bytes = append(k.batches, b), k.bytes+bytes
}

// sizeOf estimates the memory of a record, with its struct and those of its headers.
func sizeOf(r *kgo.Record) int {
	size := 200 + len(r.Key) + len(r.Value)
	for _, h := range r.Headers {
		size += 40 + len(h.Key) + len(h.Value)
	}
	return size
}
