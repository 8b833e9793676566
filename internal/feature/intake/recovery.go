package intake

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/kafkarange"
	"dedupledger/internal/core/kafkarange/resume"
	"dedupledger/internal/keys/split"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// afterLastOutput returns the position after the last file that the raw topic has, or else the saved one.
// A part's address may be that of a deleted topic or a truncated log, so its file must match too.
func (x *session) afterLastOutput(ctx context.Context, l *topics.Layout, saved *ledger.Advance, start, end kadm.ListedOffset) (ledger.Position, error) {
	from := saved.Committed
	next, err := resume.AfterTruncation(ctx, x.adm, from, end)
	if err != nil {
		return from, err
	}
	waiting, err := x.firstFile(ctx, max(next.Offset, start.Offset), end)
	if waiting == nil {
		return from, err
	}
	last, err := x.lastOutputs(ctx, l, waiting, saved.Outputs)
	for _, rec := range last {
		offset := originOf(rec).Offset
		if err != nil || offset < waiting.Offset {
			continue
		}
		sum, cut := topics.Last(rec.Headers, split.HeaderSHA256)
		if !cut {
			sum = fmt.Appendf(nil, "%x", sha256.Sum256(rec.Value))
		}
		var file *kgo.Record
		if file, err = x.firstFile(ctx, offset, end); file != nil && bytes.Equal(file.Value, sum) {
			from = from.Max(after(file))
		}
	}
	return from, err
}

// lastOutputs returns, for each raw partition, the last record that the stage has committed from
// a file's partition. Parts have their file's timestamp, so older records need not be read.
// The records before the offsets in mirrored came from another cluster, perhaps without the other
// parts of their file, so they do not count.
func (x *session) lastOutputs(ctx context.Context, l *topics.Layout, file *kgo.Record, mirrored ledger.Outputs) (map[int32]*kgo.Record, error) {
	raw, last := x.Planner.Router.RawOf(file.Topic), map[int32]*kgo.Record{}
	if l.Count(raw) == 0 && !l.Hidden(raw) {
		return last, nil
	}
	if id, _ := l.ID(raw); mirrored.Replaced(raw, id) {
		mirrored = nil
	}
	const skew = 10 * time.Minute // between the clocks of gateways and brokers
	starts, startErr := x.adm.ListOffsetsAfterMilli(ctx, max(0, min(file.Timestamp.UnixMilli(), time.Now().UnixMilli())-skew.Milliseconds()), raw)
	ends, err := x.adm.ListEndOffsets(ctx, raw)
	err = cmp.Or(startErr, err)
	var ranges []kafkarange.Range
	for n := range l.Count(raw) {
		if n == file.Partition || l.Count(raw) != l.Count(file.Topic) {
			start, end, unlisted := resume.Bounds{Start: starts, End: ends}.Of(raw, n)
			ranges, err = append(ranges, kafkarange.Range{Topic: raw, Partition: n, From: max(start.Offset, mirrored[raw][n]), To: end.Offset}), cmp.Or(err, unlisted)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("listing the offsets of %s: %w", raw, err)
	}
	x.Log.Info("reading the raw topic to find the last file that was split", "topic", file.Topic, "partition", file.Partition)
	return last, kafkarange.Each(ctx, ranges, x.reading(kgo.ReadCommitted()), func(rec *kgo.Record) error {
		_, redriven := topics.Last(rec.Headers, topics.HeaderAction)
		if at := originOf(rec); at.Topic == file.Topic && at.Partition == file.Partition && !redriven {
			last[rec.Partition] = rec
		}
		return nil
	})
}

func originOf(rec *kgo.Record) topics.RecordAddress {
	text, _ := topics.Last(rec.Headers, split.HeaderOrigin)
	at, _ := topics.ParseRecordAddress(string(text)) // zero unless the stage has written it
	return at
}

// firstFile returns nil if the partition has no record from that offset on. Files can be large, so
// one is read at a time, and the result has its hash in place of its value.
func (x *session) firstFile(ctx context.Context, from int64, end kadm.ListedOffset) (file *kgo.Record, err error) {
	if from >= end.Offset {
		return nil, nil
	}
	x.oneFile.Lock()
	defer x.oneFile.Unlock()
	rest := kafkarange.Range{Topic: end.Topic, Partition: end.Partition, From: from, To: end.Offset}
	err = kafkarange.Each(ctx, []kafkarange.Range{rest}, x.reading(kgo.ReadUncommitted()), func(rec *kgo.Record) error { file = rec; return io.EOF })
	if file != nil {
		file.Key, file.Headers, file.Value = nil, nil, fmt.Appendf(nil, "%x", sha256.Sum256(file.Value))
		return new(*file), nil // the client allocates a batch's records together
	}
	return nil, err
}

func (x *session) reading(level kgo.IsolationLevel) kafkarange.Options {
	return kafkarange.Options{Client: slices.Concat(x.Client, x.Budget.Options(), []kgo.Opt{kgo.FetchIsolationLevel(level)})}
}

func after(rec *kgo.Record) ledger.Position {
	return ledger.Position{Epoch: max(rec.LeaderEpoch, 0), Offset: rec.Offset + 1}
}
