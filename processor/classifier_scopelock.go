package processor

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"dedupledger/ledger"
)

const (
	// How long a locked scope may delay a whole batch; see lockWaitAfter.
	minLockWait = 500 * time.Millisecond
	maxLockWait = 8 * time.Second
	// After so many waits, a busy scope delays the session's other scopes no longer.
	maxLockTries = 6

	lockRecheck = 250 * time.Millisecond
	lockRetry   = time.Minute // a waiting partition is retried, and logged, this often
)

// errScopeLocked means that a batch must be fetched again without the partitions
// that need a locked scope.
var errScopeLocked = errors.New("a ledger scope is locked")

// lockedScopes are the scopes that a session's partitions wait for.
type lockedScopes struct {
	holders map[string]string
	checked time.Time
	took    time.Duration // the session's last statement, with its wait for locks
}

// lockWaitAfter returns at least twice the time that the last statement took. Where commits are
// slow, as with a distant standby, each session holds a busy scope's lock that long, and a fixed
// wait would make the others drop batch after batch. The ledger prepares a statement for each
// value, so there are few.
func lockWaitAfter(took time.Duration) time.Duration {
	wait := minLockWait
	for wait < 2*took && wait < maxLockWait {
		wait *= 2
	}
	return wait
}

// fill adapts the limits of a batch to slow commits, where a turn with the scope lock costs the
// same for a few records as for many. A batch is then a number of full statements, also from a
// single partition. Otherwise more filters would register less than one.
func (l *lockedScopes) fill(limits batchLimits) batchLimits {
	if l.took >= minLockWait && limits.total >= longChunk {
		limits.total -= limits.total % longChunk
		limits.each = limits.total
	}
	return limits
}

// resendUnlessLocked repeats a statement that has waited for a lock in vain, and returns its last error.
// A scope whose lock changes hands is only busy, and the chunk queues again: dropping the batch would
// cost several more commits. If one transaction keeps the lock from one wait through the next, the
// partitions that need the scope are paused and the error is errScopeLocked.
func (cl *classifier) resendUnlessLocked(ctx context.Context, b *batch, s *statement) error {
	c := s.chunk
	var before map[string]string
	for try := 1; errors.Is(s.err, ledger.ErrLocked); try++ {
		holders, err := cl.cfg.Ledger.Positions.LockedScopes(ctx, ledgerScopes(c))
		if err != nil || len(holders) == 0 {
			c.LockWait = 0 // the lock is gone, or is not a scope's
			cl.send(ctx, s)
			break
		}
		stuck := maps.Clone(holders)
		maps.DeleteFunc(stuck, func(scope, holder string) bool { return before[scope] != holder && try < maxLockTries })
		if len(stuck) > 0 {
			maps.Copy(stuck, cl.locked.holders)
			cl.locked.holders, cl.locked.checked = stuck, time.Now()
			cl.pauseLocked(b)
			return errScopeLocked
		}
		before, c.LockWait = holders, min(2*c.LockWait, maxLockWait)
		cl.send(ctx, s)
	}
	return s.err
}

func ledgerScopes(c *ledger.Chunk) []string {
	scopes := map[string]bool{}
	for i := range c.Registrations {
		for _, scope := range c.Registrations[i].Locks() {
			scopes[scope] = true
		}
	}
	return slices.Collect(maps.Keys(scopes))
}

// pauseLocked pauses the partitions that have a record of a locked scope in b.
func (cl *classifier) pauseLocked(b *batch) bool {
	if len(cl.locked.holders) == 0 {
		return false
	}
	var paused []*part
	for i := range b.items {
		p := b.items[i].part
		scopes := b.items[i].reg.Locks()
		locked := slices.IndexFunc(scopes, func(scope string) bool { return cl.locked.holders[scope] != "" })
		if locked < 0 || slices.Contains(paused, p) {
			continue
		}
		p.retry(lockRetry)
		p.lockedScope = scopes[locked]
		paused = append(paused, p)
		cl.narrow.forget(p)
		cl.log.Warn("a ledger scope is locked in PostgreSQL; its partition waits", "topic", p.topic, "partition", p.partition,
			"scope", p.lockedScope, "holder_xid", cl.locked.holders[p.lockedScope])
	}
	cl.kafka.pause(paused)
	return len(paused) > 0
}

// resumeUnlocked retries the partitions whose scope is free or has a new holder. A
// busy scope may never be seen free.
func (cl *classifier) resumeUnlocked(ctx context.Context) {
	if len(cl.locked.holders) == 0 || time.Since(cl.locked.checked) < lockRecheck {
		return
	}
	now, err := cl.cfg.Ledger.Positions.LockedScopes(ctx, slices.Collect(maps.Keys(cl.locked.holders)))
	if err != nil { // the retries report the failure
		cl.log.Debug("checking scope locks failed", "error", err)
	}
	cl.locked.checked = time.Now()
	maps.DeleteFunc(cl.locked.holders, func(scope, holder string) bool { return now[scope] != holder })
	for _, p := range cl.assigned.parts {
		if p.lockedScope != "" && cl.locked.holders[p.lockedScope] == "" {
			p.lockedScope = ""
			p.dueNow()
		}
	}
}
