package ledger

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"time"

	"github.com/google/uuid"
)

const (
	// sharedLane flushes the scopes that have few rows together, if there are more than fewScopes.
	// It holds the locks of some while it waits for another, so it waits only for sharedLockWait.
	sharedLane     = ""
	sharedLockWait = 100 * time.Millisecond
	fewScopes      = 4
)

// lane flushes one ledger scope, so that a locked scope delays no other. PostgreSQL keeps
// a row per sender ID, so idle lanes are reused for other scopes.
type lane struct {
	process  uuid.UUID
	lockWait time.Duration // 0 except in the shared lane
	turn     chan struct{} // flush lock
	users    int           // guarded by Repeats.mu

	// Guarded by turn.
	number int64
	stuck  []*batch // unconfirmed or bisected batches, oldest first
}

// enterLane returns the scope's lane. The caller holds r.mu and must call flushLane.
func (r *DuplicateBuffer) enterLane(scope string) *lane {
	l := r.lanes[scope]
	if l == nil {
		if last := len(r.spare) - 1; last >= 0 {
			l, r.spare = r.spare[last], r.spare[:last]
		} else {
			l = &lane{process: uuid.New(), turn: make(chan struct{}, 1)}
		}
		if l.lockWait = 0; scope == sharedLane {
			l.lockWait = sharedLockWait
		}
	}
	r.lanes[scope] = l
	l.users++
	return l
}

// flushLane flushes keys in their turn and leaves the lane.
func (r *DuplicateBuffer) flushLane(ctx context.Context, scope string, l *lane, keys []Key) (err error) {
	select {
	case l.turn <- struct{}{}:
		err = r.flush(ctx, l, keys)
		<-l.turn
	case <-ctx.Done():
		err = fmt.Errorf("counting repeats: %w: %w", ErrUnavailable, context.Cause(ctx))
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if l.users--; l.users == 0 && len(l.stuck) == 0 {
		delete(r.lanes, scope)
		r.spare = append(r.spare, l)
	}
	return err
}

// due groups the pending ones of keys (nil means all) by scope. The caller holds r.mu.
func (r *DuplicateBuffer) due(keys []Key, except map[string]bool) map[string][]Key {
	scopes := map[string][]Key{}
	if keys == nil {
		for scope := range r.lanes {
			scopes[scope] = []Key{}
		}
	}
	r.each(keys, func(k *bufferedRow) bool {
		if e := &k.entry; k.pending > 0 && !except[e.Scope] {
			scopes[e.Scope] = append(scopes[e.Scope], Key{Scope: e.Scope, Key: e.Key})
		}
		return true
	})
	return scopes
}

// flushWithin flushes keys (nil means all) and waits no longer than ctx.
func (r *DuplicateBuffer) flushWithin(ctx context.Context, keys []Key) error {
	r.mu.Lock()
	scopes := r.due(keys, nil)
	r.mu.Unlock()
	return within(ctx, "counting repeats", func() error {
		return eachScope(scopes, func(scope string, keys []Key) error {
			r.mu.Lock()
			l := r.enterLane(scope)
			var shared *lane
			r.each(keys, func(k *bufferedRow) bool {
				if k.shared {
					shared = r.enterLane(sharedLane)
				}
				return shared == nil
			})
			r.mu.Unlock()
			var err error
			if shared != nil {
				err = r.flushLane(ctx, sharedLane, shared, []Key{})
			}
			return cmp.Or(r.flushLane(ctx, scope, l, keys), err)
		})
	})
}

// flushPatience is how long a background flush waits for those of other scopes.
const flushPatience = 200 * time.Millisecond

// awaitTurn lets background writes run one at a time, since all at once would take connections
// and cores from requests. It gives up after patience, because a locked scope must stop no other.
func awaitTurn(turn chan struct{}, patience time.Duration, stop <-chan struct{}) (release func()) {
	select {
	case turn <- struct{}{}:
		return func() { <-turn }
	case <-stop:
	case <-time.After(patience):
	}
	return func() {}
}

// startFlushes flushes in the background. Only a tick retries a scope that has failed.
func (r *DuplicateBuffer) startFlushes(ctx context.Context, tick bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.added, r.keys = 0, 0
	scopes := r.due(nil, r.flushing)
	if len(scopes) > fewScopes && !r.failing[sharedLane] {
		for scope, keys := range scopes {
			if scope != sharedLane && r.lanes[scope] == nil && !r.failing[scope] && len(keys) < MaxChunk/fewScopes {
				scopes[sharedLane] = append(scopes[sharedLane], keys...)
				delete(scopes, scope)
			}
		}
	}
	maps.DeleteFunc(scopes, func(scope string, _ []Key) bool { return r.flushing[scope] || !tick && r.failing[scope] })
	r.start(ctx, scopes)
}

// start flushes each scope's keys in its lane. The caller holds r.mu.
func (r *DuplicateBuffer) start(ctx context.Context, scopes map[string][]Key) {
	patience := flushPatience
	if r.held >= r.cfg.Lines/2 {
		patience = 0
	}
	for scope, keys := range scopes {
		r.flushing[scope] = true
		l := r.enterLane(scope)
		go func() {
			defer awaitTurn(r.turn, patience, r.stop)()
			r.flushEnded(ctx, scope, r.flushLane(ctx, scope, l, keys))
		}()
	}
}

// flushEnded logs when the first scope starts to fail and when the last recovers.
func (r *DuplicateBuffer) flushEnded(ctx context.Context, scope string, err error) {
	r.mu.Lock()
	before := len(r.failing)
	delete(r.flushing, scope)
	if r.failing[scope] = true; err == nil {
		delete(r.failing, scope)
	}
	if scope == sharedLane && err == nil && r.unsent.Len() >= r.cfg.Early {
		r.signal() // an early flush found this lane busy
	}
	after, lines := len(r.failing), r.held
	r.mu.Unlock()
	switch {
	case before == 0 && after > 0:
		r.cfg.Log.WarnContext(ctx, "cannot write duplicate counts to PostgreSQL; keeping them in memory and retrying", "lines", lines, "error", err)
	case before > 0 && after == 0:
		r.cfg.Log.InfoContext(ctx, "duplicate counts are reaching PostgreSQL again")
	}
}

// eachScope runs do for all scopes concurrently and returns the first error.
func eachScope[T any](scopes map[string]T, do func(string, T) error) (first error) {
	results := make(chan error)
	for scope, part := range scopes {
		go func() { results <- do(scope, part) }()
	}
	for range scopes {
		first = cmp.Or(first, <-results)
	}
	return first
}
