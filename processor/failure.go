package processor

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"dedupledger/ledger"
)

// postpone schedules a retry for the waiting partitions without delaying the
// running ones.
func (s *session) postpone(err error) {
	s.noteFailure("resolving start offsets", err)
	s.answered = s.proc.broadcast.next()
	wait := s.nextWait()
	for _, p := range s.waiting() {
		p.again = time.Now().Add(wait)
	}
}

// wake makes postponed partitions due at once if another session has reached
// PostgreSQL.
func (s *session) wake() {
	select {
	case <-s.answered:
	default:
		return
	}
	s.answered = nil
	for _, p := range s.parts {
		if p.phase == pending {
			p.again = time.Time{}
		}
	}
}

// afterFailure notes a failure and waits before the next try.
func (s *session) afterFailure(ctx context.Context, doing string, err error) {
	s.noteFailure(doing, err)
	s.backOff(ctx)
}

func (s *session) noteFailure(doing string, err error) {
	switch {
	case errors.Is(err, ledger.ErrFenced):
		s.log.Info("the fencing token changed; resolving start offsets again", "after", doing, "why", err)
	case errors.Is(err, ledger.ErrUnavailable):
		s.state.ledgerUnavailable(err)
		s.log.Warn("a PostgreSQL request failed; retrying", "doing", doing, "error", err)
	case errors.Is(err, ledger.ErrDenied):
		s.denied = true
		level := slog.LevelDebug
		if s.state.ledgerDenies(err) {
			level = slog.LevelWarn
		}
		s.log.Log(context.Background(), level, "a PostgreSQL privilege is missing; consumption is paused until it is granted", "doing", doing, "error", err)
	case isDenied(err):
		s.log.Log(context.Background(), s.state.levelOf(err), "a Kafka ACL is missing; retrying", "doing", doing, "error", err)
	default:
		s.log.Warn("operation failed; retrying", "doing", doing, "error", err)
	}
}

func (s *session) ledgerAnswered() {
	if after := s.state.ledgerAnswered(); after > 0 {
		s.log.Info("PostgreSQL accepts the filter's requests again", "after", after.Round(time.Millisecond).String())
		s.proc.broadcast.notify()
	}
}

// backOff sleeps until the next retry is due, PostgreSQL recovers or ctx ends.
func (s *session) backOff(ctx context.Context) {
	s.at("wait begins")
	select {
	case <-ctx.Done():
	case <-s.proc.broadcast.next():
	case <-time.After(s.nextWait()):
	}
}

// nextWait returns the delay before the next retry.
func (s *session) nextWait() time.Duration {
	if s.backoff == nil {
		s.backoff = newBackoff(retryMin, retryMax)
	}
	wait, _ := s.backoff.Next()
	return wait
}

// fatalOnly returns err if retrying within this session cannot fix it, and nil
// otherwise.
func fatalOnly(err error) error {
	if errors.Is(err, ledger.ErrSchema) || errors.Is(err, errRecreated) || errors.Is(err, errProducer) || isFatal(err) {
		return err
	}
	return nil
}
