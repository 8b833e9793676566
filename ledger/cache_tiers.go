package ledger

import (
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

// WitnessCounter keeps the number of witnesses where it outlives the process.
type MismatchCounter interface {
	CountWitnesses(ctx context.Context, mismatches []CacheMismatch) error
}

// Rememberer is the tier that remembers: Redis.
type CacheWriter interface {
	// Remember tells of facts and returns what contradicts them. ErrOver says that
	// there was nothing left to tell.
	Remember(ctx context.Context, now Clock, entries []CacheEntry) ([]CacheMismatch, error)
}

// The tiers, as labels of metrics.
const (
	TierHot  = "hot"
	TierCold = "cold"
)

const (
	defaultQueue    = 16
	mismatchTimeout = 5 * time.Second

	// So many facts keep Redis for about 0.1 ms; so many batches that wait end the pacing.
	pacedEntries = 8
	pacedPause   = time.Millisecond
	pacedBatches = 8
)

// TiersConfig is what a two-tier ledger is made of.
type TiersConfig struct {
	Cold      Registrar
	Hot       CacheWriter     // nil: nothing is remembered
	Witnesses MismatchCounter // nil: witnesses are logged and counted in Stats only
	// Queue is how many batches may wait for Redis; 0 means 16. A batch above
	// it pushes out the oldest.
	Queue int
	// Facts bounds them likewise by their facts in all; 0 does not.
	Facts int
	// Paced: callers wait for the same Redis, which does one thing at a time. Facts then go
	// there a few at a time, with pauses, unless they pile up.
	Paced bool
	Log   *slog.Logger // nil: nothing is logged
	// Observe is told of each call to a tier, from the goroutine that made it;
	// nil: nobody is.
	Observe func(tier string, took time.Duration, err error)
}

// TiersStats are counts since the start of the process.
type TiersStats struct {
	Remembered int64             // facts handed to Redis without an error
	Over       int64             // facts of calls whose windows had all ended before: nothing was sent
	Failed     int64             // facts of calls that ended with an error
	Dropped    int64             // facts pushed out of the queue, or left at the end
	Witnesses  map[Ingress]int64 // by the gate of the row written now
}

// Tiers is the two-tier ledger: PostgreSQL decides, Redis remembers (ARCHITECTURE §2,
// law 4). Nothing that Redis says, or fails to say, reaches an Answer.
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

// NewTiers starts the worker that tells Redis. Close ends it.
func NewTiers(cfg TiersConfig) *Tiers {
	if cfg.Queue <= 0 {
		cfg.Queue = defaultQueue
	}
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	if cfg.Observe == nil {
		cfg.Observe = func(string, time.Duration, error) {}
	}
	ctx, stop := context.WithCancel(context.Background())
	t := &Tiers{cfg: cfg, wake: make(chan struct{}, 1), done: make(chan struct{}), stop: stop}
	t.stats.Witnesses = map[Ingress]int64{}
	go t.work(ctx)
	return t
}

// Register asks PostgreSQL, and it alone.
func (t *Tiers) Register(ctx context.Context, chunk *Chunk) (*Answer, error) {
	start := time.Now()
	answer, err := t.cfg.Cold.Register(ctx, chunk)
	t.cfg.Observe(TierCold, time.Since(start), err)
	return answer, err
}

// Confirm hands the facts of a committed batch to the worker and returns at
// once, whatever state Redis is in. The caller leaves facts alone afterwards.
// When the queue is full the oldest batch is dropped: the newest facts are the
// likeliest to be asked for, and a missing fact costs a look at PostgreSQL.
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
	for len(t.queue) > t.cfg.Queue || t.cfg.Facts > 0 && t.entries > t.cfg.Facts {
		t.stats.Dropped += int64(len(t.pop().entries))
	}
	t.signal()
}

// Stats is a copy of the counts.
func (t *Tiers) Stats() TiersStats {
	t.mu.Lock()
	defer t.mu.Unlock()
	s := t.stats
	s.Witnesses = maps.Clone(t.stats.Witnesses)
	return s
}

// Close waits until the queue is empty, at most until ctx ends; then the call in
// hand is cancelled and what is left is dropped. Dropping loses no verdict.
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

// signal is called with the mutex held; the channel's one place makes it never
// block, and a token that is already there says the same.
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

// pace tells Redis of a batch piece by piece while there is time, and is what is left.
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

// remember makes one call. An error is counted and observed, not logged: the hot
// tier logs when it goes and when it is back, and a batch is no event.
func (t *Tiers) writeCache(ctx context.Context, b pendingWrite) {
	start := time.Now()
	mismatches, err := t.cfg.Hot.Remember(ctx, b.now, b.entries)
	over := errors.Is(err, ErrOver)
	if !over {
		t.cfg.Observe(TierHot, time.Since(start), err)
	}

	t.mu.Lock()
	switch n := int64(len(b.entries)); {
	case over:
		t.stats.Over += n
	case err == nil:
		t.stats.Remembered += n
	default:
		t.stats.Failed += n
	}
	for i := range mismatches {
		t.stats.Witnesses[mismatches[i].Fact.Origin.Gate]++
	}
	t.mu.Unlock()
	t.report(ctx, mismatches)
}

// report tells of witnesses by number and place, never by key: a key is the
// partner's data.
func (t *Tiers) report(ctx context.Context, mismatches []CacheMismatch) {
	if len(mismatches) == 0 {
		return
	}
	last := mismatches[len(mismatches)-1]
	t.cfg.Log.WarnContext(ctx, "cache mismatch: Redis has live entries for keys missing from PostgreSQL, which may have lost commits; verdicts follow PostgreSQL",
		"count", len(mismatches),
		"topic_id", last.Fact.Origin.Topic.String(),
		"partition", last.Fact.Origin.Partition,
		"offset", last.Fact.Origin.Offset,
		"remembered_topic_id", last.Was.Topic.String(),
		"remembered_partition", last.Was.Partition,
		"remembered_offset", last.Was.Offset,
		"remembered_first_seen", last.WasSeen)
	if t.cfg.Witnesses == nil {
		return
	}
	// The count outlives a stop: a shutdown in this moment would lose the only
	// sign that PostgreSQL forgot.
	ctx, cancel := context.WithTimeoutCause(context.WithoutCancel(ctx), mismatchTimeout,
		errors.New("counting cache mismatches took longer than "+mismatchTimeout.String()))
	defer cancel()
	if err := t.cfg.Witnesses.CountWitnesses(ctx, mismatches); err != nil {
		t.cfg.Log.WarnContext(ctx, "cannot record cache mismatches in PostgreSQL", "count", len(mismatches), "error", err)
	}
}
