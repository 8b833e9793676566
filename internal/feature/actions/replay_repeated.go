package actions

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"dedupledger/client"
	"dedupledger/internal/core/state"
)

// UnfinishedError is the refusal of a new replay that overlaps the unfinished one with this ID.
type UnfinishedError struct {
	error

	ID string
}

func (e *UnfinishedError) Unwrap() error { return e.error }

// checkOverlap names the newest replay that has sent records which a new one could send again. Unless the
// new one has its own ID, it refuses to overlap an unfinished one: its operator has most likely mistyped
// the command that resumes that.
func (s *Service) checkOverlap(ctx context.Context, r *state.Replay, sel *selection, hasOwnID bool) (overlap string, err error) {
	snap, err := s.cfg.Store.Snapshot(ctx, state.Query{Replays: true})
	if err != nil {
		return "", err
	}
	for i := range snap.Replays {
		switch other := &snap.Replays[i].Replay; {
		case !s.overlaps(other, r, sel):
		case !other.Finished && !hasOwnID:
			refusal := refuse(client.CodeActionConflict, "replay %s is unfinished, and this one would send some of its records again. "+
				"Resume it by its ID, or give this one its own ID", other.ID)
			return "", &UnfinishedError{error: refusal, ID: other.ID}
		case overlap == "" && other.Counts.Sent() > 0:
			overlap = fmt.Sprintf("replay %s (%s, %s) has already sent records of this range to %s; any that this one selects too are sent again",
				other.ID, other.Actor, other.StartedAt.UTC().Format(time.RFC3339), sel.to)
		}
	}
	return overlap, nil
}

func (s *Service) overlaps(other, r *state.Replay, sel *selection) bool {
	if other.TopicID != r.TopicID || !rangesMeet(other.Ranges, r.Ranges) || !filtersMeet(other.Selected(), r.Selected()) {
		return false
	}
	theirs, err := parseSelection(other.Selected(), s.cfg.Router)
	return err == nil && theirs.to == sel.to && timesMeet(theirs, sel)
}

// inWords describes a selection for the command line and the console alike.
func inWords(s *client.ReplaySelection) string {
	var parts []string
	for _, part := range [][2]string{
		{"topic", s.Topic},
		{"from", s.Since},
		{"until", s.Until},
		{"offsets", strings.Join(s.Offsets, ",")},
		{"tenant", s.Tenant},
		{"flow", s.Flow},
		{"key", s.Key},
		{"partner", s.Partner},
		{"type", s.Type},
		{"to the topic", s.ToTopic},
	} {
		if part[1] != "" {
			parts = append(parts, part[0]+" "+part[1])
		}
	}
	if s.NewID {
		parts = append(parts, "with new dedup-ids")
	}
	if s.Again {
		parts = append(parts, `with the option "again"`)
	}
	return strings.Join(parts, ", ")
}

func rangesMeet(some, others []state.Range) bool {
	return slices.ContainsFunc(some, func(a state.Range) bool {
		return slices.ContainsFunc(others, func(b state.Range) bool { return a.Partition == b.Partition && a.From < b.To && b.From < a.To })
	})
}

func timesMeet(a, b *selection) bool {
	return (a.Until.IsZero() || b.Since.Before(a.Until)) && (b.Until.IsZero() || a.Since.Before(b.Until))
}

// filtersMeet is false only if one filter has two different plain values.
func filtersMeet(a, b *client.ReplaySelection) bool {
	meet := func(x, y string) bool { return x == "" || y == "" || x == y || strings.ContainsAny(x+y, "*?[{") }
	return meet(a.Tenant, b.Tenant) && meet(a.Flow, b.Flow) && meet(a.Key, b.Key) && meet(a.Partner, b.Partner) && meet(a.Type, b.Type)
}

// RefuseNewer fails if a selection, typed again, has records to send that lie beyond its finished replay.
func (s *Service) RefuseNewer(ctx context.Context, done *state.ReplayStatus, q *ReplayRequest, progress func(*client.Replay)) error {
	typed := q.Selection
	if q.Resumes || len(typed.Offsets) > 0 {
		return nil
	}
	endMoved := typed.Until != done.Selection.Until // as by --until 10m
	if endMoved {
		typed.Since = done.Selection.Until
	}
	sel, err := parseSelection(&typed, s.cfg.Router)
	if err != nil {
		return err
	}
	rest := &state.ReplayStatus{ID: done.ID, TopicID: done.TopicID, Selection: typed, ByDelivery: sel.byDelivery, StartedAt: time.Now().UTC()}
	rest.Ranges, err = s.rangesOf(ctx, typed.Topic, sel)
	if err != nil {
		return err
	}

	instead := "start at " + typed.Since
	if !endMoved {
		rest.Ranges = beyond(rest.Ranges, done.Ranges)
		instead = "the offsets " + offsetsOf(rest.Ranges) + " in place of the times"
	}
	if !slices.ContainsFunc(rest.Ranges, unread) {
		return nil
	}
	counted, err := s.CountReplay(ctx, rest, progress)
	if err != nil || counted.Counts.Sent() == 0 {
		return err
	}
	return refuse(client.CodeActionConflict, "replay %s is done, but the selection now has newer records: %d. Nothing was sent. To send only those, give another ID and %s",
		done.ID, counted.Counts.Sent(), instead)
}

// beyond returns the parts of ranges that follow those of an earlier replay.
func beyond(ranges, earlier []state.Range) (rest []state.Range) {
	for _, r := range ranges {
		if n := slices.IndexFunc(earlier, func(e state.Range) bool { return e.Partition == r.Partition }); n >= 0 {
			r.From = max(r.From, earlier[n].To)
			r.Next = r.From
		}
		if r.From < r.To {
			rest = append(rest, r)
		}
	}
	return rest
}

func offsetsOf(ranges []state.Range) string {
	all := make([]string, len(ranges))
	for i, r := range ranges {
		all[i] = fmt.Sprintf("%d:%d-%d", r.Partition, r.From, r.To-1)
	}
	return strings.Join(all, ",")
}
