package admin

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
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
	route     *topics.Route
	layout    *topics.Layout
	moved     bool // the clean topic was replaced too
	restamped bool // a broker has replaced timestamps, so those records cannot be matched

	raw   map[int32]*copies
	files *mirroredFiles // nil unless an intake partition lacks a position
}

// copies is one partition of a mirror.
type copies struct {
	key              ledger.PositionKey
	logStart, logEnd kadm.ListedOffset
	started          bool // a filter or the operator has already chosen where it starts
	byKey            bool // its deliveries are spread over several partitions
	matcher

	// earlier has the same partition in the topics that the retired one had replaced, the oldest
	// first. After a failback, the mirror has their records too.
	earlier []*outcome
	items   map[ledger.Arrival]string // the addresses of the open items whose outputs are missing
}

// findMirror returns nil if the topic has no successor, or all its partitions have positions.
// It will hold about keep traces.
func (s *Stores) findMirror(ctx context.Context, own []ledger.PartitionState, in *inventory, keep int) (m *mirror, err error) {
	name := s.successorOf(&own[0], in.existing)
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

	found := &mirror{route: route, layout: layout}
	found.moved = slices.ContainsFunc(own, func(old ledger.PartitionState) bool { return layout.Mirrors(&old, name, route.Clean) })
	found.raw, err = s.partitionsOf(ctx, name, in, keep)
	if err != nil {
		return nil, err
	}
	found.files, err = s.newMirroredFiles(ctx, found, in, keep)
	if err != nil {
		return nil, err
	}
	if found.files == nil && allStarted(found.raw) {
		return m, nil
	}
	return found, s.readHistory(ctx, found, own[0].Partition.Topic, in)
}

// readHistory notes what the ledger knows of the topics whose records the mirror may have.
func (s *Stores) readHistory(ctx context.Context, m *mirror, retired ledger.TopicID, in *inventory) error {
	states := slices.Clone(in.states)
	slices.SortFunc(states, func(a, b ledger.PartitionState) int { return a.UpdatedAt.Compare(b.UpdatedAt) })

	for _, state := range states {
		c := m.raw[state.Partition.Partition]
		if c == nil || in.existing[state.Partition.Topic] != "" || !topics.Succeeds(m.route.Raw, state.Topic) {
			continue
		}
		if state.Partition.Topic != retired {
			c.earlier = append(c.earlier, &outcome{state: state})
		}

		err := s.Ledger.EachOpenItem(ctx, state.Partition, func(item ledger.Arrival, offset int64) {
			address := topics.RecordAddress{Topic: state.Partition.Topic.String(), Partition: state.Partition.Partition, Offset: offset}
			c.items[arrivalOf(item.PayloadSHA256, item.RecordTime)] = address.String()
		})
		if err != nil {
			return fmt.Errorf("%s: %w", partitionName(state), err)
		}
	}
	return nil
}

// arrivalOf returns a value that can be a map's key.
func arrivalOf(payload [32]byte, timestamp time.Time) ledger.Arrival {
	return ledger.Arrival{PayloadSHA256: payload, RecordTime: timestamp.UTC()}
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

// partitionsOf lists the partitions of a raw or intake topic. They share keep traces.
func (s *Stores) partitionsOf(ctx context.Context, topic string, in *inventory, keep int) (map[int32]*copies, error) {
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
		c := &copies{items: map[ledger.Arrival]string{}, key: ledger.PositionKey{
			Partition: ledger.Partition{Topic: id, Partition: n}, Topic: topic, Group: s.of(topic).Group, Intake: s.Router.RawOf(topic) != "",
		}}
		c.logStart, c.logEnd, err = bounds.Of(topic, n)
		if err != nil {
			return nil, err
		}
		c.start = c.logStart.Offset
		c.started = in.hasPosition(c.key.Partition)
		c.traces = newTraces(keep/len(bounds.End[topic]) + 1)
		partitions[n] = c
	}
	return partitions, nil
}

// spreadByKey says that a delivery proves nothing of the records before it, so all need a trace.
func (c *copies) spreadByKey() {
	c.byKey = true
	c.traces = newTraces(keepAll)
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
	return kafkarange.Range{Topic: c.key.Topic, Partition: c.key.Partition.Partition, From: offset, To: c.logEnd.Offset}
}

// matchCopies gives what describe says of each record to its partition's matcher.
func (s *Stores) matchCopies(ctx context.Context, m *mirror, partitions map[int32]*copies, describe func(*kgo.Record) copied) error {
	var ranges []kafkarange.Range
	for _, c := range partitions {
		c.traces.index()
		ranges = append(ranges, c.from(c.logStart.Offset))
	}
	return s.readOutputs(ctx, ranges, s.withProgress("reading the mirrored topics", func(rec *kgo.Record) {
		record := describe(rec)
		record.offset = rec.Offset
		record.millis = topics.RecordTime(rec).UnixMilli()
		partitions[rec.Partition].take(&record)
		m.restamped = m.restamped || rec.Attrs.TimestampType() > 0
	}))
}

func (m *mirror) describeRaw(rec *kgo.Record) copied {
	has := func(header string) bool {
		_, found := topics.Last(rec.Headers, header)
		return found
	}
	payload := sha256.Sum256(rec.Value)
	timestamp := topics.RecordTime(rec)
	m.files.addPart(rec, payload, timestamp, inRaw)

	items := m.raw[rec.Partition].items
	return copied{
		id:     digestOf(payload, timestamp, rec.Key, topics.ProducerHeaders(rec)),
		isPart: has(split.HeaderOrigin) && !has(topics.HeaderAction),
		keyed:  has(topics.HeaderKey) || has(topics.HeaderScope),
		item:   cmp.Or(items[arrivalOf(payload, timestamp)], items[arrivalOf(payload, time.Time{})]), // an old event has no time
	}
}

// addOutput notes an output of the old partition, which belongs to the retired topic in era 0.
func (m *mirror) addOutput(rec *kgo.Record, o *topics.Output, old *outcome, era int, at ledger.Position) {
	if m == nil || m.raw[o.Origin.Partition] == nil {
		return
	}
	c := m.raw[o.Origin.Partition]
	timestamp := o.RawTime(rec)
	delivered := o.ID != uuid.Nil
	m.restamped = m.restamped || timestamp.IsZero() && rec.Attrs.TimestampType() > 0

	c.traces.add(trace{
		id: digestOf(o.PayloadSHA256, timestamp, rec.Key, topics.ProducerHeaders(rec)),
		at: place{era: era, offset: at.Offset}, epoch: at.Epoch, millis: timestamp.UnixMilli(),
		delivered: delivered, inOrder: delivered && !c.byKey,
		afterBackup: old.followsBackup(at), invalid: o.Verdict == ledger.Invalid,
	})

	if delivered {
		m.files.addPart(rec, o.PayloadSHA256, timestamp, inClean)
		return
	}
	m.files.addPart(rec, o.PayloadSHA256, timestamp, heldBack)
	delete(c.items, arrivalOf(o.PayloadSHA256, timestamp))
	delete(c.items, arrivalOf(o.PayloadSHA256, time.Time{}))
}

// addOther notes an output of another topic ID. If that is the successor's, a restore has lost
// its position, and the filter finds it again from these outputs.
func (m *mirror) addOther(rec *kgo.Record, o *topics.Output) {
	if m == nil || m.raw[o.Origin.Partition] == nil {
		return
	}
	c := m.raw[o.Origin.Partition]
	for i, old := range c.earlier {
		if at, _, ours := old.originOf(o); ours {
			m.addOutput(rec, o, old, i-len(c.earlier), at)
			return
		}
	}

	id := c.key.Partition.Topic
	if c.started || !o.MayBeFrom(c.key.Topic, id) {
		return
	}
	_, delivered := o.Epoch(id, 0, max(c.logEnd.LeaderEpoch, 0))
	c.started = delivered || o.TopicID == id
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

// all returns the raw partitions and then the intake partitions, each in order.
func (m *mirror) all() (all []*copies) {
	if m == nil {
		return nil
	}
	for _, n := range slices.Sorted(maps.Keys(m.raw)) {
		all = append(all, m.raw[n])
	}
	if m.files != nil {
		for _, n := range slices.Sorted(maps.Keys(m.files.partitions)) {
			all = append(all, m.files.partitions[n])
		}
	}
	return all
}

// needsMoreTraces reports whether a start may depend on a trace that was dropped.
func (m *mirror) needsMoreTraces() bool {
	return slices.ContainsFunc(m.all(), func(c *copies) bool { return c.inexact && !c.started })
}

// matchMirror finds the first record in doubt of each mirrored partition.
func (s *Stores) matchMirror(ctx context.Context, f *findings) error {
	m := f.mirror
	if m == nil {
		return nil
	}
	if err := s.matchCopies(ctx, m, m.raw, m.describeRaw); err != nil {
		return err
	}
	if m.files != nil {
		if err := s.matchCopies(ctx, m, m.files.partitions, m.files.describeFile); err != nil {
			return err
		}
	}
	return s.leaveChosenStarts(ctx, f)
}
