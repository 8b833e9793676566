package admin

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"dedupledger/ledger"
)

// Assumption is the outcome that the operator assumes when it cannot be determined.
type Assumption string

// Values of Assumption; "" means none was given.
const (
	AssumeCommitted Assumption = "committed"
	AssumeAborted   Assumption = "aborted"
)

// Retire closes the positions of a deleted topic. Messages registered from it without an
// output become orphans, whose next copy is NEW.
func (s *Stores) Retire(ctx context.Context, o Order, topic string, id ledger.TopicID, assume Assumption) (*Report, error) {
	return s.apply(ctx, "retire", o, func(ctx context.Context) (*plan, error) {
		names, err := s.topicNames(ctx)
		if err != nil {
			return nil, err
		}
		if name, there := names[id]; there {
			return nil, fmt.Errorf("topic id %s belongs to %s, which still exists: only the ID of a deleted topic can be retired", id, name)
		}
		all, err := s.Ledger.PartitionStates(ctx)
		if err != nil {
			return nil, fmt.Errorf("reading partition positions: %w", err)
		}
		p := &plan{place: topic + "@" + id.String(), detail: map[string]any{}}
		rows, orphans := 0, []Orphan{}
		for _, state := range all {
			if state.Partition.Topic != id {
				continue
			}
			if state.Topic != topic {
				return nil, fmt.Errorf("topic id %s was %s, not %s", id, state.Topic, topic)
			}
			rows++
			if state.Retired {
				continue
			}
			if err := s.retire(ctx, p, state, assume, slices.Contains(slices.Collect(maps.Values(names)), topic)); err != nil {
				return nil, err
			}
			orphans = append(orphans, p.acts[len(p.acts)-1].Orphans...)
		}
		switch {
		case rows == 0:
			return nil, fmt.Errorf("no position of topic id %s: the known IDs are in dedup_position.topic_id", id)
		case len(p.changes) == 0:
			p.acts = []Act{{Partition: topic, Text: fmt.Sprintf("all %d partitions of topic id %s are retired", rows, id)}}
		}
		p.detail = orphansDetail(orphans)
		return p, nil
	})
}

func (s *Stores) retire(ctx context.Context, p *plan, state ledger.PartitionState, assume Assumption, recreated bool) error {
	c := ledger.Change{Partition: state.Partition, Claim: state.Claim, To: &state.D, Retire: true}
	if state.W == state.D {
		p.report(state, "retired: everything decided, up to %d, is committed", state.W.Offset)
		p.changes = append(p.changes, c)
		return nil
	}
	end, err := s.committedEnd(ctx, state, assume, recreated)
	if err != nil {
		return err
	}
	gap := ledger.Range{From: end, To: state.D}
	if !gap.From.Less(gap.To) {
		p.report(state, "retired: everything decided, up to %d, is committed", state.D.Offset)
		p.changes = append(p.changes, c)
		return nil
	}
	c.Gap = &ledger.Gap{Partition: state.Partition, Range: gap, Kind: ledger.GapRetired}
	orphans, err := s.orphans(ctx, state, gap)
	if err != nil {
		return err
	}
	p.report(state, "retired: %d offsets from %d on were decided and have no output; a gap is recorded", gap.Offsets(), gap.From.Offset)
	p.acts[len(p.acts)-1].Orphans = orphans
	p.changes = append(p.changes, c)
	return nil
}

// committedEnd returns the position after the last committed record. The group's offset
// was deleted with the topic, so it relies on the outputs or on assume. Only NEW outputs
// identify their topic ID, so for a recreated topic the gap starts after the last NEW. The
// extra offsets in that gap have no ledger rows.
func (s *Stores) committedEnd(ctx context.Context, state ledger.PartitionState, assume Assumption, recreated bool) (ledger.Position, error) {
	t, err := s.scanOutputs(ctx, state)
	switch {
	case err != nil:
		return ledger.Position{}, err
	case t.gone == "" && t.found && !recreated && state.W.Epoch == state.D.Epoch:
		return t.first.Max(ledger.Position{Epoch: state.D.Epoch, Offset: min(t.highest+1, state.D.Offset)}), nil
	case t.gone == "":
		return t.first, nil
	case assume == AssumeCommitted:
		return state.D, nil
	case assume == AssumeAborted:
		return state.W, nil
	}
	return ledger.Position{}, refuse(state, "cannot tell whether records %d..%d have outputs: %s: add --assume committed (their copies stay duplicates) or --assume aborted (their next copies are NEW)",
		state.W.Offset, state.D.Offset-1, t.gone)
}
