package admin

import (
	"context"
	"fmt"
	"maps"

	"dedupledger/ledger"
	"dedupledger/topics"
)

// heldOutputsGone is the reason code of a partition blocked because retention deleted the
// outputs it must recover from.
const heldOutputsGone = "outputs_gone"

// Terms holds the risks that the operator accepts in a repair.
type Terms struct {
	Assume    Assumption // outcome of records whose outputs are gone
	AcceptGap bool       // continue without unrecoverable records
}

// Repair unblocks partitions whose outputs were deleted. topic "" and partition -1 select
// all. It stores where recovery starts and what is assumed committed. The filter resumes
// within 10 seconds, or at its next start.
func (s *Stores) Repair(ctx context.Context, o Order, topic string, partition int32, t Terms) (*Report, error) {
	return s.carryOut(ctx, "repair", o, func(ctx context.Context) (*plan, error) {
		all, err := s.Ledger.Standings(ctx)
		if err != nil {
			return nil, fmt.Errorf("reading partition positions: %w", err)
		}
		names, err := s.topicNames(ctx)
		if err != nil {
			return nil, err
		}
		p := &plan{place: "*", detail: map[string]any{"assume": string(t.Assume), "acceptGap": t.AcceptGap}}
		if topic != "" {
			p.place = topic
		}
		if partition >= 0 {
			p.place = fmt.Sprintf("%s/%d", topic, partition)
		}
		rows := 0
		for _, of := range all {
			if name, there := names[of.Partition.Topic]; !there || topic != "" && name != topic || partition >= 0 && of.Partition.Partition != partition {
				continue
			}
			rows++
			if of.Held == "" {
				continue
			}
			if of.Held != heldOutputsGone {
				p.say(of, "blocked with reason %q, which repair does not handle: %s", of.Held, of.HeldWhy)
				continue
			}
			if err := s.repair(ctx, p, of, o, t); err != nil {
				return nil, err
			}
		}
		if topic != "" && rows == 0 {
			return nil, fmt.Errorf("%s has no position: the filter has never processed it", p.place)
		}
		if len(p.changes) == 0 && len(p.acts) == 0 {
			p.note = "already done: no partition is blocked by deleted outputs"
		}
		return p, nil
	})
}

func (s *Stores) repair(ctx context.Context, p *plan, of ledger.Standing, o Order, t Terms) error {
	if of.Group != s.Group {
		return refuse(of, "it is filtered by group %q, not %q (kafka.group): use that group's configuration", of.Group, s.Group)
	}
	g, err := s.offset(ctx, of.Group, of)
	if err != nil {
		return err
	}
	start, _, err := s.bounds(ctx, of)
	if err != nil {
		return err
	}
	outs, err := s.leftOver(ctx, of)
	if err != nil {
		return err
	}
	c := ledger.Change{Partition: of.Partition, Claim: of.Claim, Held: true, Outputs: outs}
	need := ""
	switch {
	case g.ours && t.Assume == AssumeAborted:
		return refuse(of, "the group's offset proves that everything up to %d is committed: write --assume committed, or leave it out", g.at.Offset)
	case g.ours:
		if !t.AcceptGap {
			need = fmt.Sprintf("records %d..%d are committed, but cannot all be recovered (%s): use --accept-gap to continue without them; resends of keys missing from the ledger will be NEW",
				of.W.Offset, g.at.Offset-1, of.HeldWhy)
		}
		p.say(of, "recovers from the remaining outputs and resumes at %d", g.at.Offset)
	case t.Assume == AssumeCommitted:
		c.To = &of.D
		p.say(of, "everything decided, up to %d, counts as committed; resumes at %d or after the last remaining output", of.D.Offset, of.D.Offset)
	case t.Assume == AssumeAborted && start.Offset > of.W.Offset && !t.AcceptGap:
		need = fmt.Sprintf("records %d..%d were deleted and cannot be reprocessed: use --accept-gap to resume after them and record a gap", of.W.Offset, start.Offset-1)
	case t.Assume == AssumeAborted:
		p.say(of, "records decided from %d on count as aborted; reprocessing starts after the last remaining output", of.W.Offset)
	default:
		need = fmt.Sprintf("cannot tell whether records %d..%d have outputs (%s): use --assume committed (not reprocessed; lost if they were not committed) or --assume aborted (reprocessed; duplicated if they were committed)",
			of.W.Offset, of.D.Offset-1, of.HeldWhy)
	}
	switch {
	case need == "":
		p.changes = append(p.changes, c)
	case o.DryRun:
		p.say(of, "%s", need)
	default:
		return refuse(of, "%s", need)
	}
	return nil
}

// leftOver returns the output offsets to recover from: the stored ones, or the log start
// if that is later. It sets OutputsTaken so that missing outputs are not recorded as a
// gap.
func (s *Stores) leftOver(ctx context.Context, of ledger.Standing) (ledger.Outputs, error) {
	outs := ledger.Outputs{}
	for topic, ends := range of.Outputs {
		outs[topic] = maps.Clone(ends)
	}
	layout, err := topics.Check(ctx, s.admin(), s.Router, of.Topic)
	if layout == nil {
		return nil, fmt.Errorf("%s: finding its output topics: %w", placeOf(of), err)
	}
	route, err := s.Router.Route(of.Topic)
	if err != nil {
		return nil, fmt.Errorf("%s: finding its output topics: %w", placeOf(of), err)
	}
	for _, topic := range layout.Outputs(route) {
		starts, err := s.admin().ListStartOffsets(ctx, topic)
		if err != nil {
			return nil, fmt.Errorf("listing log starts of %s: %w", topic, err)
		}
		for n, l := range starts[topic] {
			if l.Err != nil {
				return nil, fmt.Errorf("listing the log start of %s/%d: %w", topic, n, l.Err)
			}
			if l.Offset > outs[topic][n] {
				if outs[topic] == nil {
					outs[topic] = map[int32]int64{}
				}
				outs[topic][n] = l.Offset
			}
		}
	}
	if outs[of.Topic] == nil {
		outs[of.Topic] = map[int32]int64{}
	}
	outs[of.Topic][ledger.OutputsTaken] = 1
	return outs, nil
}
