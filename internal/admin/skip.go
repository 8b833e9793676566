package admin

import (
	"context"
	"fmt"

	"dedupledger/ledger"
)

// Skip advances a partition to an offset and records the skipped range as a gap. It leaves
// the group's offset unchanged, because the later ledger position takes precedence.
func (s *Stores) Skip(ctx context.Context, o Order, topic string, partition int32, to int64) (*Report, error) {
	return s.carryOut(ctx, "skip", o, func(ctx context.Context) (*plan, error) {
		id, err := s.topicID(ctx, topic)
		if err != nil {
			return nil, err
		}
		of, err := s.standing(ctx, ledger.Partition{Topic: id, Partition: partition}, topic)
		if err != nil {
			return nil, err
		}
		return s.skip(ctx, of, to)
	})
}

// standing returns the stored state of one partition.
func (s *Stores) standing(ctx context.Context, of ledger.Partition, topic string) (ledger.Standing, error) {
	all, err := s.Ledger.Standings(ctx)
	if err != nil {
		return ledger.Standing{}, fmt.Errorf("reading partition positions: %w", err)
	}
	for _, row := range all {
		if row.Partition == of {
			row.Topic = topic
			return row, nil
		}
	}
	return ledger.Standing{}, fmt.Errorf("%s/%d has no position yet: start the filter first", topic, of.Partition)
}

func (s *Stores) skip(ctx context.Context, of ledger.Standing, to int64) (*plan, error) {
	p := &plan{place: placeOf(of)}
	if of.Group != s.Group {
		return nil, refuse(of, "it is filtered by group %q, not %q (kafka.group): use that group's configuration, or take it over with: dedup topics adopt %s --reason ...", of.Group, s.Group, of.Topic)
	}
	start, end, err := s.bounds(ctx, of)
	if err != nil {
		return nil, err
	}
	if to > end.Offset {
		return nil, refuse(of, "--to %d is past the log end offset %d", to, end.Offset)
	}
	at, err := s.resolve(ctx, of, to, start, end)
	if err != nil {
		return nil, err
	}
	if !of.W.Less(at) {
		p.say(of, "already resumes at %d, which is not before %d", of.W.Offset, to)
		return p, nil
	}
	from, err := s.exact(ctx, of)
	if err != nil {
		return nil, err
	}
	if !from.Less(at) {
		p.say(of, "already resumes at %d, which is not before %d", from.Offset, to)
		return p, nil
	}
	gap := ledger.Range{From: from, To: at}
	orphans, err := s.orphans(ctx, of, gap)
	if err != nil {
		return nil, err
	}
	p.say(of, "resumes at %d instead of %d: %d offsets get no output; a gap is recorded", to, from.Offset, gap.Offsets())
	p.acts[0].Orphans = orphans
	p.detail = orphansDetail(orphans)
	p.detail["from"], p.detail["to"] = gap.From.String(), gap.To.String()
	p.changes = []ledger.Change{{
		Partition: of.Partition, Claim: of.Claim, Held: of.Held != "", To: &at,
		Gap: &ledger.Gap{Partition: of.Partition, Range: gap, Kind: ledger.GapSkip},
	}}
	return p, nil
}

// exact returns the boundary between committed and uncommitted records. The group must be
// empty or the partition blocked. This is checked after reading the row, so a session that
// starts in between changes the fencing token.
func (s *Stores) exact(ctx context.Context, of ledger.Standing) (ledger.Position, error) {
	if err := s.free(ctx, of, of.Group); err != nil {
		return ledger.Position{}, err
	}
	g, err := s.offset(ctx, of.Group, of)
	switch {
	case err != nil:
		return ledger.Position{}, err
	case g.behind(of):
		return ledger.Position{}, refuse(of, "PostgreSQL lost records that group %q committed up to offset %d: start the filter to recover them from the outputs, then try again", of.Group, g.at.Offset)
	case g.ours:
		return of.W.Max(g.at), nil
	}
	told, err := s.read(ctx, of)
	switch {
	case err != nil:
		return ledger.Position{}, err
	case told.gone != "":
		return ledger.Position{}, refuse(of, "the group's offset is not the filter's, and retention has deleted outputs (%s): first run: dedup repair %s --assume committed|aborted --reason ...", told.gone, placeOf(of))
	case told.found:
		return ledger.Position{}, refuse(of, "the group's offset is not the filter's, and outputs past the stored position are committed, up to record %d: start the filter to recover them, then try again", told.highest)
	}
	return of.W, nil
}

// free fails if a filter may be processing the partition.
func (s *Stores) free(ctx context.Context, of ledger.Standing, group string) error {
	if of.Held != "" {
		return nil
	}
	n, err := s.members(ctx, group)
	if err != nil {
		return err
	}
	if n > 0 {
		return refuse(of, "group %q has %d members and the partition is not blocked: stop every filter of the group (a killed one stays a member until kafka.session_timeout), then try again", group, n)
	}
	return nil
}
