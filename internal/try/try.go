// Package try implements `dedup try`. It reads a range of a topic and gives each record the
// verdict that a filter with an empty ledger would. It joins no group and writes nothing.
package try

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/kafkarange"
	"dedupledger/topics/acl"
	"dedupledger/topics/fetchbudget"
)

// MaxKeys is the default of Options.MaxKeys. It keeps the process below 512 MB.
const MaxKeys = 3_000_000

const (
	batchRecords = 4000
	fetchBytes   = 8 << 20
	silence      = 30 * time.Second // the range ends before any open transaction
)

// ErrTooManyKeys means that the range has more keys than Options.MaxKeys.
var ErrTooManyKeys = errors.New("the limit on keys in memory was reached")

// Options configure Run.
type Options struct {
	Topic  string
	Client []kgo.Opt     // brokers and security
	Who    acl.Principal // named in errors about ACLs

	Since   time.Time // zero: from the oldest record
	Limit   int64     // records; 0: all up to the present end
	MaxKeys int       // shared by Rules and Against

	Rules   Rules
	Against *Rules // compared with Rules, if set
	// Suggest asks for fields that look like IDs even if most records have a key.
	Suggest bool
	// Progress is called after each batch, and may be nil.
	Progress func(done, total int64)
}

// Run reads and judges the range. If it stops early, it returns the cause together with the
// report on what it has read.
func Run(ctx context.Context, o *Options) (*Report, error) {
	ranges, err := o.ranges(ctx)
	if err != nil {
		return nil, err
	}
	reader, err := kafkarange.Open(ranges, kafkarange.Options{
		Batch: batchRecords, Silence: silence,
		Client: slices.Concat(fetchbudget.New(0).Options(), o.Client, []kgo.Opt{
			kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.FetchMaxBytes(fetchBytes),
			kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), // retention may overtake the reader
		}),
	})
	if err != nil {
		return nil, err
	}
	defer reader.Close()
	t := newTrial(o)
	err = t.read(ctx, reader, ranges)
	report := t.report(err)
	report.Limited = err == nil && t.limited
	for _, g := range ranges {
		next, cut := t.unjudged[g.Partition]
		if !cut {
			next = reader.Next(g.Topic, g.Partition)
		}
		report.Partitions = append(report.Partitions, Partition{Partition: g.Partition, From: g.From, To: next, End: g.To})
	}
	return report, err
}

func (t *trial) read(ctx context.Context, reader *kafkarange.Reader, ranges []kafkarange.Range) error {
	for !reader.Done() {
		if t.limited = t.o.Limit > 0 && t.records == t.o.Limit; t.limited {
			return nil
		}
		batch, err := reader.Poll(ctx)
		if err != nil {
			return err
		}
		before := t.records
		if t.o.Limit > 0 && int64(len(batch)) > t.o.Limit-before {
			err, t.limited = t.add(ctx, batch[:t.o.Limit-before]), true
		} else {
			err = t.add(ctx, batch)
		}
		for _, rec := range slices.Backward(batch[t.records-before:]) {
			t.unjudged[rec.Partition] = rec.Offset
		}
		if err != nil {
			return err
		}
		t.progress(reader, ranges)
	}
	return nil
}

// progress counts offsets, because the number of records is unknown until the end.
func (t *trial) progress(reader *kafkarange.Reader, ranges []kafkarange.Range) {
	if t.o.Progress == nil {
		return
	}
	var done, total int64
	for _, g := range ranges {
		done, total = done+reader.Next(g.Topic, g.Partition)-g.From, total+g.To-g.From
	}
	if t.o.Limit > 0 && t.o.Limit < total {
		done, total = t.records, t.o.Limit
	}
	t.o.Progress(done, total)
}
