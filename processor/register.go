package processor

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"slices"
	"time"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/ledger"
	"dedupledger/topics"
)

// reasonLedgerRejected is the reason code of a record that PostgreSQL cannot
// store.
const reasonLedgerRejected = "ledger.rejected"

// register registers the batch in chunks. After an error nothing may be produced;
// redelivery gives the same verdicts.
func (s *session) register(ctx context.Context, b *batch) error {
	if err := s.usePreviousKeys(ctx, b); err != nil {
		return err
	}
	for i := range b.items {
		b.regs[i].RecordTime = topics.RecordTime(b.items[i].rec)
	}
	return s.registerChunks(ctx, b, cutChunks(b, s.cfg.ChunkRecords, s.cfg.Parallel > 1))
}

// registerChunk registers a chunk. If PostgreSQL rejects its data, it bisects the
// chunk and registers the offending record as INVALID. A rejected statement has
// written nothing. The caller holds s.registering.
func (s *session) registerChunk(ctx context.Context, b *batch, from, to int) error {
	items := b.items[from:to]
	c, parts := b.chunk(from, to)
	began := time.Now()
	s.at("chunk laid out")
	a, err := s.sendUnlessLocked(ctx, b, c)
	switch {
	case err == nil:
	case !errors.Is(err, ledger.ErrRejected):
		return err
	case len(items) > 1:
		s.at("chunk halved")
		half := from + len(items)/2
		if err := s.registerChunk(ctx, b, from, half); err != nil {
			return err
		}
		return s.registerChunk(ctx, b, half, to)
	case len(items[0].reg.Keys) > 0 || items[0].reg.SourceService != "":
		s.log.Warn("PostgreSQL rejected a record; sending it to dead-letter", "place", s.addressOf(&items[0]), "error", err)
		s.at("record rejected")
		reg := items[0].reg
		reg.Keys, reg.Reason, reg.SourceService = nil, reasonLedgerRejected, ""
		return s.registerChunk(ctx, b, from, to)
	default:
		return err
	}
	s.at("chunk answered")
	if b.clock.Local.IsZero() {
		b.clock = ledger.Clock{Postgres: a.Now, Local: began}
	}
	for i, p := range parts {
		p.took(c.Advances[i], a.Seqs[i])
	}
	copy(b.results[from:to], a.Results) // a ledger may ignore c.Into
	for i := range items {
		if it := &items[i]; it.res.Orphan { // count now: a redelivery will not report it again
			s.m.orphan(it.part.topic)
		}
	}
	return nil
}

// maxAttempt is the longest "client/attempt" that an API registration can have.
const maxAttempt = 200 + 1 + 200

// attemptOf returns the dedup-attempt header ("client/attempt"), which names the
// API registration that the record takes over. It returns "" if the header is
// absent or malformed.
func attemptOf(in topics.Input, headers []kgo.RecordHeader) string {
	value, ok := in.Header(headers, topics.HeaderAttempt)
	if !ok || len(value) > maxAttempt || bytes.IndexByte(value, '/') < 1 || bytes.IndexByte(value, 0) >= 0 || !utf8.Valid(value) {
		return ""
	}
	return string(value)
}

// beforeTakeover returns how many registrations fit in one statement. It cuts
// before a takeover that follows another record with the same key, because a
// statement closes taken-over rows before judging any record:
//
//	an API client registers key k
//	a duplicate of k and the client's own record arrive in one batch
//	in one statement the duplicate would be NEW and the client's record SEEN
func beforeTakeover(regs []ledger.Registration) int {
	takes := false
	for i := range regs {
		takes = takes || regs[i].Attempt != ""
	}
	if !takes {
		return len(regs)
	}
	met := make(map[[2]string]bool, len(regs))
	for i := range regs {
		r := &regs[i]
		for _, key := range r.Keys {
			if r.Attempt != "" && met[[2]string{key.Scope, key.Key}] {
				return i
			}
		}
		for _, key := range r.Keys {
			met[[2]string{key.Scope, key.Key}] = true
		}
	}
	return len(regs)
}

const (
	lockWait    = 500 * time.Millisecond // how long a locked scope may delay a whole batch
	lockRecheck = 250 * time.Millisecond
	lockRetry   = time.Minute // a waiting partition is retried, and logged, this often
)

// ScopeLocks is an optional part of Positions. Without it, a locked ledger scope
// stops all partitions of a session.
type ScopeLocks interface {
	// LockedScopes maps those of the scopes that are locked to their lock holders.
	LockedScopes(ctx context.Context, scopes []string) (map[string]string, error)
}

// errScopeLocked means that a batch must be fetched again without the partitions
// that need a locked scope.
var errScopeLocked = errors.New("a ledger scope is locked")

// lockedScopes are the scopes that a session's partitions wait for.
type lockedScopes struct {
	holders map[string]string
	checked time.Time
}

// sendUnlessLocked registers a chunk of b. If one of its scopes stays locked, it
// pauses the partitions that need the scope and returns errScopeLocked.
func (s *session) sendUnlessLocked(ctx context.Context, b *batch, c *ledger.Chunk) (*ledger.Answer, error) {
	locks, ok := s.cfg.Ledger.Positions.(ScopeLocks)
	if !ok {
		return s.send(ctx, c)
	}
	if s.pauseLocked(b) {
		return nil, errScopeLocked
	}
	c.LockWait = lockWait
	a, err := s.send(ctx, c)
	if !errors.Is(err, ledger.ErrLocked) {
		return a, err
	}
	if holders, err := locks.LockedScopes(ctx, ledgerScopes(c)); err == nil && len(holders) > 0 {
		maps.Copy(holders, s.locked.holders)
		s.locked = lockedScopes{holders, time.Now()}
		s.pauseLocked(b)
		return nil, errScopeLocked
	}
	c.LockWait = 0 // the lock is gone, or is not a scope's
	return s.send(ctx, c)
}

func ledgerScopes(c *ledger.Chunk) []string {
	scopes := map[string]bool{}
	for i := range c.Registrations {
		for _, key := range c.Registrations[i].Keys {
			scopes[key.Scope] = true
		}
	}
	return slices.Collect(maps.Keys(scopes))
}

// pauseLocked pauses the partitions that have a record of a locked scope in b.
func (s *session) pauseLocked(b *batch) bool {
	if len(s.locked.holders) == 0 {
		return false
	}
	var paused []*part
	for i := range b.items {
		p, keys := b.items[i].part, b.items[i].reg.Keys
		if len(keys) == 0 || s.locked.holders[keys[0].Scope] == "" || slices.Contains(paused, p) {
			continue
		}
		p.retry(lockRetry)
		p.lockedScope, paused = keys[0].Scope, append(paused, p)
		s.narrow.forget(p)
		s.log.Warn("a ledger scope is locked in PostgreSQL; its partition waits", "topic", p.topic, "partition", p.partition,
			"scope", p.lockedScope, "holder_xid", s.locked.holders[p.lockedScope])
	}
	s.kafka.pause(paused)
	return len(paused) > 0
}

// resumeUnlocked retries the partitions whose scope is free or has a new holder. A
// busy scope may never be seen free.
func (s *session) resumeUnlocked(ctx context.Context) {
	locks, ok := s.cfg.Ledger.Positions.(ScopeLocks)
	if !ok || len(s.locked.holders) == 0 || time.Since(s.locked.checked) < lockRecheck {
		return
	}
	now, err := locks.LockedScopes(ctx, slices.Collect(maps.Keys(s.locked.holders)))
	if err != nil { // the retries report the failure
		s.log.Debug("checking scope locks failed", "error", err)
	}
	s.locked.checked = time.Now()
	maps.DeleteFunc(s.locked.holders, func(scope, holder string) bool { return now[scope] != holder })
	for _, p := range s.parts {
		if p.lockedScope != "" && s.locked.holders[p.lockedScope] == "" {
			p.lockedScope, p.again = "", time.Time{}
		}
	}
}
