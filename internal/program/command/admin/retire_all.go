package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"dedupledger/ledger"
	"dedupledger/topics"
)

// inventory holds this cluster's topics and the ledger's positions.
type inventory struct {
	existing map[ledger.TopicID]string
	ids      map[string]ledger.TopicID
	states   []ledger.PartitionState
	searched map[ledger.TopicID]*findings // by searchTogether, until a plan takes them
}

func (s *Stores) takeInventory(ctx context.Context) (in *inventory, err error) {
	in = &inventory{ids: map[string]ledger.TopicID{}}
	in.existing, err = s.topicNames(ctx)
	if err != nil {
		return nil, err
	}
	for id, name := range in.existing {
		in.ids[name] = id
	}
	in.states, err = s.Ledger.PartitionStates(ctx)
	if err != nil {
		return nil, fmt.Errorf("reading partition positions: %w", err)
	}
	return in, nil
}

func (in *inventory) hasPosition(id ledger.Partition) bool {
	return slices.ContainsFunc(in.states, func(state ledger.PartitionState) bool { return state.Partition == id })
}

// isGone reports whether an unretired position belongs to a topic that this cluster lacks.
func (in *inventory) isGone(state *ledger.PartitionState) bool {
	return !state.Retired && in.existing[state.Partition.Topic] == ""
}

// hasReplaced reports whether another topic has the name of one of a position's outputs.
func (in *inventory) hasReplaced(state *ledger.PartitionState, output string) bool {
	id, exists := in.ids[output]
	return exists && state.Outputs.Replaced(output, id)
}

// hasLost reports whether one of a position's outputs is replaced or missing.
func (in *inventory) hasLost(state *ledger.PartitionState, output string) bool {
	return state.Outputs.Replaced(output, in.ids[output])
}

// anticipate lets the next plan see the changes of an earlier one.
func (in *inventory) anticipate(changes []ledger.Change) {
	for _, c := range changes {
		if c.Open != nil {
			in.states = append(in.states, ledger.PartitionState{Topic: c.Open.Topic, Partition: c.Open.Partition})
			continue
		}
		i := slices.IndexFunc(in.states, func(state ledger.PartitionState) bool { return state.Partition == c.Partition })
		in.states[i].Retired = c.Retire
	}
}

// RetireAll retires the group's replaced raw and intake topics in one transaction, as after a
// failover. It ignores r.Topic and r.ID.
func (s *Stores) RetireAll(ctx context.Context, o Order, r Retirement) (*Report, error) {
	r.failover = true
	return s.retireBy(ctx, o, r, func(ctx context.Context, in *inventory) (*plan, error) {
		return s.planAll(ctx, in, r)
	})
}

func (s *Stores) planAll(ctx context.Context, in *inventory, r Retirement) (*plan, error) {
	all := &plan{}
	replaced, err := s.replacedTopics(ctx, all, in)
	if err != nil {
		return nil, err
	}

	if err := s.searchTogether(ctx, in, replaced); err != nil {
		return nil, err
	}

	var refusals []error
	details := map[string]any{}
	for _, old := range replaced {
		r.Topic = old.Topic
		r.ID = old.Partition.Topic
		p, err := s.planRetirement(ctx, in, r)
		if err != nil {
			refusals = append(refusals, err)
			continue
		}

		in.anticipate(p.changes)
		details[p.place] = p.detail
		all.changes = append(all.changes, p.changes...)
		if len(p.changes) > 0 {
			all.acts = append(all.acts, p.acts...)
		}
	}

	all.place = "all replaced topics"
	all.detail = map[string]any{"topics": details}
	return all, errors.Join(refusals...)
}

// replacedTopics returns a position of each topic to retire. Raw topics come first, because they
// show which intake partitions are complete. It reports the other missing topics, which may be
// in use on a second cluster.
func (s *Stores) replacedTopics(ctx context.Context, p *plan, in *inventory) ([]ledger.PartitionState, error) {
	gone := slices.DeleteFunc(slices.Clone(in.states), func(state ledger.PartitionState) bool { return !in.isGone(&state) })
	gone = slices.CompactFunc(gone, func(a, b ledger.PartitionState) bool { return a.Partition.Topic == b.Partition.Topic })

	var raw, intake []ledger.PartitionState
	for _, old := range gone {
		layout, err := topics.FetchLayout(ctx, s.admin(), old.Topic)
		if err != nil {
			return nil, err
		}
		leave := func(why string) {
			text := fmt.Sprintf("left alone, because %s; if it is lost, run: dedup topics retire %s@%s --reason ...", why, old.Topic, old.Partition.Topic)
			p.acts = append(p.acts, Act{Partition: old.Topic, Text: text})
		}

		configured := s.Router.IsRaw(old.Topic) || s.Router.RawOf(old.Topic) != ""
		switch {
		case old.Group != s.Group && old.Group != s.of(old.Topic).Group:
			leave(fmt.Sprintf("it belongs to group %q", old.Group))
		case configured && layout.Hidden(old.Topic):
			return nil, fmt.Errorf("%s: cannot tell whether it was replaced: grant Read on it", old.Topic)
		case configured && old.Intake && layout.Count(old.Topic) > 0:
			intake = append(intake, old)
		case !old.Intake && s.successorOf(&old, in.existing) != "":
			raw = append(raw, old)
		default:
			leave("no topic of this cluster replaces it")
		}
	}

	// If a topic has had several IDs, the last one's retirement decides where the mirror starts.
	slices.SortStableFunc(raw, func(a, b ledger.PartitionState) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), a.UpdatedAt.Compare(b.UpdatedAt))
	})
	return append(raw, intake...), nil
}
