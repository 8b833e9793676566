package admin

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"dedupledger/ledger"
	"dedupledger/topics/consumergroup"
)

// Assumption is the outcome that the operator assumes when it cannot be determined.
type Assumption string

// Values of Assumption; "" means none was given.
const (
	AssumeCommitted Assumption = "committed"
	AssumeAborted   Assumption = "aborted"
)

// Retire closes the positions of a topic that is deleted or no longer filtered. Messages
// registered from it without an output become orphans, whose next copy is NEW.
func (s *Stores) Retire(ctx context.Context, o Order, topic string, id ledger.TopicID, assume Assumption) (*Report, error) {
	return s.apply(ctx, "retire", o, func(ctx context.Context) (*plan, error) {
		names, err := s.topicNames(ctx)
		if err != nil {
			return nil, err
		}
		name, exists := names[id]
		if exists && (s.Router.IsRaw(name) || s.Router.RawOf(name) != "") {
			return nil, fmt.Errorf("topic id %s belongs to %s, which still exists: first delete it, or take it out of the configuration", id, name)
		}
		all, err := s.Ledger.PartitionStates(ctx)
		if err != nil {
			return nil, fmt.Errorf("reading partition positions: %w", err)
		}
		all = slices.DeleteFunc(all, func(state ledger.PartitionState) bool { return state.Partition.Topic != id })
		switch {
		case len(all) == 0:
			return nil, fmt.Errorf("no position of topic id %s: the known IDs are in dedup_position.topic_id", id)
		case all[0].Topic != topic:
			return nil, fmt.Errorf("topic id %s was %s, not %s", id, all[0].Topic, topic)
		}
		p := &plan{place: topic + "@" + id.String()}
		rows := len(all)
		if all = slices.DeleteFunc(all, func(state ledger.PartitionState) bool { return state.Retired }); len(all) == 0 {
			p.acts = []Act{{Partition: topic, Text: fmt.Sprintf("all %d partitions of topic id %s are retired", rows, id)}}
			return p, nil
		}
		if exists {
			if err := s.requireUnconsumed(ctx, all); err != nil {
				return nil, err
			}
		}
		if all[0].Intake {
			return p, s.retireIntake(ctx, p, all, exists, assume)
		}
		return p, s.retireAll(ctx, p, all, names, assume)
	})
}

// requireUnconsumed fails while a filter may still commit records of an existing topic. It raises
// the committed offsets to those of the group.
func (s *Stores) requireUnconsumed(ctx context.Context, states []ledger.PartitionState) error {
	topic, group := states[0].Topic, states[0].Group
	g, err := consumergroup.Describe(ctx, s.admin(), group)
	switch {
	case err != nil:
		return err
	case g.Rebalancing():
		return fmt.Errorf("group %s is rebalancing, and may still consume %s: try again", group, topic)
	case g.FilteredTopics()[topic]:
		return fmt.Errorf("a filter of group %s still consumes %s: restart it without that topic; after a stop, wait for kafka.session_timeout", group, topic)
	}
	for i := range states {
		offset, err := s.offset(ctx, group, states[i])
		if err != nil {
			return err
		}
		if offset.ours && !offset.ledgerLostCommits(states[i]) {
			states[i].W = states[i].W.Max(offset.at)
		}
	}
	return nil
}

// retireIntake records the waiting files as a gap. For a deleted topic, one offset stands for them.
func (s *Stores) retireIntake(ctx context.Context, p *plan, states []ledger.PartitionState, exists bool, assume Assumption) error {
	p.detail = map[string]any{"assume": assume}
	for _, state := range states {
		to := state.W
		if exists {
			_, end, err := s.bounds(ctx, state)
			if err != nil {
				return err
			}
			to = ledger.Position{Epoch: max(to.Epoch, end.LeaderEpoch), Offset: end.Offset}
		} else if assume != AssumeCommitted {
			to.Offset++
		}
		change := ledger.Change{Partition: state.Partition, Claim: state.Claim, To: &to, Retire: true}
		if to.Offset > state.W.Offset {
			change.Gap = &ledger.Gap{Partition: state.Partition, Range: ledger.Range{From: state.W, To: to}, Kind: ledger.GapRetired}
			p.report(state, "retired: any files from offset %d on get no output; a gap is recorded", state.W.Offset)
		} else {
			p.report(state, "retired: every file, up to %d, is split", state.W.Offset)
		}
		p.changes = append(p.changes, change)
	}
	return nil
}

func (s *Stores) retireAll(ctx context.Context, p *plan, states []ledger.PartitionState, existing map[ledger.TopicID]string, assume Assumption) (err error) {
	outcomes := map[int32]*outcome{}
	for _, state := range states {
		c := &outcome{state: state, earlier: map[int32]bool{}}
		c.clean, _ = s.Router.Clean(state.Topic) // "" if it is no longer routed
		if state.W.Less(state.D) {
			if c.rows, err = s.Ledger.Orphans(ctx, state.Partition, ledger.Range{From: state.W, To: state.D}); err != nil {
				return fmt.Errorf("%s: %w", partitionName(state), err)
			}
		}
		outcomes[state.Partition.Partition] = c
	}
	logs, err := s.outputLogsOf(ctx, outcomes, existing)
	if err != nil {
		return err
	}
	feeders, err := s.feedersOf(ctx, states, existing)
	if err != nil {
		return err
	}
	if err := s.searchOutputs(ctx, logs, outcomes, feeders); err != nil {
		return err
	}
	var orphans []Orphan
	for _, state := range states {
		if err := s.retire(ctx, p, outcomes[state.Partition.Partition], logs, assume); err != nil {
			return err
		}
		orphans = append(orphans, p.acts[len(p.acts)-1].Orphans...)
	}
	p.detail = orphansDetail(orphans)
	for _, f := range feeders {
		err = errors.Join(err, s.reportFiles(ctx, p, f))
	}
	return err
}

func (s *Stores) retire(ctx context.Context, p *plan, c *outcome, logs outputLogs, assume Assumption) (err error) {
	if err := s.checkMirrorLag(ctx, c); err != nil {
		return err
	}
	state, gaps := c.state, c.gaps()
	switch doubt := c.doubt(logs); {
	case doubt == "", assume == AssumeAborted:
	case assume == AssumeCommitted:
		gaps = nil
	default:
		return refuse(state, "cannot tell whether records %d..%d have outputs: %s: add --assume committed (their copies stay duplicates) or --assume aborted (their next copies are NEW)",
			gaps[0].From.Offset, state.D.Offset-1, doubt)
	}
	change := ledger.Change{Partition: state.Partition, Claim: state.Claim, To: &state.D, Retire: true}
	var rows []ledger.Orphan
	var offsets int64
	for _, gap := range gaps {
		change.Gaps = append(change.Gaps, ledger.Gap{Partition: state.Partition, Range: gap, Kind: ledger.GapRetired})
		rows, offsets = append(rows, c.rowsIn(gap)...), offsets+gap.Offsets()
	}
	p.changes = append(p.changes, change)
	if len(gaps) == 0 {
		p.report(state, "retired: everything decided, up to %d, is committed", state.D.Offset)
		return nil
	}
	p.report(state, "retired: %d offsets from %d on were decided and have no output; a gap is recorded", offsets, gaps[0].From.Offset)
	p.acts[len(p.acts)-1].Orphans, err = s.describeOrphans(ctx, rows)
	return err
}

// checkMirrorLag looks for committed messages after the last one in clean. Their
// mirrored raw copies would be dropped as duplicates.
func (s *Stores) checkMirrorLag(ctx context.Context, c *outcome) error {
	if !c.reachesBack() || !c.cleanEnd.Less(c.state.W) {
		return nil
	}
	rows, err := s.Ledger.Orphans(ctx, c.state.Partition, ledger.Range{From: c.cleanEnd, To: c.state.W})
	if err != nil {
		return fmt.Errorf("%s: %w", partitionName(c.state), err)
	}
	c.rows, c.lagging = append(rows, c.rows...), len(rows) > 0
	return nil
}
