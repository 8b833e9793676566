package actions

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/client"
	"dedupledger/internal/core/acl"
	"dedupledger/internal/core/review"
	"dedupledger/internal/core/state"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// ReplayRequest asks for a new replay, or for resuming the one with this ID.
type ReplayRequest struct {
	Operator
	ID          string // default: see defaultID
	Selection   client.ReplaySelection
	Fingerprint string
	Rate        int  // records per second, or 0
	Background  bool // a filter's worker runs it
	Resumes     bool // Resume has filled in the selection
}

// StartReplay fixes the range of a new replay, or marks an unfinished one as running. A dry
// run stores nothing.
func (s *Service) StartReplay(ctx context.Context, q *ReplayRequest) (*state.ReplayStatus, error) {
	r, err := s.startReplay(ctx, q)
	if q.DryRun || err == nil && r.Finished {
		return r, err
	}
	event := &ledger.Action{Actor: q.Actor, Kind: state.KindReplay, Reason: q.Reason}
	if err != nil { // the selection puts the event into its tenant's log
		event.Detail = map[string]any{"outcome": client.ReplayFailed, "error": err.Error(), "selection": q.Selection}
	} else {
		event.Target = r.Selection.Topic
		event.Detail = map[string]any{"outcome": "started", "id": r.ID, "selection": r.Selected()}
		s.wake()
	}

	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopGrace) // the request may have failed by its time limit
	defer cancel()
	_, auditErr := s.cfg.Store.Record(ctx, ledger.Key{}, event)
	return r, cmp.Or(err, auditErr)
}

func (s *Service) startReplay(ctx context.Context, q *ReplayRequest) (*state.ReplayStatus, error) {
	id := cmp.Or(q.ID, q.Fingerprint)
	if !replayID.MatchString(id) {
		return nil, invalid("replay ID %.100q: use 1 to 64 characters from A-Z a-z 0-9 . _ -, starting with a letter or digit", id)
	}
	tenant, flow, err := review.SplitFlow(q.Selection.Tenant, q.Selection.Flow)
	if err != nil {
		return nil, invalid("the flow %v", err)
	}
	q.Selection.Tenant = tenant
	q.Selection.Flow = flow

	sel, err := parseSelection(&q.Selection, s.cfg.Router)
	if err != nil {
		return nil, err
	}
	if q.ID == "" {
		if id, err = s.defaultID(ctx, q, sel); err != nil {
			return nil, err
		}
	}
	// A receipt that PostgreSQL has lost replaces this plan when the sender takes over.
	snap, err := s.cfg.Store.Snapshot(ctx, state.Query{Replay: id})
	if err != nil {
		return nil, err
	}
	r := &state.ReplayStatus{
		ID: id, Fingerprint: q.Fingerprint, Actor: q.Actor, Reason: q.Reason, StartedAt: time.Now().UTC(),
	}
	r.Selection = q.Selection
	if len(snap.Replays) > 0 {
		if r, err = sameReplay(snap, &r.Replay); err == nil {
			err = s.sameTopic(ctx, &r.Replay)
		}
	} else {
		err = s.planReplay(ctx, &r.Replay, sel)
		if err == nil {
			r.Overlap, err = s.checkOverlap(ctx, &r.Replay, sel, q.ID != "")
		}
	}
	if err != nil || q.DryRun || r.Finished {
		return r, err
	}
	if err := s.cfg.Store.StartReplay(ctx, &r.Replay, q.Rate, q.Background); err != nil {
		return nil, err
	}
	if snap, err = s.cfg.Store.Snapshot(ctx, state.Query{Replay: id}); err != nil {
		return nil, err
	}
	stored, err := sameReplay(snap, &r.Replay) // another operator may have been first
	if err == nil {
		stored.Overlap = r.Overlap
	}
	return stored, err
}

// sameReplay returns the stored replay, which must have the selection of want.
func sameReplay(snap *state.Snapshot, want *state.Replay) (*state.ReplayStatus, error) {
	if len(snap.Replays) == 0 {
		return nil, refuse(client.CodeNotFound, "PostgreSQL has lost replay %s; start it again", want.ID)
	}
	r := &snap.Replays[0]
	if r.Fingerprint != want.Fingerprint && Fingerprint(r.Selected()) != want.Fingerprint {
		return nil, refuse(client.CodeActionConflict, "replay %s was started with other arguments: %s; repeat those or choose another ID", r.ID, inWords(r.Selected()))
	}
	return r, nil
}

// sameTopic refuses to take a replay of an earlier topic for one of today's.
func (s *Service) sameTopic(ctx context.Context, r *state.Replay) error {
	l, err := topics.FetchLayout(ctx, s.adm, r.Selection.Topic)
	if err != nil {
		return err
	}
	if id, exists := l.ID(r.Selection.Topic); exists && uuid.UUID(id) != r.TopicID {
		return recreated(r)
	}
	return nil
}

func recreated(r *state.Replay) error {
	return refuse(client.CodePayloadExpired, "topic %s was recreated after replay %s started; choose another ID to replay the new topic", r.Selection.Topic, r.ID)
}

// planReplay sets the ranges.
func (s *Service) planReplay(ctx context.Context, r *state.Replay, sel *selection) error {
	topic := r.Selection.Topic
	l, err := s.layout(ctx, topic, acl.Read)
	if err != nil {
		return err
	}
	id, _ := l.ID(topic)
	r.TopicID = uuid.UUID(id)
	r.ByDelivery = sel.byDelivery
	logs, err := s.committed(ctx, topic, time.Time{})
	if err != nil {
		return err
	}
	for _, want := range sel.offsets {
		if int(want.Partition) >= len(logs) {
			return invalid("topic %s has no partition %d", topic, want.Partition)
		}
		want.To = max(want.From, min(want.To, logs[want.Partition].To))
		r.Ranges = append(r.Ranges, want)
	}
	if len(sel.offsets) == 0 {
		r.Ranges, err = s.rangesOf(ctx, topic, sel)
		if err != nil {
			return err
		}
		if err := s.noteDeletedSince(ctx, r, sel, logs); err != nil {
			return err
		}
	}
	skipDeleted(r, logs)
	r.Ranges = slices.DeleteFunc(r.Ranges, func(x state.Range) bool { return !unread(x) })
	if err := s.requireUnpurged(ctx, r, sel); err != nil {
		return err
	}
	if err := s.requireRecords(ctx, r, sel); err != nil {
		return err
	}
	for _, want := range sel.offsets {
		if end := logs[want.Partition].To; want.To > end {
			r.Notes = append(r.Notes, fmt.Sprintf("%s/%d has no records from offset %d on", topic, want.Partition, end))
		}
	}
	return s.planTarget(ctx, r, sel)
}

// requireRecords refuses an empty range before it uses up the ID.
func (s *Service) requireRecords(ctx context.Context, r *state.Replay, sel *selection) error {
	release, err := s.scanTurn(ctx)
	if err != nil {
		return err
	}
	defer release()
	err = s.scan(ctx, slices.Clone(r.Ranges), scanBatch, func(recs []*kgo.Record) error {
		if slices.ContainsFunc(recs, func(rec *kgo.Record) bool { return sel.covers(rec) }) {
			return errStop
		}
		return nil
	})
	switch {
	case errors.Is(err, errStop):
		return nil
	case err != nil:
		return err
	case len(r.Notes) > 0:
		return refuse(client.CodePayloadExpired, "the range is empty: %s", r.Notes[0])
	}

	if err := s.countLeftOut(ctx, r, sel); err != nil {
		return err
	}
	if r.Counts.LeftOut > 0 {
		return refuse(client.CodeActionConflict, "the range is empty, but %s", leftOutText(r.Counts.LeftOut))
	}
	return invalid("the range is empty: %s has no committed record in it", r.Selection.Topic)
}

// Replays lists the running replays and the newest.
func (s *Service) Replays(ctx context.Context) ([]client.Replay, error) {
	snap, err := s.cfg.Store.Snapshot(ctx, state.Query{Replays: true})
	if err != nil {
		return nil, err
	}
	all := make([]client.Replay, len(snap.Replays))
	for i := range all {
		all[i] = *viewAmong(&snap.Replays[i], snap.Replays)
	}
	return all, nil
}

// Replay returns the state of one replay.
func (s *Service) Replay(ctx context.Context, id string) (*client.Replay, error) {
	r, err := s.storedReplay(ctx, id)
	if err != nil {
		return nil, err
	}
	if !awaitsFilter(r) {
		return View(r), nil
	}

	running, err := s.cfg.Store.Snapshot(ctx, state.Query{Replays: true})
	if err != nil {
		return nil, err
	}
	return viewAmong(r, running.Replays), nil
}

// CancelReplay stops a replay after its current transaction.
func (s *Service) CancelReplay(ctx context.Context, id string, o Operator) (*client.Replay, error) {
	if r, err := s.Replay(ctx, id); err != nil || o.DryRun {
		return r, err
	}
	if err := s.cfg.Store.StopReplay(ctx, id, client.ReplayCancelled, "", o.Actor, o.Reason); err != nil {
		return nil, err
	}
	return s.Replay(ctx, id)
}

// AwaitsFilter is the note of a replay that no process is running.
const AwaitsFilter = "Waiting for a filter (`dedup run`) to take up this replay."

func awaitsFilter(r *state.ReplayStatus) bool {
	return r.State == client.ReplayRunning && r.Background && !r.Leased
}

// viewAmong adds to View what a replay waits for.
func viewAmong(r *state.ReplayStatus, all []state.ReplayStatus) *client.Replay {
	v := View(r)
	if !awaitsFilter(r) {
		return v
	}

	note := AwaitsFilter
	for i := range all {
		if other := &all[i]; other.State == client.ReplayRunning && other.Background && other.Leased && other.ID != r.ID {
			note = fmt.Sprintf("Waiting for replay %s to end, because a filter runs one replay at a time.", other.ID)
		}
	}
	v.Notes = slices.Concat(v.Notes, []string{note})
	return v
}

// View converts a stored replay to its API form. It does not say what the replay waits for, because no
// filter can have taken it up in the moment of its start.
func View(r *state.ReplayStatus) *client.Replay {
	v := &client.Replay{
		ID: r.ID, ReplaySelection: *r.Selected(), State: r.State, Actor: r.Actor, Reason: r.Reason,
		StartedAt: client.Time(r.StartedAt), Counts: r.Counts, Notes: r.Notes, Error: r.Error, Overlap: r.Overlap,
	}
	if r.State == client.ReplayRunning && !r.Leased && !r.Background {
		v.State = client.ReplayInterrupted
	}
	for _, x := range r.Ranges {
		v.Done += x.Next - x.From
		v.Total += x.To - x.From
	}
	return v
}
