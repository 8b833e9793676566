package resume

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"

	"dedupledger/ledger"
)

// Bounds are the log starts and ends of partitions.
type Bounds struct{ Start, End kadm.ListedOffsets }

// ListBounds succeeds if only some brokers fail, so that partitions on the others can proceed.
func ListBounds(ctx context.Context, adm *kadm.Client, topics ...string) (b Bounds, err error) {
	if b.Start, err = adm.ListStartOffsets(ctx, topics...); err != nil && !IsPartial(err) {
		return b, fmt.Errorf("listing log starts of %v: %w", topics, err)
	}
	if b.End, err = adm.ListEndOffsets(ctx, topics...); err != nil && !IsPartial(err) {
		return b, fmt.Errorf("listing log ends of %v: %w", topics, err)
	}
	return b, nil
}

// IsPartial reports whether only some brokers failed.
func IsPartial(err error) bool {
	var shards *kadm.ShardErrors
	return errors.As(err, &shards) && !shards.AllFailed
}

// Of returns the log start and end of one partition.
func (b Bounds) Of(topic string, partition int32) (start, end kadm.ListedOffset, err error) {
	start, ok := b.Start.Lookup(topic, partition)
	end, ok2 := b.End.Lookup(topic, partition)
	if !ok || !ok2 {
		return start, end, fmt.Errorf("%s/%d: the broker returned no offsets", topic, partition)
	}
	return start, end, errors.Join(start.Err, end.Err)
}

// Resolve pairs an offset with the leader epoch of the preceding record. With the current
// epoch, later records of an older epoch would sort below the position and be skipped.
func Resolve(ctx context.Context, adm *kadm.Client, offset int64, start, end kadm.ListedOffset) (ledger.Position, error) {
	at := ledger.Position{Epoch: max(end.LeaderEpoch, start.LeaderEpoch, 0), Offset: offset}
	for e := at.Epoch; e >= 0 && start.Offset != end.Offset; e = at.Epoch - 1 {
		last, known, err := EpochEnd(ctx, adm, end.Topic, end.Partition, e)
		if err != nil || !known || last.Offset <= max(offset-1, start.Offset) {
			return at, err
		}
		at.Epoch = last.Epoch
	}
	return at, nil
}

// AfterTruncation returns where to resume from a committed position. An unclean
// election may have truncated the log below it, and records of a later epoch then
// reuse those offsets. Resuming at the old offset would skip them (KIP-320).
func AfterTruncation(ctx context.Context, adm *kadm.Client, at ledger.Position, logEnd kadm.ListedOffset) (ledger.Position, error) {
	if logEnd.LeaderEpoch <= at.Epoch {
		return at, nil
	}
	end, known, err := EpochEnd(ctx, adm, logEnd.Topic, logEnd.Partition, at.Epoch)
	if err != nil || !known || end.Offset >= at.Offset {
		return at, err
	}
	return end, nil
}

// EpochEnd returns the end of the latest non-empty epoch at or before epoch.
func EpochEnd(ctx context.Context, adm *kadm.Client, topic string, partition, epoch int32) (end ledger.Position, known bool, err error) {
	var req kadm.OffsetForLeaderEpochRequest
	req.Add(topic, partition, epoch)
	all, err := adm.OffsetForLeaderEpoch(ctx, req)
	r, answered := all[topic][partition]
	if err == nil && !answered {
		err = errors.New("the response omits the partition")
	}
	if err = errors.Join(err, r.Err); err != nil {
		return end, false, fmt.Errorf("fetching the leader epochs of %s/%d: %w", topic, partition, err)
	}
	return ledger.Position{Epoch: r.LeaderEpoch, Offset: r.EndOffset}, r.LeaderEpoch >= 0 && r.EndOffset >= 0, nil
}
