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

// Defaults of DrainConfig.
const (
	defaultDrainEvery    = 100 * time.Millisecond
	defaultDrainBuffered = 10_000
	// sweepsApart is the number of ticks between sweeps of the Redis queue.
	sweepsApart = 10
)

// DrainConfig configures a Drain.
type DrainConfig struct {
	Queue Queue
	Cold  Drainer
	// Confirm receives the cache entries that replace reservations; see Tiers.Confirm.
	Confirm func(entries []CacheEntry, now Clock)
	Every   time.Duration // write interval; 0 means 100 ms
	// Buffered limits the rows buffered in memory; 0 means 10,000. Further rows exist only in Redis.
	Buffered int
	Log      *slog.Logger // nil: nothing is logged
}

// DrainStats holds counters since process start, and the queue length.
type DrainStats struct {
	Reserved int64 // NEW by Redis
	Full     int64 // requests sent to PostgreSQL because the queue was full
	Failed   int64 // requests sent to PostgreSQL because Redis failed
	Entered  int64 // rows that this process put into PostgreSQL
	Doubled  int64 // rows whose key was NEW twice
	Rejected int64 // rows dropped because PostgreSQL rejected them
	Queued   int64 // shared queue length at the last sweep
}

// Drain writes fast-durability rows to PostgreSQL. Each row is both buffered in the
// answering process and queued in Redis, which every process sweeps, so it survives the
// loss of either.
type Drain struct {
	cfg  DrainConfig
	wake chan struct{} // signals that a full chunk is buffered
	stop context.CancelFunc
	done chan struct{}

	writing    sync.Map // ledger scopes that the worker is writing
	background sync.WaitGroup

	mu     sync.Mutex
	held   map[scopedKey][]*Queued
	count  int           // rows in held
	missed []Reservation // at most cfg.Buffered
	stats  DrainStats
}

// NewDrain starts the worker. Close ends it.
func NewDrain(cfg DrainConfig) *Drain {
	cfg.Every = cmp.Or(cfg.Every, defaultDrainEvery)
	cfg.Buffered = cmp.Or(cfg.Buffered, defaultDrainBuffered)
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

// Close writes buffered rows until ctx ends. The rest stays in Redis for another process.
func (d *Drain) Close(ctx context.Context) {
	d.stop()
	err := within(ctx, "draining", func() error {
		<-d.done
		defer d.background.Wait()
		return d.persist(ctx, d.all())
	})
	if left := len(d.all()); left > 0 {
		d.cfg.Log.WarnContext(ctx, "stopping with fast-durability rows still queued in Redis; another process will write them to PostgreSQL", "rows", left, "error", err)
	}
}

// Ahead wraps next so that buffered rows are written before their duplicates are counted.
func (d *Drain) Ahead(next DuplicateCounter) DuplicateCounter { return drainedFirst{d, next} }

// drainedFirst is a DuplicateCounter that first drains its keys: it writes their buffered rows to PostgreSQL.
type drainedFirst struct {
	drain *Drain
	next  DuplicateCounter
}

// CountDuplicates implements DuplicateCounter.
func (r drainedFirst) CountDuplicates(ctx context.Context, f *DuplicateFlush) (*DuplicateAnswer, error) {
	keys := make([]Key, len(f.Rows))
	for i := range f.Rows {
		keys[i] = f.Rows[i].Key
	}
	if err := r.drain.before(ctx, keys, nil); err != nil {
		return nil, err
	}
	return r.next.CountDuplicates(ctx, f)
}

// before writes the pending rows of keys, so that PostgreSQL can decide on them. It
// returns when ctx ends.
func (d *Drain) before(ctx context.Context, keys []Key, found reservedKeys) error {
	rows := append(d.of(keys), found.queued(keys)...)
	if len(rows) == 0 {
		return nil
	}
	return within(ctx, "draining", func() error { return d.persist(ctx, rows) })
}

// work runs until Close. After an error it retries only at each sweep.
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
			own = d.persistUnblocked(ctx, d.all())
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
			own = d.persistUnblocked(ctx, d.all())
		}
	}
}

// sweep writes rows queued by any process, or only counts them if take is false. Local
// rows join every batch, so a long queue cannot delay them.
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
		if err := d.persistUnblocked(ctx, append(d.all(), rows...)); err != nil {
			return err
		}
		if queued <= int64(len(rows)) || len(rows) < most/2 {
			return err
		}
	}
}

// logTransition logs the start and end of a run of failures.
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

// within waits for do until ctx ends. do keeps running, because sent statements are never cancelled.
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
