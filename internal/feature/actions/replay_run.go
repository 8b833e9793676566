package actions

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sync/errgroup"
	"golang.org/x/time/rate"

	"dedupledger/client"
	"dedupledger/internal/core/acl"
	"dedupledger/internal/core/state"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// replayPatience is how long a replay retries without progress before it fails.
const replayPatience = 2 * time.Minute

// errNewRate ends a run whose replay was resumed with another rate before the run saw it cancelled.
var errNewRate = errors.New("the replay's rate has changed")

// RunReplay sends what is left of a started replay. It returns nil once the replay is done
// or cancelled. If another process is running it, RunReplay follows that one and takes over
// if it dies.
func (s *Service) RunReplay(ctx context.Context, r *state.ReplayStatus, progress func(*client.Replay)) error {
	moved := time.Now()
	report := func(v *client.Replay) { moved = time.Now(); progress(v) }
	for !r.Finished {
		err := s.withLease(ctx, "replay-"+r.ID, func(ctx context.Context) error { return s.resume(ctx, r, report) })
		switch {
		case err == nil || errors.Is(err, errStop):
			return nil
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case errors.Is(err, errNewRate):
			continue
		case errors.Is(err, errBusy) && r.Background:
			return nil
		case errors.Is(err, errBusy):
			if v, err := s.Replay(ctx, r.ID); err == nil {
				report(v)
			}
		case isRefused(err) || errors.Is(err, ledger.ErrDenied) || time.Since(moved) > replayPatience:
			return errors.Join(err, s.cfg.Store.StopReplay(ctx, r.ID, client.ReplayFailed, err.Error(), r.Actor, r.Reason))
		default:
			s.cfg.Log.Warn("the replay was interrupted; resuming", "id", r.ID, "error", err)
		}
		if err := pause(ctx, pollInterval); err != nil {
			return err
		}
	}
	return nil
}

// step is one transaction of a replay: records, and the progress that includes them.
type step struct {
	recs     []*kgo.Record
	accounts map[string]int64 // of recs
	repeats  []repeat         // among recs
	after    state.Replay
}

// resume continues from the last receipt. It judges one batch while it commits the one before.
func (s *Service) resume(ctx context.Context, started *state.ReplayStatus, progress func(*client.Replay)) error {
	sel, err := parseSelection(started.Selected(), s.cfg.Router)
	if err != nil {
		return err
	}
	if err := s.createTarget(ctx, &started.Replay); err != nil {
		return err
	}
	to, err := s.target(ctx, sel.to)
	if err != nil {
		return err
	}
	p, snap, err := s.takeOver(ctx, "replay-"+started.ID, to.maxBytes, state.Query{Replay: started.ID, From: started.Selection.Topic})
	if err != nil {
		return err
	}
	defer p.cl.Close()
	r, err := sameReplay(snap, &started.Replay)
	if err != nil || r.State != client.ReplayRunning {
		return err
	}
	batch, limit := scanBatch, rate.NewLimiter(rate.Inf, 0)
	if r.Rate > 0 {
		batch = min(batch, r.Rate/4+1)
		limit = rate.NewLimiter(rate.Limit(r.Rate), batch)
	}
	steps := make(chan step)
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error {
		defer close(steps)
		return s.read(ctx, r.Replay, releasesIn(snap), to, func(st step) error {
			select {
			case steps <- st:
				return nil
			case <-ctx.Done():
				return context.Cause(ctx)
			}
		}, batch)
	})
	g.Go(func() error {
		for st := range steps {
			if err := limit.WaitN(ctx, min(len(st.recs), batch)); err != nil {
				return err
			}
			if err := p.commitStep(ctx, &st, r.Rate, progress); err != nil {
				return err
			}
		}
		return nil
	})
	return g.Wait()
}

// commitStep returns errStop if the replay is now done or cancelled.
func (p *sender) commitStep(ctx context.Context, st *step, perSecond int, progress func(*client.Replay)) error {
	receipts, batch := []receipt{{Replay: &st.after}}, &state.Receipts{Replays: []state.Replay{st.after}}
	if len(st.recs) > 0 && p.cfg.Router.Kind(st.recs[0].Topic) == topics.KindClean {
		batch.Replayed = []state.Replayed{{ID: fmt.Sprintf("%s/%d", st.after.ID, st.after.Seq), At: time.Now(), TenantFlows: st.accounts}}
		receipts = append(receipts, receipt{Replayed: &batch.Replayed[0]})
	}
	err := p.commit(ctx, st.recs, func() []receipt {
		for _, r := range st.repeats {
			sent := r.sent()
			receipts = append(receipts, receipt{Resend: sent})
			batch.Resends = append(batch.Resends, *sent)
		}
		return receipts
	})
	if err != nil {
		return err
	}
	// Store the progress even after Ctrl-C, so that the final counts are exact.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopGrace)
	defer cancel()
	if _, err := p.cfg.Store.Apply(ctx, batch); err != nil {
		return err
	}
	if len(st.repeats) > 0 {
		if err := p.cfg.Store.CloseReviews(ctx); err != nil {
			return err
		}
	}
	stored, err := p.storedReplay(ctx, st.after.ID)
	if err != nil {
		return err
	}
	progress(View(stored))
	switch {
	case stored.State == client.ReplayDone || stored.State == client.ReplayCancelled:
		return errStop
	case stored.Rate != perSecond:
		return errNewRate
	}
	return nil
}

// CountReplay is the dry run of a started replay.
func (s *Service) CountReplay(ctx context.Context, r *state.ReplayStatus, progress func(*client.Replay)) (*client.Replay, error) {
	v := View(r)
	if r.Finished {
		return v, nil
	}
	release, err := s.scanTurn(ctx)
	if err != nil {
		return nil, err
	}
	defer release()
	snap, err := s.cfg.Store.Snapshot(ctx, state.Query{From: r.Selection.Topic})
	if err != nil {
		return nil, err
	}
	err = s.read(ctx, r.Replay, releasesIn(snap), nil, func(st step) error {
		v = View(&state.ReplayStatus{Replay: st.after, State: client.ReplayDryRun, Overlap: r.Overlap})
		v.SentBefore = r.Counts.Sent()
		progress(v)
		return nil
	}, scanBatch)
	return v, err
}

// read turns the rest of the range into steps of about batch records. Without a target
// it only counts.
func (s *Service) read(ctx context.Context, r state.Replay, released releases, to *target, emit func(step) error, batch int) error {
	sel, err := parseSelection(r.Selected(), s.cfg.Router)
	if err != nil {
		return err
	}
	sel.byDelivery = r.ByDelivery
	topic := r.Selection.Topic
	if s.cfg.OwnIDTest != nil {
		sel.hasOwnID = s.cfg.OwnIDTest(s.cfg.Router, topic, r.Selection.Key)
	}
	l, err := s.layout(ctx, topic, acl.Read)
	if err != nil {
		return err
	}
	id, _ := l.ID(topic)
	if uuid.UUID(id) != r.TopicID {
		return recreated(&r)
	}
	logs, err := s.committed(ctx, topic, time.Time{})
	if err != nil {
		return err
	}
	skipDeleted(&r, logs)
	if r.Seq == 0 { // the first step stores the count
		if err := s.countLeftOut(ctx, &r, sel); err != nil {
			return err
		}
	}
	erased, err := s.cfg.Store.Erasures(ctx)
	if err != nil {
		return err
	}
	way, err := s.route(ctx, to, topic, l)
	if err != nil {
		return err
	}
	j := &judge{
		Service: s, replay: &r, sel: sel, released: released, erased: erased,
		to: way, emit: emit, batch: batch, emitted: time.Now(), accounts: map[string]int64{},
	}
	if !sel.fromClean {
		j.source = &rawSource{judge: j, topic: id, decoder: s.cfg.Decoder(topic)}
	} else if j.source, err = newCleanSource(ctx, j); err != nil {
		return err
	}
	if err := j.takeAll(ctx); err != nil {
		return err
	}
	r.Finished = true
	return j.flush()
}
