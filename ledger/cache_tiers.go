package ledger

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"
)

// Registrar is the tier that decides: PostgreSQL.
type Registrar interface {
	Register(ctx context.Context, chunk *Chunk) (*Answer, error)
}

// MismatchCounter persists the number of cache mismatches.
type MismatchCounter interface {
	CountMismatches(ctx context.Context, mismatches []CacheMismatch) error
}

// CacheWriter writes to the Redis cache.
type CacheWriter interface {
	// PutEntries writes entries and returns mismatches. It returns ErrOver if all had expired.
	PutEntries(ctx context.Context, now Clock, entries []CacheEntry) ([]CacheMismatch, error)
}

// TierCache is what Tiers needs of a cache.
type TierCache interface {
	CacheWriter
	CacheLookup
}

// The tiers, as labels of metrics.
const (
	TierHot  = "hot"
	TierCold = "cold"
)

const (
	defaultQueue    = 16
	mismatchTimeout = 5 * time.Second

	// pacedEntries occupy Redis for about 0.1 ms. Pacing stops at a backlog of pacedBatches.
	pacedEntries = 8
	pacedPause   = time.Millisecond
	pacedBatches = 8
)

// TiersConfig configures Tiers.
type TiersConfig struct {
	Cold       Registrar
	Hot        TierCache       // nil disables caching
	Mismatches MismatchCounter // nil: mismatches appear only in the log and Stats
	// Queue limits the batches waiting for Redis; 0 means 16. Overflow drops the oldest.
	Queue int
	// MaxEntries limits the total queued entries; 0 means no limit.
	MaxEntries int
	// Paced writes a few entries at a time unless there is a backlog, so writes do not delay
	// API lookups in single-threaded Redis.
	Paced bool
	Log   *slog.Logger // nil: nothing is logged
	// Observe, if set, is called after each call to a tier, on that goroutine.
	Observe func(tier string, took time.Duration, err error)
}

// TiersStats are counts since the start of the process.
type TiersStats struct {
	Written    int64             // entries written
	Over       int64             // entries skipped because their whole batch had expired
	Failed     int64             // entries in failed writes
	Dropped    int64             // entries dropped on overflow or shutdown
	Mismatches map[Ingress]int64 // cache mismatches by the new row's ingress
}

// Tiers registers in PostgreSQL and fills the Redis cache in the background. Redis never
// influences an Answer.
type Tiers struct {
	cfg  TiersConfig
	wake chan struct{} // holds one token while there may be work
	done chan struct{} // closed when the worker has ended
	stop context.CancelFunc

	mu      sync.Mutex
	queue   []pendingWrite // oldest first, at most cfg.Queue
	entries int            // in queue
	closed  bool
	stats   TiersStats
}

type pendingWrite struct {
	now     Clock
	entries []CacheEntry
}

// NewTiers starts the cache writer. Close stops it.
func NewTiers(cfg TiersConfig) *Tiers {
	if cfg.Queue <= 0 {
		cfg.Queue = defaultQueue
	}
	cfg.Log = cmp.Or(cfg.Log, slog.New(slog.DiscardHandler))
	if cfg.Observe == nil {
		cfg.Observe = func(string, time.Duration, error) {}
	}
	ctx, stop := context.WithCancel(context.Background())
	t := &Tiers{cfg: cfg, wake: make(chan struct{}, 1), done: make(chan struct{}), stop: stop}
	t.stats.Mismatches = map[Ingress]int64{}
	go t.work(ctx)
	return t
}

// Register registers a chunk using only PostgreSQL.
func (t *Tiers) Register(ctx context.Context, chunk *Chunk) (*Answer, error) {
	start := time.Now()
	answer, err := t.cfg.Cold.Register(ctx, chunk)
	t.cfg.Observe(TierCold, time.Since(start), err)
	return answer, err
}

// Confirm queues a committed batch for caching without blocking, and takes ownership of
// entries. Overflow drops the oldest batch: recent keys are likelier to be read, and a
// miss only costs a query.
func (t *Tiers) Confirm(entries []CacheEntry, now Clock) {
	if t.cfg.Hot == nil || len(entries) == 0 {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closed {
		t.stats.Dropped += int64(len(entries))
		return
	}
	t.queue, t.entries = append(t.queue, pendingWrite{now: now, entries: entries}), t.entries+len(entries)
	for len(t.queue) > t.cfg.Queue || t.cfg.MaxEntries > 0 && t.entries > t.cfg.MaxEntries {
		t.stats.Dropped += int64(len(t.pop().entries))
	}
	t.signal()
}

// Stats is a copy of the counts.
func (t *Tiers) Stats() TiersStats {
	t.mu.Lock()
	defer t.mu.Unlock()
	s := t.stats
	s.Mismatches = maps.Clone(t.stats.Mismatches)
	return s
}

// Close drains the queue until ctx ends, then drops the rest. No verdict is lost.
func (t *Tiers) Close(ctx context.Context) error {
	t.mu.Lock()
	t.closed = true
	t.signal()
	t.mu.Unlock()
	defer t.stop()
	select {
	case <-t.done:
		return nil
	case <-ctx.Done():
	}
	t.stop()
	<-t.done
	if left := t.dropRest(); left > 0 {
		return fmt.Errorf("flushing cache entries to Redis: %d left: %w", left, context.Cause(ctx))
	}
	return nil
}

// signal wakes the worker without blocking. The caller holds t.mu.
func (t *Tiers) signal() {
	select {
	case t.wake <- struct{}{}:
	default:
	}
}

func (t *Tiers) work(ctx context.Context) {
	defer close(t.done)
	for ctx.Err() == nil {
		batch, ok, closed := t.next()
		if ok {
			t.writeCache(ctx, t.pace(ctx, batch))
			continue
		}
		if closed {
			return
		}
		select {
		case <-t.wake:
		case <-ctx.Done():
		}
	}
}

// pace writes small pieces while there is no backlog, and returns the rest.
func (t *Tiers) pace(ctx context.Context, b pendingWrite) pendingWrite {
	for t.cfg.Paced && len(b.entries) > pacedEntries && !t.hurried() {
		t.writeCache(ctx, pendingWrite{b.now, b.entries[:pacedEntries]})
		b.entries = b.entries[pacedEntries:]
		<-time.After(pacedPause)
	}
	return b
}

func (t *Tiers) hurried() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.closed || len(t.queue) >= pacedBatches
}

func (t *Tiers) next() (batch pendingWrite, ok, closed bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.queue) == 0 {
		return pendingWrite{}, false, t.closed
	}
	return t.pop(), true, t.closed
}

// pop is called with the mutex held.
func (t *Tiers) pop() pendingWrite {
	batch := t.queue[0]
	t.queue, t.entries = slices.Delete(t.queue, 0, 1), t.entries-len(batch.entries)
	return batch
}

func (t *Tiers) dropRest() int64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	left := int64(t.entries)
	t.queue, t.entries = nil, 0
	t.stats.Dropped += left
	return left
}

// writeCache writes one batch. Errors are only counted, because package hot logs outages.
func (t *Tiers) writeCache(ctx context.Context, b pendingWrite) {
	start := time.Now()
	mismatches, err := t.cfg.Hot.PutEntries(ctx, b.now, b.entries)
	over := errors.Is(err, ErrOver)
	if !over {
		t.cfg.Observe(TierHot, time.Since(start), err)
	}

	t.mu.Lock()
	switch n := int64(len(b.entries)); {
	case over:
		t.stats.Over += n
	case err == nil:
		t.stats.Written += n
	default:
		t.stats.Failed += n
	}
	for i := range mismatches {
		t.stats.Mismatches[mismatches[i].Entry.Origin.Ingress]++
	}
	t.mu.Unlock()
	t.report(ctx, mismatches)
}

// report logs mismatches by count and address. Keys are partner data and are never logged.
func (t *Tiers) report(ctx context.Context, mismatches []CacheMismatch) {
	if len(mismatches) == 0 {
		return
	}
	last := mismatches[len(mismatches)-1]
	t.cfg.Log.WarnContext(ctx, "cache mismatch: Redis has live entries for keys missing from PostgreSQL, which may have lost commits; verdicts follow PostgreSQL",
		"count", len(mismatches),
		"topic_id", last.Entry.Origin.Topic.String(),
		"partition", last.Entry.Origin.Partition,
		"offset", last.Entry.Origin.Offset,
		"remembered_topic_id", last.Was.Topic.String(),
		"remembered_partition", last.Was.Partition,
		"remembered_offset", last.Was.Offset,
		"remembered_first_seen", last.WasSeen)
	if t.cfg.Mismatches == nil {
		return
	}
	// Ignore shutdown: this count may be the only evidence of lost commits.
	ctx, cancel := context.WithTimeoutCause(context.WithoutCancel(ctx), mismatchTimeout,
		errors.New("counting cache mismatches took longer than "+mismatchTimeout.String()))
	defer cancel()
	if err := t.cfg.Mismatches.CountMismatches(ctx, mismatches); err != nil {
		t.cfg.Log.WarnContext(ctx, "cannot record cache mismatches in PostgreSQL", "count", len(mismatches), "error", err)
	}
}
