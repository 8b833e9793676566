package processor

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"dedupledger/ledger"
	"dedupledger/topics/msgkey"
)

// A cache lookup only reveals records that PostgreSQL has lost, and a server loses none while its
// ID stays the same. So batches need no lookup once a server is complete: it has a position, in
// sync with Kafka, for every partition that has cache entries (ARCHITECTURE §9).

// SyncedLister is an optional part of Positions. Without it, every batch is looked up in the cache.
type SyncedLister interface {
	// SyncedPartitions lists the partitions that have a position. server is the server's ID if
	// no position awaits a recovery, and otherwise "".
	SyncedPartitions(ctx context.Context) (server string, all []ledger.Partition, err error)
}

// VersionedKeyer is an optional part of Keyer. Without it, every batch is looked up in the cache.
type VersionedKeyer interface {
	// Version returns the ledger's key version.
	Version() msgkey.Version
}

// allFiltersNote reports whether every filter that may run notes its partitions in the cache.
// Releases up to 0.2.0 do not, and only key version 3 keeps them from filtering.
func allFiltersNote(k Keyer) bool {
	versioned, ok := k.(VersionedKeyer)
	return ok && versioned.Version() >= msgkey.Version3
}

// completeEvery is the longest time between checks. Each also renews the cache's list.
const completeEvery = 30 * time.Second

// completeness is what the sessions share with watchComplete.
type completeness struct {
	changed chan struct{} // holds a token if a check is due

	mu      sync.Mutex
	server  string                    // the complete one, or ""
	started map[ledger.Partition]bool // by this process
}

func (c *completeness) completeServer() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.server
}

// noteStarted is called when partitions were marked in sync, as after a change of the server.
func (c *completeness) noteStarted(ps []*part) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, p := range ps {
		c.started[p.id] = true
	}
	select {
	case c.changed <- struct{}{}:
	default:
	}
}

// watchComplete finds out whether the server is complete, until ctx ends.
func (p *Processor) watchComplete(ctx context.Context) {
	rows, hasRows := p.cfg.Ledger.Positions.(SyncedLister)
	cache, hasCache := p.cfg.Ledger.Memory.(ledger.PartitionCache)
	if !hasRows || !hasCache {
		return
	}
	for wait := completeEvery; ; {
		select {
		case <-ctx.Done():
			return
		case <-p.complete.changed:
			wait = serverEvery / 2
		case <-time.After(wait):
		}
		server, err := p.complete.check(ctx, rows, cache)
		if err != nil {
			p.cfg.Log.Debug("comparing the partitions of the cache with the positions failed", "error", err)
		}
		if wait = min(2*wait, completeEvery); server != "" {
			wait = completeEvery
		}
		if !allFiltersNote(p.cfg.Keyer) {
			server = ""
		}
		p.complete.mu.Lock()
		was := p.complete.server
		p.complete.server = server
		p.complete.mu.Unlock()
		if server != was {
			p.cfg.Log.Debug("checked whether batches need a cache lookup", "needed", server == "", "server", server)
		}
	}
}

// check returns the server's ID if it is complete. The cache learns of this process's
// partitions even if PostgreSQL does not answer, because it may be about to lose them.
func (c *completeness) check(ctx context.Context, rows SyncedLister, cache ledger.PartitionCache) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, timeoutServer)
	defer cancel()
	c.mu.Lock()
	started := slices.Collect(maps.Keys(c.started))
	c.mu.Unlock()
	if _, err := cache.NotePartitions(ctx, started); err != nil {
		return "", err
	}
	server, stored, err := rows.SyncedPartitions(ctx)
	if err != nil {
		return "", err
	}
	cached, err := cache.NotePartitions(ctx, stored) // Redis may have lost the list
	if err != nil || len(cached) != len(stored) {
		return "", err // the cache has all of stored, so any other partition has lost its position
	}
	return server, nil
}

// lookUpIfNeeded is startLookup, except that it finds nothing if a complete server has registered
// the batch. A batch with aliases cannot wait to learn that; see checkAliases.
func (s *session) lookUpIfNeeded(ctx context.Context, b *batch) func() []cacheHit {
	if b.complete = s.proc.complete.completeServer(); b.complete == "" || b.aliases {
		return s.startLookup(ctx, b)
	}
	return sync.OnceValue(func() []cacheHit {
		if b.complete != "" {
			return nil
		}
		return s.startLookup(ctx, b)()
	})
}
