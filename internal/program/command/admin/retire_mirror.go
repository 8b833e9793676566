package admin

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/kafkarange"
	"dedupledger/internal/core/kafkarange/resume"
	"dedupledger/internal/keys/split"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// mirror is the successor of a retired raw topic, with its intake topic. If they are copies,
// their records are matched with the outputs by content, because the offsets differ.
type mirror struct {
	route  *topics.Route
	layout *topics.Layout
	moved  bool  // the clean topic was replaced too
	oldest int64 // the earliest timestamp of its records

	raw   map[int32]*copies
	files *mirroredFiles // nil unless an intake partition lacks a position
}

// copies is one partition of a mirror.
type copies struct {
	key        ledger.PositionKey
	start, end kadm.ListedOffset
	started    bool // a filter or the operator has already chosen where it starts
	records    []copied
	traces     []trace
	match      match
}

// readMirror returns nil if the topic has no successor, or all its partitions have positions.
func (s *Stores) readMirror(ctx context.Context, own, all []ledger.PartitionState, existing map[ledger.TopicID]string) (m *mirror, err error) {
	name := s.successorOf(&own[0], existing)
	if name == "" {
		return m, nil
	}
	route, err := s.Router.Route(name)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	layout, err := topics.FetchOutputs(ctx, s.admin(), []*topics.Route{route})
	if err != nil {
		return nil, fmt.Errorf("%s: describing its output topics: %w", name, err)
	}
	found := &mirror{route: route, layout: layout, oldest: math.MaxInt64}
	found.moved = slices.ContainsFunc(own, func(old ledger.PartitionState) bool { return layout.Mirrors(&old, name, route.Clean) })
	if found.raw, err = s.partitionsOf(ctx, name, all); err != nil {
		return nil, err
	}
	if found.files, err = s.newMirroredFiles(ctx, name, all, existing); err != nil {
		return nil, err
	}
	if found.files == nil && allStarted(found.raw) {
		return m, nil
	}
	if err := s.readCopies(ctx, found, found.raw, found.addRaw); err != nil || found.files == nil {
		return found, err
	}
	return found, s.readCopies(ctx, found, found.files.partitions, found.files.addFile)
}

// successorOf returns the raw topic that has taken the place of a deleted one, or "".
func (s *Stores) successorOf(old *ledger.PartitionState, existing map[ledger.TopicID]string) (successor string) {
	if existing[old.Partition.Topic] != "" {
		return ""
	}
	for _, name := range existing {
		if !s.Router.IsRaw(name) || !topics.Succeeds(name, old.Topic) {
			continue
		}
		if name == old.Topic {
			return name
		}
		successor = max(successor, name) // the same one each time
	}
	return successor
}

// partitionsOf lists the partitions of a raw or intake topic.
func (s *Stores) partitionsOf(ctx context.Context, topic string, all []ledger.PartitionState) (map[int32]*copies, error) {
	id, err := s.topicID(ctx, topic)
	if err != nil {
		return nil, err
	}
	bounds, err := resume.ListBounds(ctx, s.admin(), topic)
	if err != nil {
		return nil, err
	}
	partitions := map[int32]*copies{}
	for n := range bounds.End[topic] {
		c := &copies{key: ledger.PositionKey{
			Partition: ledger.Partition{Topic: id, Partition: n}, Topic: topic, Group: s.of(topic).Group, Intake: s.Router.RawOf(topic) != "",
		}}
		if c.start, c.end, err = bounds.Of(topic, n); err != nil {
			return nil, err
		}
		c.started = slices.ContainsFunc(all, func(state ledger.PartitionState) bool { return state.Partition == c.key.Partition })
		partitions[n] = c
	}
	return partitions, nil
}

func allStarted(partitions map[int32]*copies) bool {
	for _, c := range partitions {
		if !c.started {
			return false
		}
	}
	return true
}

func (c *copies) from(offset int64) kafkarange.Range {
	return kafkarange.Range{Topic: c.key.Topic, Partition: c.key.Partition.Partition, From: offset, To: c.end.Offset}
}

// readCopies keeps what describe says of each record.
func (s *Stores) readCopies(ctx context.Context, m *mirror, partitions map[int32]*copies, describe func(*kgo.Record) copied) error {
	var ranges []kafkarange.Range
	for _, c := range partitions {
		ranges = append(ranges, c.from(c.start.Offset))
	}
	return s.readOutputs(ctx, ranges, s.withProgress("reading the mirrored topics", func(rec *kgo.Record) {
		record, c := describe(rec), partitions[rec.Partition]
		record.offset, record.millis = rec.Offset, topics.RecordTime(rec).UnixMilli()
		c.records = append(c.records, record)
		m.oldest = min(m.oldest, record.millis)
	}))
}

func (m *mirror) addRaw(rec *kgo.Record) copied {
	has := func(header string) bool {
		_, found := topics.Last(rec.Headers, header)
		return found
	}
	payload := sha256.Sum256(rec.Value)
	m.files.addPart(rec, payload, topics.RecordTime(rec), true)
	return copied{
		id:     digestOf(payload, topics.RecordTime(rec), rec.Key, topics.ProducerHeaders(rec)),
		isPart: has(split.HeaderOrigin) && !has(topics.HeaderAction),
		keyed:  has(topics.HeaderKey) || has(topics.HeaderScope),
	}
}

// addOutput notes an output of the retired topic.
func (m *mirror) addOutput(rec *kgo.Record, o *topics.Output, at ledger.Position) {
	if m == nil || m.raw[o.Origin.Partition] == nil {
		return
	}
	c, inClean := m.raw[o.Origin.Partition], o.ID != uuid.Nil
	id := digestOf(o.PayloadSHA256, o.RawTime(rec), rec.Key, topics.ProducerHeaders(rec))
	c.traces = append(c.traces, trace{id: id, at: at, delivered: inClean, invalid: o.Verdict == ledger.Invalid})
	m.files.addPart(rec, o.PayloadSHA256, o.RawTime(rec), inClean)
}

// addOther looks for an output of the successor itself. A restore has then lost its position,
// and the filter finds it again from these outputs.
func (m *mirror) addOther(o *topics.Output) {
	if m == nil || m.raw[o.Origin.Partition] == nil {
		return
	}
	c := m.raw[o.Origin.Partition]
	id := c.key.Partition.Topic
	if c.started || !o.MayBeFrom(c.key.Topic, id) {
		return
	}
	_, inClean := o.Epoch(id, 0, max(c.end.LeaderEpoch, 0))
	c.started = inClean || o.TopicID == id
}

// digestOf covers what an output keeps of its raw record.
func digestOf(payload [32]byte, timestamp time.Time, key []byte, headers []kgo.RecordHeader) digest {
	text := fmt.Appendf(payload[:], "%d %d:%s", timestamp.UnixMilli(), len(key), key)
	for _, h := range headers {
		text = fmt.Appendf(text, "%d:%s%d:%s", len(h.Key), h.Key, len(h.Value), h.Value)
	}
	sum := sha256.Sum256(text)
	return digest(sum[:len(digest{})])
}

func (m *mirror) partitions() int32 {
	if m == nil {
		return 0
	}
	return m.layout.Count(m.route.Raw)
}

// rawCopies returns nil unless the retirement chooses the start of that partition.
func (m *mirror) rawCopies(partition int32) *copies {
	if m == nil || m.raw[partition] == nil || m.raw[partition].started {
		return nil
	}
	return m.raw[partition]
}

// reachOf returns how far from their ends the output partitions can have outputs of the mirrored
// records. An output has its record's timestamp, so none lies before the first with the oldest.
func (s *Stores) reachOf(ctx context.Context, m *mirror, logs outputLogs) (reach int64, err error) {
	if m == nil || m.oldest == math.MaxInt64 || len(logs.ends) == 0 {
		return 0, nil
	}
	listed, err := s.admin().ListOffsetsAfterMilli(ctx, max(m.oldest, 0), logs.topics()...)
	if err = errors.Join(err, listed.Error()); err != nil {
		return 0, fmt.Errorf("listing the offsets of the output topics: %w", err)
	}
	listed.Each(func(first kadm.ListedOffset) {
		reach = max(reach, logs.ends[first.Topic][first.Partition].Offset-first.Offset)
	})
	return reach, nil
}

// matchMirror finds the first record in doubt of each mirrored partition.
func (s *Stores) matchMirror(ctx context.Context, f *findings) error {
	m := f.mirror
	if m == nil {
		return nil
	}
	expired, err := s.expiredBefore(ctx, f)
	if err != nil {
		return err
	}
	for _, c := range m.raw {
		c.match = matchCopies(c.records, c.traces, expired)
	}
	m.files.match(expired)
	return s.leaveChosenStarts(ctx, f)
}

// expiredBefore returns the timestamp before which retention has been deleting outputs. Where raw
// is kept longer than duplicates, its oldest records lack outputs although the mirror is complete.
// The matcher passes them only before a delivery, which proves nothing if clean is keyed.
func (s *Stores) expiredBefore(ctx context.Context, f *findings) (millis int64, err error) {
	millis = math.MinInt64
	trimmed := slices.DeleteFunc(f.logs.topics(), func(topic string) bool { return !f.logs.isTrimmed(topic) })
	isKeyed := slices.ContainsFunc(f.inOrder(), func(c *outcome) bool { return !c.hasNoRow && !c.onePartition() })
	if len(trimmed) == 0 || isKeyed {
		return millis, nil
	}
	described, err := s.admin().DescribeTopicConfigs(ctx, trimmed...)
	if err != nil {
		return millis, fmt.Errorf("reading the retention of the output topics: %w", err)
	}
	for _, topic := range described {
		for _, c := range topic.Configs {
			retention, err := strconv.ParseInt(c.MaybeValue(), 10, 64)
			if c.Key == "retention.ms" && err == nil && retention > 0 {
				millis = max(millis, time.Now().UnixMilli()-retention)
			}
		}
	}
	return millis, nil
}
