package admin

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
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

	// firstTraces is how many of a topic's newest outputs a first search keeps. If the mirror of
	// raw lags by more, the search is repeated with moreTraces times as many.
	firstTraces = 50_000
	moreTraces  = 8
)

// outputLogs holds the bounds of the topics that may contain a raw topic's outputs.
type outputLogs struct{ starts, ends kadm.ListedOffsets }

func (l outputLogs) topics() []string { return slices.Sorted(maps.Keys(l.ends)) }

// findings is what this cluster has of a raw topic that is to be retired.
type findings struct {
	outcomes map[int32]*outcome
	logs     outputLogs
	reach    int64 // see reachOf
	searched int64 // offsets from the end of each log
	feeders  []*feeder
	mirror   *mirror // nil unless the topic has a successor that lacks positions
}

func (f *findings) inOrder() (all []*outcome) {
	for _, n := range slices.Sorted(maps.Keys(f.outcomes)) {
		all = append(all, f.outcomes[n])
	}
	return all
}

// search reads the outputs and the mirror of the raw topic that has the positions own.
func (s *Stores) search(ctx context.Context, own []ledger.PartitionState, in *inventory) (*findings, error) {
	for keep := firstTraces; ; keep *= moreTraces {
		f, err := s.searchOnce(ctx, own, in, keep)
		if err != nil || !f.mirror.needsMoreTraces() {
			return f, err
		}
	}
}

// searchOnce returns a *behindError if the outputs are newer than the ledger.
func (s *Stores) searchOnce(ctx context.Context, own []ledger.PartitionState, in *inventory, keep int) (f *findings, err error) {
	id := own[0].Partition.Topic
	f = in.searched[id]
	delete(in.searched, id)
	if f == nil {
		if f, err = s.prepareSearch(ctx, own, in, keep); err != nil {
			return nil, err
		}
		if err := s.searchOutputs(ctx, f); err != nil {
			return nil, err
		}
	}
	if err := f.requireCurrentLedger(); err != nil {
		return nil, err
	}
	return f, s.matchMirror(ctx, f)
}

// prepareSearch returns the findings before any output is read.
func (s *Stores) prepareSearch(ctx context.Context, own []ledger.PartitionState, in *inventory, keep int) (f *findings, err error) {
	f = &findings{}
	f.mirror, err = s.findMirror(ctx, own, in, keep)
	if err != nil {
		return nil, err
	}
	f.outcomes, err = s.newOutcomes(ctx, own, in, f.mirror)
	if err != nil {
		return nil, err
	}
	f.logs, err = s.outputLogsOf(ctx, f, in.existing)
	if err != nil {
		return nil, err
	}
	f.feeders, err = s.feedersOf(ctx, own, in.existing)
	if err != nil {
		return nil, err
	}
	f.reach, err = s.reachOf(ctx, f.mirror, f.logs)
	if err != nil {
		return nil, err
	}
	return f, s.noteSpread(ctx, f)
}

func (s *Stores) newOutcomes(ctx context.Context, own []ledger.PartitionState, in *inventory, m *mirror) (outcomes map[int32]*outcome, err error) {
	clean, _ := s.Router.Clean(own[0].Topic) // "" if it is no longer routed
	moved := slices.ContainsFunc(own, func(old ledger.PartitionState) bool { return in.hasLost(&old, clean) })
	outcomes = map[int32]*outcome{}
	add := func(state ledger.PartitionState) *outcome {
		c := &outcome{state: state, clean: clean, moved: moved, earlier: map[int32]bool{}, known: ledger.Outputs{}}
		outcomes[state.Partition.Partition] = c
		return c
	}
	for _, state := range own {
		c := add(state)
		if !state.Committed.Less(state.Decided) {
			continue
		}
		c.rows, err = s.Ledger.Orphans(ctx, state.Partition, ledger.Range{From: state.Committed, To: state.Decided})
		if err != nil {
			return nil, fmt.Errorf("%s: %w", partitionName(state), err)
		}
	}
	for n := range m.partitions() {
		if outcomes[n] == nil {
			state := ledger.PartitionState{
				Topic: own[0].Topic, Partition: ledger.Partition{Topic: own[0].Partition.Topic, Partition: n},
				Group: own[0].Group,
			}
			add(state).hasNoRow = true
		}
	}
	return outcomes, nil
}

// noteSpread finds the raw partitions whose deliveries lie in several partitions of clean.
func (s *Stores) noteSpread(ctx context.Context, f *findings) (err error) {
	for _, c := range f.inOrder() {
		c.wasByKey, err = s.wasByKey(ctx, c, f.logs)
		if err != nil {
			return fmt.Errorf("%s: %w", partitionName(c.state), err)
		}
	}
	for n := range f.mirror.partitions() {
		if !f.outcomes[n].onePartition() {
			f.mirror.raw[n].spreadByKey()
		}
	}
	return nil
}

// wasByKey reports whether clean should still have a delivery that went by key:
//
//	raw gets a third partition, whose first delivery goes by key to clean/0
//	clean gets one too, so the next delivery goes to clean/2
//	the mirror lacks the end of clean/0, and clean/2 shows nothing of that
func (s *Stores) wasByKey(ctx context.Context, c *outcome, logs outputLogs) (bool, error) {
	until := c.deliveries().ByKeyUntil(c.state.Outputs)
	if until == 0 || !c.onePartition() {
		return false, nil
	}
	since, err := s.keptSince(ctx, c.clean, logs)
	if err != nil {
		return false, err
	}
	first, found, err := s.Ledger.FirstDeliverySince(ctx, c.state.Partition, since)
	return found && first.Offset < until, err
}

// reachOf returns how far from their ends the output partitions can have outputs of the mirrored
// records. An output has its record's timestamp, so none lies before the first that is as late.
func (s *Stores) reachOf(ctx context.Context, m *mirror, logs outputLogs) (reach int64, err error) {
	oldest, err := s.firstTimestamp(ctx, m.all())
	if err != nil || oldest == math.MaxInt64 || len(logs.ends) == 0 {
		return 0, err
	}
	listed, err := s.admin().ListOffsetsAfterMilli(ctx, oldest, logs.topics()...)
	if err = errors.Join(err, listed.Error()); err != nil {
		return 0, fmt.Errorf("listing the offsets of the output topics: %w", err)
	}
	listed.Each(func(first kadm.ListedOffset) {
		reach = max(reach, logs.ends[first.Topic][first.Partition].Offset-first.Offset)
	})
	return reach, nil
}

// firstTimestamp returns the earliest among the partitions' first records, or math.MaxInt64.
func (s *Stores) firstTimestamp(ctx context.Context, partitions []*copies) (millis int64, err error) {
	millis = math.MaxInt64
	var names []string
	for _, c := range partitions {
		names = append(names, c.key.Topic)
	}
	if len(names) == 0 {
		return millis, nil
	}

	listed, err := s.admin().ListOffsetsAfterMilli(ctx, 0, slices.Compact(names)...)
	if err = errors.Join(err, listed.Error()); err != nil {
		return 0, fmt.Errorf("listing the offsets of the mirrored topics: %w", err)
	}
	for _, c := range partitions {
		if c.logStart.Offset < c.logEnd.Offset {
			millis = min(millis, max(listed[c.key.Topic][c.key.Partition.Partition].Timestamp, 0))
		}
	}
	return millis, nil
}

func (f *findings) add(rec *kgo.Record, o *topics.Output) {
	c := f.outcomes[o.Origin.Partition]
	if c == nil || f.logs.ends[rec.Topic] == nil {
		return
	}
	at, ours := c.add(o, rec.Partition)
	if !ours {
		f.mirror.addOther(rec, o)
		return
	}
	c.notePlace(rec, o, at)
	f.mirror.addOutput(rec, o, c, 0, at)
	for _, feeder := range f.feeders {
		feeder.add(rec, o)
	}
}

func (f *findings) complete() bool {
	for _, c := range f.outcomes {
		if !c.complete() {
			return false
		}
	}
	return !slices.ContainsFunc(f.feeders, func(f *feeder) bool { return f.from() < f.end && !f.inClean && !f.reused })
}

// withProgress logs now and then how many records each has been given.
func (s *Stores) withProgress(message string, each func(*kgo.Record)) func(*kgo.Record) {
	read, logged := 0, time.Now()
	return func(rec *kgo.Record) {
		if read++; s.Log != nil && time.Since(logged) > searchProgress {
			logged = time.Now()
			s.Log.Info(message, "records", read)
		}
		each(rec)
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
func (s *Stores) outputLogsOf(ctx context.Context, f *findings, existing map[ledger.TopicID]string) (l outputLogs, err error) {
	var stored, names []string
	if f.mirror != nil { // a tenant may have got its own topics after the backup
		stored = f.mirror.layout.Outputs(f.mirror.route)
	}
	for _, o := range f.outcomes {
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
