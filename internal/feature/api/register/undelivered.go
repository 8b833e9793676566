package register

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/google/uuid"

	"dedupledger/ledger"
)

const (
	maxUndelivered         = 20_000
	maxUndeliveredPerScope = 5000
	withdrawInterval       = time.Second
)

// withdrawer is the part of [ledger.HotCaller] that Undelivered uses.
type withdrawer interface {
	ledger.Withdrawer
	PendingTombstones() int
}

// Undelivered withdraws the rows of requests that had no attempt ID and whose client got
// no verdict. No retry can claim such a row, so it would get SEEN and lose the message.
// A nil *Undelivered does nothing.
type Undelivered struct {
	store    withdrawer
	ledgerID uuid.UUID
	timeout  time.Duration // of a ledger call
	log      *slog.Logger

	stop               chan struct{}
	workers            sync.WaitGroup // one per scope in scopes
	withdrawn, dropped atomic.Int64

	mu     sync.Mutex
	scopes map[string]map[uuid.UUID]*suspect // by ledger scope and dedup-id
	count  int
	warned time.Time // of the last logged drop
}

// suspect is a request that may have registered a row.
type suspect struct {
	ledger.Withdrawal
	commitsBy time.Time // until then, a missing row may still appear
	forgetAt  time.Time // set once it has no live row
	cached    bool      // Redis may still answer SEEN from its closed row
}

func newUndelivered(store withdrawer, ledgerID uuid.UUID, timeout time.Duration, log *slog.Logger) *Undelivered {
	return &Undelivered{store: store, ledgerID: ledgerID, timeout: timeout, log: log, stop: make(chan struct{}), scopes: map[string]map[uuid.UUID]*suspect{}}
}

// add schedules a withdrawal. The client must never get this request's verdict.
func (u *Undelivered) add(ctx context.Context, r *ledger.Request) {
	if u == nil || r.Named {
		return
	}
	key := r.Keys[0]
	u.addKey(ctx, r, key)
	if key.Key = r.CopyKey(); key.Key != "" { // an answer may have delivered it as a copy
		u.addKey(ctx, r, key)
	}
}

func (u *Undelivered) addKey(ctx context.Context, r *ledger.Request, key ledger.Key) {
	id := (&ledger.Entry{Scope: key.Scope, Key: key.Key, Origin: r.Origin}).ID(u.ledgerID)
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.scopes[key.Scope][id] == nil {
		if u.stopping() || u.count >= maxUndelivered || len(u.scopes[key.Scope]) >= maxUndeliveredPerScope {
			u.drop(ctx, key.Scope)
			return
		}
		u.count++
	}
	if u.scopes[key.Scope] == nil {
		u.scopes[key.Scope] = map[uuid.UUID]*suspect{}
		u.workers.Go(func() { u.work(context.WithoutCancel(ctx), key.Scope) })
	}
	u.scopes[key.Scope][id] = &suspect{
		Key: key, Client: r.Origin.Client, Attempt: r.Origin.Attempt, AllowedIngress: r.AllowedIngress, Shared: r.Shared, Reserved: r.Reserved,
		commitsBy: time.Now().Add(u.timeout + withdrawInterval),
	}
}

// drop counts a request that cannot be queued, and logs once a minute. The caller holds mu.
func (u *Undelivered) drop(ctx context.Context, scope string) {
	total := u.dropped.Add(1)
	if time.Since(u.warned) >= time.Minute {
		u.warned = time.Now()
		u.log.ErrorContext(ctx, "the withdrawal queue is full or closed; retries of failed requests without an attempt may get SEEN",
			"scope", scope, "count", total)
	}
}

// matched returns the undelivered request of which a result is a duplicate, or nil.
func (u *Undelivered) matched(result *ledger.RequestResult) *suspect {
	if u == nil || result == nil || result.Verdict == ledger.New {
		return nil
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	if suspects := u.scopes[result.Entry.Scope]; suspects != nil {
		return suspects[result.Entry.ID(u.ledgerID)]
	}
	return nil
}

// mayRepeat reports whether a document may be held as the repeat of a version that nobody got.
func (u *Undelivered) mayRepeat(r *ledger.Request, result *ledger.RequestResult) bool {
	if u == nil || result == nil || !r.ByDocument || result.Reason != ledger.ReasonRepeated {
		return false
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	return slices.ContainsFunc(slices.Collect(maps.Values(u.scopes[r.Keys[0].Scope])), func(s *suspect) bool { return s.Key == r.Keys[0] })
}

func (u *Undelivered) work(ctx context.Context, scope string) {
	for {
		last := u.stopping()
		open, more := u.pending(scope)
		for i, s := range open {
			if err := u.withdraw(ctx, s); err != nil {
				if last {
					u.log.WarnContext(ctx, "stopping before failed requests without an attempt were withdrawn; their retries may get SEEN",
						"scope", scope, "count", len(open)-i, "error", err)
				}
				break
			}
		}
		if last || !more {
			return
		}
		select {
		case <-u.stop:
		case <-time.After(withdrawInterval):
		}
	}
}

// pending forgets old suspects and returns the unresolved ones. If more is false, the
// scope's worker must end.
func (u *Undelivered) pending(scope string) (open []*suspect, more bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	suspects, now := u.scopes[scope], time.Now()
	stale := u.store.PendingTombstones() > 0
	for _, s := range suspects {
		if s.cached {
			s.cached, s.forgetAt = stale, now.Add(2*u.timeout)
		}
	}
	u.count -= len(suspects)
	maps.DeleteFunc(suspects, func(_ uuid.UUID, s *suspect) bool { return s.resolved() && now.After(s.forgetAt) })
	u.count += len(suspects)
	if len(suspects) == 0 {
		delete(u.scopes, scope)
	}
	return slices.DeleteFunc(slices.Collect(maps.Values(suspects)), (*suspect).resolved), len(suspects) > 0
}

func (s *suspect) resolved() bool { return !s.forgetAt.IsZero() }

// withdraw closes the suspect's row, if it has one.
func (u *Undelivered) withdraw(ctx context.Context, s *suspect) error {
	ctx, cancel := context.WithTimeout(ctx, u.timeout)
	defer cancel()
	final := time.Now().After(s.commitsBy)
	_, err := u.store.Withdraw(ctx, s.Withdrawal)
	stale := errors.Is(err, ledger.ErrStaleCache) // tombstones have their own retries
	closed := err == nil || stale
	absent := errors.Is(err, ledger.ErrNotFound) || errors.Is(err, ledger.ErrNotYours) || errors.Is(err, ledger.ErrRejected)
	if !closed && !absent {
		return err
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	s.cached = s.cached || stale
	if closed && !s.resolved() {
		u.withdrawn.Add(1)
	}
	if closed || final {
		// Calls in flight may have read the row before it was closed.
		s.forgetAt = time.Now().Add(2 * u.timeout)
	}
	return nil
}

func (u *Undelivered) stopping() bool {
	select {
	case <-u.stop:
		return true
	default:
		return false
	}
}

// close tries the remaining withdrawals once more.
func (u *Undelivered) close(ctx context.Context) error {
	u.mu.Lock()
	close(u.stop)
	u.mu.Unlock()
	done := make(chan struct{})
	go func() { u.workers.Wait(); close(done) }()
	select {
	case <-done:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
