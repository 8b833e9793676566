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

// Retirement names a topic to retire, and holds the operator's choices.
type Retirement struct {
	Topic     string
	ID        ledger.TopicID
	Assume    Assumption
	Recover   bool // first restore what the ledger lacks from the outputs
	AcceptGap bool // recover although retention may have deleted some of those
}

// Retire closes the positions of a topic that is deleted or no longer filtered. Messages
// registered from it without an output become orphans, whose next copy is NEW. If the topic
// was mirrored, the copies get positions at their first record in doubt.
func (s *Stores) Retire(ctx context.Context, o Order, r Retirement) (*Report, error) {
	report, err := s.apply(ctx, "retire", o, func(ctx context.Context) (*plan, error) { return s.planRetirement(ctx, r) })
	if behind, isBehind := errors.AsType[*behindError](err); isBehind && r.Recover {
		return s.recoverAndRetire(ctx, o, r, behind)
	}
	return report, err
}

func (s *Stores) planRetirement(ctx context.Context, r Retirement) (*plan, error) {
	names, err := s.topicNames(ctx)
	if err != nil {
		return nil, err
	}
	name, exists := names[r.ID]
	if exists && (s.Router.IsRaw(name) || s.Router.RawOf(name) != "") {
		return nil, fmt.Errorf("topic id %s belongs to %s, which still exists: first delete it, or take it out of the configuration", r.ID, name)
	}
	all, err := s.Ledger.PartitionStates(ctx)
	if err != nil {
		return nil, fmt.Errorf("reading partition positions: %w", err)
	}
	own := slices.DeleteFunc(slices.Clone(all), func(state ledger.PartitionState) bool { return state.Partition.Topic != r.ID })
	switch {
	case len(own) == 0:
		return nil, fmt.Errorf("no position of topic id %s: the known IDs are in dedup_position.topic_id", r.ID)
	case own[0].Topic != r.Topic:
		return nil, fmt.Errorf("topic id %s was %s, not %s", r.ID, own[0].Topic, r.Topic)
	}
	p := &plan{place: r.Topic + "@" + r.ID.String()}
	rows := len(own)
	if own = slices.DeleteFunc(own, func(state ledger.PartitionState) bool { return state.Retired }); len(own) == 0 {
		p.acts = []Act{{Partition: r.Topic, Text: fmt.Sprintf("all %d partitions of topic id %s are retired", rows, r.ID)}}
		return p, nil
	}
	if exists {
		if err := s.requireUnconsumed(ctx, own); err != nil {
			return nil, err
		}
	}
	if own[0].Intake {
		return p, s.retireIntake(ctx, p, own, exists, r.Assume)
	}
	found, err := s.search(ctx, own, all, names)
	if err != nil {
		return nil, err
	}
	return p, s.retireAll(ctx, p, found, r.Assume)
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

func (s *Stores) retireAll(ctx context.Context, p *plan, found *findings, assume Assumption) error {
	if err := found.requireCurrentLedger(); err != nil {
		return err
	}
	var orphans []Orphan
	for _, c := range found.inOrder() {
		if c.hasNoRow {
			continue
		}
		if err := s.checkMirrorLag(ctx, c, found.mirror); err != nil {
			return err
		}
		if err := s.retire(ctx, p, c, found.logs, assume); err != nil {
			return err
		}
		orphans = append(orphans, p.acts[len(p.acts)-1].Orphans...)
	}
	p.detail = orphansDetail(orphans)
	for _, f := range found.feeders {
		if err := s.reportFiles(ctx, p, f); err != nil {
			return err
		}
	}
	return s.planStarts(ctx, p, found)
}

func (s *Stores) retire(ctx context.Context, p *plan, c *outcome, logs outputLogs, assume Assumption) (err error) {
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

// checkMirrorLag looks for committed messages that are not in clean. Their mirrored raw copies
// would be dropped as duplicates.
func (s *Stores) checkMirrorLag(ctx context.Context, c *outcome, m *mirror) error {
	from, err := s.firstUnproven(ctx, c, m)
	if err != nil || !from.Less(c.state.W) {
		return err
	}
	rows, err := s.Ledger.Orphans(ctx, c.state.Partition, ledger.Range{From: from, To: c.state.W})
	if err != nil {
		return fmt.Errorf("%s: %w", partitionName(c.state), err)
	}
	if missing := c.withoutOutput(rows); len(missing) > 0 {
		c.rows, c.lagging, c.lagsFrom = append(missing, c.rows...), true, from
	}
	return nil
}

// firstUnproven returns the position from which on clean may lack committed messages.
func (s *Stores) firstUnproven(ctx context.Context, c *outcome, m *mirror) (ledger.Position, error) {
	from := c.state.W
	lower := func(to ledger.Position) {
		if to.Less(from) {
			from = to
		}
	}
	if c.reachesBack() {
		lower(c.cleanEnd)
	}
	copies := m.rawCopies(c.state.Partition.Partition)
	if copies == nil {
		return from, nil
	}
	if delivered := copies.match.afterDelivery; delivered != nil {
		lower(*delivered)
		return from, nil
	}

	// No delivery shows where the copies begin. Only the ledger can tell them from new records.
	arrivals, err := s.firstInDoubt(ctx, copies)
	if err != nil || len(arrivals) == 0 {
		return from, err
	}
	at, found, err := s.Ledger.FirstDelivery(ctx, c.state.Partition, arrivals)
	if found {
		lower(at)
	}
	return from, err
}
