package admin

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/kafkarange"
	"dedupledger/internal/core/kafkarange/resume"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// maxArrivals is how many offsets of a mirrored partition are looked up in the ledger.
const maxArrivals = 10_000

// leaveChosenStarts finds the partitions whose group offset says where they start:
//   - A filter has committed it, and a restore has lost the position. A new position would hide that keys are lost.
//   - In a planned move, the old partition is drained, its outputs were not mirrored, and the operator has set the
//     offset to where the old filter stopped.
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
		moved := setByHand && len(c.traces.all) == 0 && old != nil && old.state.Committed == old.state.Decided
		_, filtered := topics.Exact(s.Ledger.ID(), id.Topic, offset.At, offset.LeaderEpoch, offset.Metadata)
		c.started = c.started || moved || filtered
	}
	return nil
}

// firstInDoubt reads the first records that will be judged again.
func (s *Stores) firstInDoubt(ctx context.Context, c *copies) (arrivals []ledger.Arrival, err error) {
	first := c.from(c.start)
	first.To = min(first.To, first.From+maxArrivals)
	err = s.readOutputs(ctx, []kafkarange.Range{first}, func(rec *kgo.Record) {
		arrivals = append(arrivals, ledger.Arrival{PayloadSHA256: sha256.Sum256(rec.Value), RecordTime: topics.RecordTime(rec)})
	})
	return arrivals, err
}

// awaitedBy returns NAME@ID of a further unretired topic that the mirror replaces, or "". Only the last
// retirement may let the mirror start, because each topic's keys and outputs have to be checked first.
func (s *Stores) awaitedBy(m *mirror, retired ledger.TopicID, in *inventory) string {
	if m == nil {
		return ""
	}
	for _, old := range in.states {
		if old.Partition.Topic != retired && old.Group == s.Group && m.layout.Mirrors(&old, m.route.Raw, m.route.Clean) {
			return old.Topic + "@" + old.Partition.Topic.String()
		}
	}
	return ""
}

// planStarts gives the partitions of a mirror their positions. From then on, the filter and the
// split stage ignore the offsets that a mirror has translated.
func (s *Stores) planStarts(ctx context.Context, p *plan, f *findings, r Retirement) error {
	m := f.mirror
	var refusals []error
	for _, c := range m.all() {
		onlyRecreated := !m.moved && c.skipped == 0 && c.delivered == 0
		if c.started || onlyRecreated {
			continue
		}
		if !r.JudgeAgain {
			refusals = append(refusals, c.requireNoneAgain(m.restamped))
		}

		at, err := resume.Resolve(ctx, s.admin(), c.start, c.logStart, c.logEnd)
		if err != nil {
			return err
		}
		outputs := m.rawEnds()
		if !c.key.Intake {
			outputs = f.outputEnds(c.key.Partition.Partition)
		}
		p.changes = append(p.changes, ledger.Change{Open: &c.key, To: &at, Outputs: outputs})
		if c.skipped+c.judged > 0 {
			p.report(c.state(), "%s", c.describeStart())
		}
	}
	return errors.Join(refusals...)
}

func (c *copies) state() ledger.PartitionState {
	return ledger.PartitionState{Topic: c.key.Topic, Partition: c.key.Partition}
}

// requireNoneAgain fails if the start would judge delivered records again. Most would be SEEN,
// but a tombstone passes again, and then deletes what was written after it.
func (c *copies) requireNoneAgain(restamped bool) error {
	const effect = "tombstones and rejected documents among them would pass twice: add --judge-again"
	switch {
	case c.delivered > 0:
		why := "no delivery shows that it was filtered"
		if c.byKey {
			why = "its outputs are partitioned by key, so later ones prove nothing"
		}
		return refuse(c.state(), "a record from offset %d on has no output here, and cannot be passed: %s. "+
			"Starting there would judge %d delivered records again, and %s. "+
			"To give up what has no output, stop all filters, retire with that flag too, and then run: dedup skip %s --to %d --reason ...",
			c.start, cmp.Or(c.barrier, why), c.delivered, effect, partitionName(c.state()), c.afterAgain)
	case restamped && c.judged > 0 && len(c.traces.all) > 0:
		return refuse(c.state(), "a topic has message.timestamp.type=LogAppendTime, so the records cannot be matched with their outputs. "+
			"Up to %d delivered records would be judged again, and %s", c.judged, effect)
	}
	return nil
}

func (c *copies) describeStart() string {
	format := "starts at offset %d: %d mirrored records were filtered, and %d are judged"
	if c.key.Intake {
		format = "starts at offset %d: %d mirrored files were split, and %d are split now"
	}
	text := fmt.Sprintf(format, c.start, c.skipped, c.judged)
	if c.again > 0 {
		text += fmt.Sprintf(", %d of them only because they follow one in doubt", c.again)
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
		outs[c.key.Topic][n] = c.logEnd.Offset
	}
	return outs
}
