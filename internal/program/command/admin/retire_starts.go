package admin

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/kafkarange"
	"dedupledger/internal/core/kafkarange/resume"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// maxArrivals is how many offsets of a mirrored partition are looked up in the ledger.
const maxArrivals = 10_000

// leaveChosenStarts respects a planned move: the old partition is drained, its outputs were not
// mirrored, and the operator has set the group's offset to where the old filter stopped.
func (s *Stores) leaveChosenStarts(ctx context.Context, f *findings) error {
	names := map[ledger.Partition]string{}
	for _, c := range f.mirror.raw {
		names[c.key.Partition] = c.key.Topic
	}
	offsets, err := resume.Offsets(ctx, s.Client, s.Group, names)
	if err != nil && !errors.Is(err, kerr.GroupIDNotFound) {
		return fmt.Errorf("group %s: %w", s.Group, err)
	}
	for id, offset := range offsets {
		c, old := f.mirror.raw[id.Partition], f.outcomes[id.Partition]
		setByHand := offset.At >= 0 && !topics.Marked(offset.Metadata)
		if setByHand && len(c.traces) == 0 && old != nil && old.state.W == old.state.D {
			c.started = true
		}
	}
	return nil
}

// firstOffset returns the offset of the first record in doubt, or that after the last record.
func (c *copies) firstOffset() int64 {
	if c.match.skipped == 0 {
		return c.start.Offset
	}
	return c.records[c.match.skipped-1].offset + 1
}

// firstInDoubt reads the first records that will be judged again.
func (s *Stores) firstInDoubt(ctx context.Context, c *copies) (arrivals []ledger.Arrival, err error) {
	first := c.from(c.firstOffset())
	first.To = min(first.To, first.From+maxArrivals)
	err = s.readOutputs(ctx, []kafkarange.Range{first}, func(rec *kgo.Record) {
		arrivals = append(arrivals, ledger.Arrival{PayloadSHA256: sha256.Sum256(rec.Value), RecordTime: topics.RecordTime(rec)})
	})
	return arrivals, err
}

// planStarts gives the partitions of a mirror their positions. From then on, the filter and the
// split stage ignore the offsets that a mirror has translated.
func (s *Stores) planStarts(ctx context.Context, p *plan, f *findings) error {
	m := f.mirror
	if m == nil {
		return nil
	}
	for _, n := range slices.Sorted(maps.Keys(m.raw)) {
		if err := s.planStart(ctx, p, m, m.raw[n], f.outputEnds(n)); err != nil {
			return err
		}
	}
	if m.files == nil {
		return nil
	}
	for _, n := range slices.Sorted(maps.Keys(m.files.partitions)) {
		if err := s.planStart(ctx, p, m, m.files.partitions[n], m.rawEnds()); err != nil {
			return err
		}
	}
	return nil
}

func (s *Stores) planStart(ctx context.Context, p *plan, m *mirror, c *copies, outputs ledger.Outputs) error {
	onlyRecreated := !m.moved && c.match.skipped == 0
	if c.started || onlyRecreated {
		return nil
	}
	at, err := resume.Resolve(ctx, s.admin(), c.firstOffset(), c.start, c.end)
	if err != nil {
		return err
	}
	p.changes = append(p.changes, ledger.Change{Open: &c.key, To: &at, Outputs: outputs})
	if len(c.records) > 0 {
		p.report(ledger.PartitionState{Topic: c.key.Topic, Partition: c.key.Partition}, "%s", c.describeStart())
	}
	return nil
}

func (c *copies) describeStart() string {
	format := "starts at offset %d: %d mirrored records have their outputs, and %d are judged"
	if c.key.Intake {
		format = "starts at offset %d: %d mirrored files have all their parts, and %d are split"
	}
	text := fmt.Sprintf(format, c.firstOffset(), c.match.skipped, len(c.records)-c.match.skipped)
	if c.match.again > 0 {
		text += fmt.Sprintf(", %d of them only because they follow one in doubt", c.match.again)
	}
	return text
}

// outputEnds returns the outputs of a new raw position, as a session would store them.
func (f *findings) outputEnds(partition int32) ledger.Outputs {
	m, rawCount := f.mirror, f.mirror.partitions()
	outs := ledger.Outputs{m.route.Raw: {ledger.OutputCount: int64(rawCount)}}
	for _, topic := range m.layout.Outputs(m.route) {
		id, _ := m.layout.ID(topic)
		outs.Bind(topic, id)
		count := m.layout.Count(topic)
		outs[topic][ledger.OutputCount] = int64(count)
		for n, end := range f.logs.ends[topic] {
			if n == partition || count != rawCount {
				outs[topic][n] = end.Offset
			}
		}
	}
	if old := f.outcomes[partition]; old != nil {
		topics.CarryKept(old.state.Outputs, outs, m.route.Raw, m.route.Clean)
	}
	return outs
}

// rawEnds returns the outputs of a new intake position. The stage ignores the parts before them.
func (m *mirror) rawEnds() ledger.Outputs {
	outs := ledger.Outputs{}
	for n, c := range m.raw {
		outs.Bind(c.key.Topic, c.key.Partition.Topic)
		outs[c.key.Topic][n] = c.end.Offset
	}
	return outs
}
