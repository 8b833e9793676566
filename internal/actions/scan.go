package actions

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/actions/state"
)

const (
	scanBatch = 10_000  // records per poll
	scanFetch = 8 << 20 // bytes per fetch, compressed
)

// errStop ends a scan early.
var errStop = errors.New("scan stopped")

func unread(r state.Range) bool { return r.Next < r.To }

// scan reads the committed records of ranges of one topic. Before each call of each, it
// moves the ranges' Next past the records that it passes.
func (s *Service) scan(ctx context.Context, ranges []state.Range, batch int, each func([]*kgo.Record) error) error {
	open, from := map[int32]*state.Range{}, map[int32]kgo.Offset{}
	for i, r := range ranges {
		if unread(r) {
			open[r.Partition], from[r.Partition] = &ranges[i], kgo.NewOffset().At(r.Next)
		}
	}
	if len(open) == 0 {
		return nil
	}
	topic := ranges[0].Topic
	cl, err := s.connect(append(s.cfg.Budget.Options(),
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: from}), kgo.ConsumeResetOffset(kgo.NoResetOffset()),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords(), // a range may end with a marker
		kgo.FetchMaxBytes(scanFetch), kgo.FetchMaxPartitionBytes(scanFetch), kgo.BrokerMaxReadBytes(s.maxFetch()),
		kgo.FetchMaxWait(250*time.Millisecond))...)
	if err != nil {
		return err
	}
	defer cl.Close()
	for len(open) > 0 {
		recs, err := s.poll(ctx, cl, batch)
		if err != nil {
			return fmt.Errorf("reading %s: %w", topic, err)
		}
		kept := recs[:0]
		for _, rec := range recs {
			r := open[rec.Partition]
			if r == nil || rec.Offset < r.Next {
				continue
			}
			if rec.Offset < r.To && !rec.Attrs.IsControl() {
				kept = append(kept, rec)
			}
			if r.Next = min(rec.Offset+1, r.To); r.Next == r.To {
				delete(open, r.Partition)
				cl.PauseFetchPartitions(map[string][]int32{topic: {r.Partition}})
			}
		}
		if err := each(kept); err != nil {
			return err
		}
	}
	return nil
}

// poll waits long enough for a killed producer's transaction to expire.
func (s *Service) poll(ctx context.Context, cl *kgo.Client, batch int) ([]*kgo.Record, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, s.cfg.Transaction+kafkaTimeout,
		errors.New("no records arrived: Kafka is unreachable or a transaction is hanging"))
	defer cancel()
	fetches := cl.PollRecords(ctx, batch)
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	return fetches.Records(), fetches.Err()
}

type listOffsets func(context.Context, ...string) (kadm.ListedOffsets, error)

// bounds returns one range per partition, in order, between two kinds of offset.
func bounds(ctx context.Context, topic string, from, to listOffsets) ([]state.Range, error) {
	starts, err1 := from(ctx, topic)
	ends, err2 := to(ctx, topic)
	if err := errors.Join(err1, err2, starts.Error(), ends.Error()); err != nil {
		return nil, fmt.Errorf("listing the offsets of %s: %w", topic, err)
	}
	var ranges []state.Range
	for p, end := range ends[topic] {
		start := min(starts[topic][p].Offset, end.Offset)
		ranges = append(ranges, state.Range{Topic: topic, Partition: p, From: start, Next: start, To: end.Offset})
	}
	slices.SortFunc(ranges, func(a, b state.Range) int { return int(a.Partition - b.Partition) })
	if len(ranges) == 0 || int(ranges[len(ranges)-1].Partition) != len(ranges)-1 {
		return nil, fmt.Errorf("listing the offsets of %s: partitions are missing from the response", topic)
	}
	return ranges, nil
}

// committed returns the ranges from the first record not older than since to the last
// stable offset. The zero time selects the log start.
func (s *Service) committed(ctx context.Context, topic string, since time.Time) ([]state.Range, error) {
	from := s.adm.ListStartOffsets
	if since.UnixMilli() > 0 {
		from = func(ctx context.Context, names ...string) (kadm.ListedOffsets, error) {
			return s.adm.ListOffsetsAfterMilli(ctx, since.UnixMilli(), names...)
		}
	}
	return bounds(ctx, topic, from, s.adm.ListCommittedOffsets)
}
