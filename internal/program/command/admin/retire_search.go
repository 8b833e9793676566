package admin

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/kafkarange"
	"dedupledger/ledger"
	"dedupledger/topics"
)

const (
	// searchWindow is the number of offsets per partition in a search's first round.
	searchWindow   = 10_000
	searchProgress = 5 * time.Second
)

// outputLogs holds the bounds of the topics that may contain a raw topic's outputs.
type outputLogs struct{ starts, ends kadm.ListedOffsets }

// searchOutputs finds the outputs of a deleted topic by their headers, because stored
// output offsets mean nothing on a mirror. It reads backwards from the log ends in
// growing windows until every outcome is known or the logs are exhausted.
func (s *Stores) searchOutputs(ctx context.Context, logs outputLogs, open map[int32]*outcome, feeders []*feeder) error {
	read, logged := 0, time.Now()
	each := func(rec *kgo.Record) {
		if read++; s.Log != nil && time.Since(logged) > searchProgress {
			logged = time.Now()
			s.Log.Info("searching the output topics", "records", read)
		}
		if o, err := topics.ReadOutput(rec); err == nil && open[o.Origin.Partition] != nil && open[o.Origin.Partition].add(&o, rec.Partition) {
			for _, f := range feeders {
				f.add(rec, &o)
			}
		}
	}
	for done, depth := int64(0), int64(searchWindow); ; done, depth = depth, 4*depth {
		ranges := logs.window(done, depth)
		// The first round also shows whether a mirror lags.
		complete := done > 0 && !slices.ContainsFunc(feeders, func(f *feeder) bool { return f.from() < f.end && !f.inClean && !f.reused })
		for _, o := range open {
			complete = complete && o.complete()
		}
		if complete || len(ranges) == 0 {
			return nil
		}
		if err := s.readOutputs(ctx, ranges, each); err != nil {
			return err
		}
	}
}

// window returns the offsets that lie between done and depth before each log end.
func (l outputLogs) window(done, depth int64) (ranges []kafkarange.Range) {
	l.ends.Each(func(end kadm.ListedOffset) {
		if start := l.starts[end.Topic][end.Partition].Offset; end.Offset-done > start {
			ranges = append(ranges, kafkarange.Range{Topic: end.Topic, Partition: end.Partition, From: max(start, end.Offset-depth), To: end.Offset - done})
		}
	})
	return ranges
}

// outputLogsOf lists the output topics that the positions name, and their mirrors.
func (s *Stores) outputLogsOf(ctx context.Context, open map[int32]*outcome, existing map[ledger.TopicID]string) (l outputLogs, err error) {
	var stored, names []string
	for _, o := range open {
		stored = append(stored, o.clean)
		for topic := range o.state.Outputs {
			if topic != o.state.Topic && !slices.Contains(stored, topic) {
				stored = append(stored, topic)
			}
		}
	}
	for _, name := range existing {
		if slices.ContainsFunc(stored, func(old string) bool { return topics.Succeeds(name, old) }) {
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return l, nil // kadm treats no names as all topics
	}
	if l.starts, err = s.admin().ListStartOffsets(ctx, names...); err == nil {
		l.ends, err = s.admin().ListEndOffsets(ctx, names...)
	}
	if err = errors.Join(err, l.starts.Error(), l.ends.Error()); err != nil {
		return l, fmt.Errorf("listing the offsets of the output topics: %w", err)
	}
	return l, nil
}
