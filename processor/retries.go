package processor

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/sethvargo/go-retry"

	"dedupledger/ledger"
)

// retries backs off after a failure, and times the outages of PostgreSQL.
type retries struct {
	*env
	assigned *assignment

	failures     uint64          // since the last commit
	answered     <-chan struct{} // closed when any session reaches PostgreSQL again; nil if nothing is postponed
	denied       bool            // the last attempt lacked a PostgreSQL privilege
	registeredAt time.Time       // of the last batch
}

const (
	retryMin = 100 * time.Millisecond
	retryMax = 5 * time.Second
)

// postpone schedules a retry for the waiting partitions without delaying the
// running ones.
func (r *retries) postpone(err error) {
	r.noteFailure("resolving start offsets", err)
	r.answered = r.proc.broadcast.next()
	wait := r.nextWait()
	for _, p := range r.assigned.waiting() {
		p.dueIn(wait)
	}
}

// wake ends the session's PostgreSQL outage if it is over, and makes postponed partitions
// due at once if any session's has ended.
func (r *retries) wake() {
	r.endOutage(false)
	select {
	case <-r.answered:
	default:
		return
	}
	r.answered = nil
	for _, p := range r.assigned.parts {
		if p.phase == pending {
			p.dueNow()
		}
	}
}

// afterFailure notes a failure and waits before the next try.
func (r *retries) afterFailure(ctx context.Context, doing string, err error) {
	r.noteFailedWrite(doing, err)
	if errors.Is(err, ledger.ErrFenced) { // an idle session commits nothing, so each activation would double its wait
		r.resetBackoff()
	}
	r.backOff(ctx)
}

// noteFailedWrite notes a failure whose outage the next fencing write must not end.
func (r *retries) noteFailedWrite(doing string, err error) {
	r.noteFailure(doing, err)
	if errors.Is(err, ledger.ErrUnavailable) {
		r.state.set(func() { r.state.writeFailed = time.Now() })
	}
}

func (r *retries) noteFailure(doing string, err error) {
	switch {
	case errors.Is(err, ledger.ErrFenced):
		r.log.Info("the fencing token changed; resolving start offsets again", "after", doing, "why", err)
	case errors.Is(err, ledger.ErrUnavailable):
		r.state.ledgerUnavailable(err)
		r.log.Warn("a PostgreSQL request failed; retrying", "doing", doing, "error", err)
	case errors.Is(err, ledger.ErrDenied):
		r.denied = true
		level := slog.LevelDebug
		if r.state.ledgerDenies(err) {
			level = slog.LevelWarn
		}
		r.log.Log(context.Background(), level, "a PostgreSQL privilege is missing; consumption is paused until it is granted", "doing", doing, "error", err)
	case isDenied(err):
		r.log.Log(context.Background(), r.state.levelOf(err), "a Kafka ACL is missing; retrying", "doing", doing, "error", err)
	default:
		r.log.Warn("operation failed; retrying", "doing", doing, "error", err)
	}
}

func (r *retries) ledgerAnswered() {
	r.state.ledgerAnswered()
	r.endOutage(r.registeredAt.After(r.state.lastFailedWrite()) || len(r.assigned.parts) == 0)
}

// batchRegistered ends an outage: unlike other answers, it proves that writes succeed.
func (r *retries) batchRegistered(at time.Time) {
	r.registeredAt = at
	r.ledgerAnswered()
}

func (r *retries) resetBackoff() { r.failures = 0 }

func (r *retries) endOutage(proven bool) {
	if after, ended := r.state.endOutage(proven); ended {
		r.log.Info("PostgreSQL accepts the filter's requests again", "after", after.Round(time.Millisecond).String())
		r.proc.broadcast.notify()
	}
}

// backOff sleeps until the next retry is due, PostgreSQL recovers or ctx ends.
func (r *retries) backOff(ctx context.Context) {
	r.at("wait begins")
	select {
	case <-ctx.Done():
	case <-r.proc.broadcast.next():
	case <-time.After(r.nextWait()):
	}
}

// nextWait returns the delay before the next retry.
func (r *retries) nextWait() time.Duration {
	wait, _ := newBackoff(retryMin, retryMax)(r.failures)
	r.failures++
	return wait
}

// waitAfterAbort backs off after an abort. The first abort without an error is
// usually a rebalance and is retried at once. Repeated aborts must not become a
// busy loop against Kafka and PostgreSQL.
func (r *retries) waitAfterAbort(ctx context.Context, err error) {
	if err == nil && r.failures == 0 {
		r.failures++
		return
	}
	why := "the transaction was aborted"
	if err != nil {
		why = err.Error()
		r.log.Warn("a transaction did not report a commit; resuming from the group's offsets", "error", err)
	}
	r.state.notCommitting(why)
	r.backOff(ctx)
}

// checkPrivileges fails while a denied PostgreSQL privilege is still missing.
// Starting a partition needs fewer privileges than registering, so readiness would
// flap without this check.
func (r *retries) checkPrivileges(ctx context.Context) error {
	if !r.denied {
		return nil
	}
	if err := r.cfg.Ledger.Privileges.Denied(ctx); err != nil {
		return fmt.Errorf("rechecking PostgreSQL privileges: %w", err)
	}
	r.denied = false
	return nil
}

// fatalOnly returns err if retrying within this session cannot fix it, and nil
// otherwise.
func fatalOnly(err error) error {
	if errors.Is(err, ledger.ErrSchema) || errors.Is(err, errRecreated) || errors.Is(err, errProducer) || isFatal(err) {
		return err
	}
	return nil
}

// newBackoff doubles from first up to limit and never stops. Each delay is 50 to
// 100% of its step (75% ± a third), so that sessions do not retry in lockstep.
func newBackoff(first, limit time.Duration) retry.Backoff {
	return retry.WithJitterPercent(33, retry.WithCappedDuration(limit*3/4, retry.NewExponential(first*3/4)))
}

// broadcast wakes all sessions in backoff as soon as one reaches PostgreSQL.
// Otherwise some partitions would resume seconds after others.
type broadcast struct {
	mu sync.Mutex
	ch chan struct{}
}

// next returns a channel that the next notify closes.
func (b *broadcast) next() <-chan struct{} {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.ch == nil {
		b.ch = make(chan struct{})
	}
	return b.ch
}

func (b *broadcast) notify() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.ch != nil {
		close(b.ch)
		b.ch = nil
	}
}
