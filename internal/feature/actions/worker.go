package actions

import (
	"context"
	"errors"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"dedupledger/client"
	"dedupledger/internal/core/state"
	"dedupledger/internal/feature/audit/records"
)

const (
	workerName   = "operator" // of the lease and the transactional ID
	pollInterval = time.Second
	// restoreInterval is how often an idle worker looks for receipts that PostgreSQL lost.
	restoreInterval = 15 * time.Second
	resendBytes     = 16 << 20 // of payloads per transaction
)

func (s *Service) wake() {
	select {
	case s.queued <- struct{}{}:
	default:
	}
}

// Work sends queued records and runs the replays started through the API, until ctx ends.
// Every filter process runs it. Its failures never affect the filter.
//
// repeatDecisions is called before a replay runs, because a restore may have undone its cancellation.
func (s *Service) Work(ctx context.Context, repeatDecisions func(context.Context) error) {
	var replays errgroup.Group
	replays.SetLimit(1)
	defer func() { _ = replays.Wait() }() // a replay stores its own error
	var restored time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.queued:
		case <-time.After(pollInterval):
		}
		snap, err := s.cfg.Store.Snapshot(ctx, state.Query{Pending: true})
		if err != nil {
			continue // the filter reports PostgreSQL outages
		}
		if n := slices.IndexFunc(snap.Replays, func(r state.ReplayStatus) bool { return !r.Leased }); n >= 0 && repeatDecisions(ctx) == nil {
			replays.TryGo(func() error { return s.RunReplay(ctx, &snap.Replays[n], func(*client.Replay) {}) })
		}
		if len(snap.Resends) > 0 {
			err := s.withLease(ctx, workerName, func(ctx context.Context) error { return s.sendQueued(ctx, snap.Resends) })
			if err != nil && !errors.Is(err, errBusy) && ctx.Err() == nil {
				s.cfg.Log.Warn("sending released or redriven records failed; retrying", "error", err)
			}
		} else if time.Since(restored) > restoreInterval {
			restored = time.Now()
			if err := s.catchUp(ctx); err != nil {
				s.cfg.Log.Debug("reading the operator topic failed", "error", err)
			}
		}
	}
}

func (s *Service) catchUp(ctx context.Context) error {
	if _, err := s.current(ctx, state.Query{}); err != nil {
		return err
	}
	return s.cfg.Store.CloseReviews(ctx)
}

// sendQueued sends records in one transaction, or one by one if a topic rejects it.
func (s *Service) sendQueued(ctx context.Context, queued []state.ResendStatus) error {
	var q state.Query
	for i := range queued {
		related(&q, &queued[i].Resend)
	}
	p, snap, err := s.forPage().takeOver(ctx, workerName, s.maxBatch(), q)
	if err != nil {
		return s.fail(ctx, err, queued...)
	}
	err = p.resend(records.KeepBatches(ctx), snap.Resends, q.Resends)
	p.cl.Close()
	switch {
	case err == nil:
		return s.catchUp(ctx)
	case len(queued) == 1 || !isRefused(err):
		return s.fail(ctx, err, queued...)
	}
	for i := range queued {
		if err := s.sendQueued(ctx, queued[i:i+1]); err != nil {
			return err
		}
	}
	return nil
}

// fail takes records off the queue if cause is permanent. Otherwise it returns cause.
func (s *Service) fail(ctx context.Context, cause error, queued ...state.ResendStatus) error {
	refused, is := errors.AsType[*RefusedError](cause)
	switch {
	case is:
	case errors.As(cause, new(*records.AbsentError)):
		refused = &RefusedError{client.CodePayloadExpired, cause.Error()}
	case errors.As(cause, new(*records.DeniedError)):
		refused = &RefusedError{client.CodeActionUnavailable, cause.Error()}
	case errors.Is(cause, records.ErrUnavailable) && ctx.Err() == nil: // an unreadable record must not block the queue
		refused = &RefusedError{client.CodeRecordsUnavailable, cause.Error()}
	default:
		return cause
	}
	for i := range queued {
		if err := s.cfg.Store.FailResend(ctx, queued[i].ID, refused.Code, refused.Detail); err != nil {
			return err
		}
	}
	return nil
}
