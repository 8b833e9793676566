package ledger

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"
)

// The bounds of a Drain where its configuration names none.
const (
	defaultDrainEvery = 100 * time.Millisecond
	defaultDrainHeld  = 10_000
	// sweepsApart is how many turns lie between two looks at the queue in Redis.
	sweepsApart = 10
)

// DrainConfig is what a Drain is made of.
type DrainConfig struct {
	Queue Queue
	Cold  Drainer
	// Confirm is told the facts that replace the claims: Tiers.Confirm.
	Confirm func(entries []CacheEntry, now Clock)
	Every   time.Duration // between turns; 0 means 100 ms
	// Held is how many rows this process keeps a copy of; 0 means 10,000. Those above it
	// are in Redis alone.
	Held int
	Log  *slog.Logger // nil: nothing is logged
}

// DrainStats are counts since the start of the process, and what waits now.
type DrainStats struct {
	Claimed  int64 // NEW by Redis
	Full     int64 // fast calls left to PostgreSQL because the queue was full
	Failed   int64 // fast calls left to PostgreSQL because Redis gave no answer
	Entered  int64 // rows that this process put into PostgreSQL
	Doubled  int64 // likewise, of keys that were NEW twice
	Rejected int64 // rows that PostgreSQL refuses, and that were given up
	Queued   int64 // rows in the queue at the last look, of all processes
}

// Drain brings the rows of durability: fast into PostgreSQL. Each has two ways there, so
// that either Redis or the process may be lost: the copy of the process that answered,
// which goes at the next turn, and the queue in Redis, which every process sweeps.
type Drain struct {
	cfg  DrainConfig
	wake chan struct{} // holds one token while a whole chunk waits
	stop context.CancelFunc
	done chan struct{}

	mu     sync.Mutex
	held   map[scopedKey][]*Queued
	count  int           // of held
	missed []Reservation // at most cfg.Held
	stats  DrainStats
}

// NewDrain starts the worker. Close ends it.
func NewDrain(cfg DrainConfig) *Drain {
	cfg.Every, cfg.Held = cmp.Or(cfg.Every, defaultDrainEvery), cmp.Or(cfg.Held, defaultDrainHeld)
	cfg.Log = cmp.Or(cfg.Log, slog.New(slog.DiscardHandler))
	ctx, stop := context.WithCancel(context.Background())
	d := &Drain{cfg: cfg, wake: make(chan struct{}, 1), stop: stop, done: make(chan struct{}), held: map[scopedKey][]*Queued{}}
	go d.work(ctx)
	return d
}

// Stats is a copy of the counts.
func (d *Drain) Stats() DrainStats {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.stats
}

// Close enters what this process holds, at most until ctx ends. What it cannot stays in
// Redis, for the next process.
func (d *Drain) Close(ctx context.Context) {
	d.stop()
	err := within(ctx, "draining", func() error {
		<-d.done
		return d.persist(ctx, d.all())
	})
	if left := len(d.all()); left > 0 {
		d.cfg.Log.WarnContext(ctx, "stopping with fast-durability rows still queued in Redis; another process will write them to PostgreSQL", "rows", left, "error", err)
	}
}

// Ahead is next with the rows of this process entered before each flush: repeats are
// counted at rows that are there.
func (d *Drain) Ahead(next Repeater) Repeater { return drainedFirst{d, next} }

type drainedFirst struct {
	drain *Drain
	next  Repeater
}

// Repeat is Repeater.
func (r drainedFirst) Repeat(ctx context.Context, f *RepeatFlush) (*RepeatAnswer, error) {
	keys := make([]Key, len(f.Rows))
	for i := range f.Rows {
		keys[i] = f.Rows[i].Key
	}
	if err := r.drain.before(ctx, keys, nil); err != nil {
		return nil, err
	}
	return r.next.Repeat(ctx, f)
}

// before enters what is held or was met of keys, so that PostgreSQL can be asked about
// them. It waits no longer than ctx.
func (d *Drain) before(ctx context.Context, keys []Key, found reservedKeys) error {
	rows := append(d.of(keys), found.queued(keys)...)
	if len(rows) == 0 {
		return nil
	}
	return within(ctx, "draining", func() error { return d.persist(ctx, rows) })
}

// work takes turns until Close. After an error only every tenth is taken.
func (d *Drain) work(ctx context.Context) {
	defer close(d.done)
	turn, sweep := time.NewTicker(d.cfg.Every), time.NewTicker(sweepsApart*d.cfg.Every)
	defer turn.Stop()
	defer sweep.Stop()
	var own, said error
	for {
		select {
		case <-ctx.Done():
			return
		case <-sweep.C:
			own = d.persist(ctx, d.all())
			err := errors.Join(own, d.sweep(ctx, own == nil))
			if err == nil {
				d.retryMissed(ctx)
			}
			d.logTransition(ctx, said, err)
			said = err
			continue
		case <-turn.C:
		case <-d.wake:
		}
		if own == nil {
			own = d.persist(ctx, d.all())
		}
	}
}

// sweep enters what is in the queue, of any process; without take it only counts. The
// rows of this process do not wait behind a long queue.
func (d *Drain) sweep(ctx context.Context, take bool) error {
	most := 0
	if take {
		most = MaxChunk
	}
	for {
		rows, queued, err := d.cfg.Queue.Take(ctx, most)
		if err == nil {
			d.note(func(s *DrainStats) { s.Queued = queued })
		}
		if len(rows) == 0 {
			return err
		}
		if err := d.persist(ctx, append(d.all(), rows...)); err != nil {
			return err
		}
		if queued <= int64(len(rows)) || len(rows) < most/2 {
			return err
		}
	}
}

// tell logs the first error in a row, and their end.
func (d *Drain) logTransition(ctx context.Context, was, err error) {
	switch {
	case ctx.Err() != nil:
	case err != nil && was == nil:
		d.cfg.Log.WarnContext(ctx, "cannot move fast-durability rows from Redis to PostgreSQL; keeping them and retrying", "error", err)
	case err == nil && was != nil:
		d.cfg.Log.InfoContext(ctx, "fast-durability rows are reaching PostgreSQL again")
	}
}

func (d *Drain) note(change func(*DrainStats)) {
	d.mu.Lock()
	defer d.mu.Unlock()
	change(&d.stats)
}

// within waits for do no longer than ctx: what was sent is never cancelled, and goes on.
func within(ctx context.Context, what string, do func() error) error {
	ended := make(chan error, 1)
	go func() { ended <- do() }()
	select {
	case err := <-ended:
		return err
	case <-ctx.Done():
		return fmt.Errorf("%s: %w: %w", what, ErrUnavailable, context.Cause(ctx))
	}
}
