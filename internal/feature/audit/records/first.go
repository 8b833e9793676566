package records

import (
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/topics"
)

// Head is the first committed record from some offset on.
type Head struct {
	Found     bool // false: only markers and aborted records follow
	Offset    int64
	Timestamp time.Time
	Record    *kgo.Record // it keeps its whole batch in memory
}

// First skips transaction markers and aborted records, which no consumer commits past.
func (r *Reader) First(ctx context.Context, p topics.RecordAddress) (Head, error) {
	client, err := r.open()
	if err != nil {
		return Head{}, err
	}
	f, err := r.find(ctx, client, p, r.cfg.Router.Kind)
	if err != nil {
		return Head{}, err
	}
	unpack, _ := client.OptValue(kgo.WithDecompressor).(kgo.Decompressor) // enforces the client's size limit
	for {
		got, err := r.fetchBatch(ctx, client, p, &f)
		if err != nil {
			return Head{}, err
		}
		read, next := kgo.ProcessFetchPartition(kgo.ProcessFetchPartitionOpts{
			Offset: p.Offset, IsolationLevel: kgo.ReadCommitted(), Topic: f.topic, Partition: p.Partition,
		}, got, unpack, nil)
		switch {
		case len(read.Records) > 0:
			first := read.Records[0]
			return Head{Found: true, Offset: first.Offset, Timestamp: first.Timestamp, Record: first}, nil
		case read.Err != nil:
			return Head{}, fmt.Errorf("reading %s: %w", p, read.Err)
		case next >= got.LastStableOffset:
			return Head{}, nil
		case next <= p.Offset:
			return Head{}, fmt.Errorf("reading %s: the broker sent no batch", p)
		}
		p.Offset = next
	}
}
