package ledger

import (
	"cmp"
	"container/list"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/sethvargo/go-retry"
)

// Defaults of RepeatsConfig.
const (
	defaultRepeatLines = 10_000
	defaultRepeatEvery = time.Second
	defaultRepeatKeep  = 100
	defaultRepeatWait  = 500 * time.Millisecond
	// maxRepeatLines limits the size of one flush.
	maxRepeatLines = 2000
)

// DuplicateBufferConfig configures Repeats.
type DuplicateBufferConfig struct {
	Cold DuplicateCounter
	// Confirm, if set, receives updated cache entries after a flush.
	Confirm func(entries []CacheEntry, now Clock)
	// Lines limits the buffer; 0 means 10,000. When it is full, PostgreSQL answers.
	Lines int
	Early int           // flush early at this many lines; 0 means half of Lines
	Every time.Duration // between flushes; 0 means 1 s
	Keep  int           // duplicates of a row that are kept one by one (sightings.keep_per_key); 0 means 100
	// EarlyKeys, if set, also flushes at this many keys. A key counts once in Every, so a retry loop is still summed up.
	EarlyKeys int
	// EarlyWithin, if set, is the time in which those keys must come. Slower ones wait for the periodic flush.
	EarlyWithin time.Duration
	// Wait limits how long a request waits for its key's flush; 0 means 500 ms.
	Wait time.Duration
	Log  *slog.Logger // nil: nothing is logged
}

// DuplicateBufferStats holds counters since process start, and the buffer size.
type DuplicateBufferStats struct {
	Answered int64 // duplicates buffered
	Flushed  int64 // duplicates that PostgreSQL counted
	Lost     int64 // duplicates rejected by PostgreSQL or left at shutdown
	Failed   int64 // flushes that ended with an error
	Full     int64 // duplicates refused by a full buffer
	Lines    int   // currently buffered
}

// DuplicateBuffer buffers duplicates answered from the cache until PostgreSQL has counted them. It
// flushes periodically, when filling up, before a key goes to PostgreSQL, and on Close.
type DuplicateBuffer struct {
	cfg  DuplicateBufferConfig
	wake chan struct{} // requests an early flush
	turn chan struct{} // held by one background flush
	stop chan struct{}
	done chan struct{}

	mu   sync.Mutex
	rows map[scopedKey][]*bufferedRow // several per key only if it was registered again
	// These lists of *bufferedRow, oldest first, avoid scanning all rows under mu.
	unsent   list.List // rows with unsent lines
	idle     list.List // rows with nothing pending
	held     int       // lines, those in flight too
	rowCount int
	tick     int64
	closed   bool
	now      Clock // of the latest flush that was counted
	stats    DuplicateBufferStats

	added    int              // lines since the last background flush
	keys     int              // towards EarlyKeys
	keysFrom time.Time        // when the first of them came
	lanes    map[string]*lane // by ledger scope
	spare    []*lane
	flushing map[string]bool // scopes with a background flush running
	failing  map[string]bool // scopes whose last background flush failed
}

// NewDuplicateBuffer starts the worker. Close ends it.
func NewDuplicateBuffer(cfg DuplicateBufferConfig) *DuplicateBuffer {
	if cfg.Lines <= 0 {
		cfg.Lines = defaultRepeatLines
	}
	if cfg.Early <= 0 {
		cfg.Early = cfg.Lines / 2
	}
	if cfg.Every <= 0 {
		cfg.Every = defaultRepeatEvery
	}
	if cfg.Keep <= 0 {
		cfg.Keep = defaultRepeatKeep
	}
	if cfg.Wait <= 0 {
		cfg.Wait = defaultRepeatWait
	}
	if cfg.Confirm == nil {
		cfg.Confirm = func([]CacheEntry, Clock) {}
	}
	cfg.Log = cmp.Or(cfg.Log, slog.New(slog.DiscardHandler))
	r := &DuplicateBuffer{
		cfg: cfg, rows: map[scopedKey][]*bufferedRow{},
		lanes: map[string]*lane{}, flushing: map[string]bool{}, failing: map[string]bool{},
		turn: make(chan struct{}, 1), wake: make(chan struct{}, 1), stop: make(chan struct{}), done: make(chan struct{}),
	}
	go r.work()
	return r
}

// Take buffers a duplicate of f and returns its ordinal: the cached count plus those
// answered here since. ok is false if the buffer is full or closed.
func (r *DuplicateBuffer) Take(f *CacheEntry, c *Request, at time.Time) (number int64, ok bool) {
	return r.take(f, c, at, 0)
}

// take prefers listed, the ordinal from an AttemptCache, which all processes share.
func (r *DuplicateBuffer) take(f *CacheEntry, c *Request, at time.Time, listed int64) (number int64, ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	k := r.find(f)
	if number = listed; listed == 0 || listed > int64(r.cfg.Keep) {
		number = max(listed, k.count(f)+1)
	}
	line := DuplicateLine{
		At: at, TenantFlow: c.TenantFlow, Client: c.Origin.Client, Attempt: c.Origin.Attempt, Source: c.SourceService,
		Count: 1, Bytes: c.Bytes, Named: c.Named,
	}
	if number > int64(r.cfg.Keep) { // counted only, without an event
		line.Client, line.Attempt, line.Source, line.Named = "", "", "", false
	}
	into := k.sum(&line)
	if r.closed || into == nil && r.held >= r.cfg.Lines {
		r.stats.Full++
		return 0, false
	}
	if k == nil || k.tick < r.tick {
		r.countKey(at)
	}
	if k == nil {
		k = r.keep(f)
	}
	if into != nil {
		into.Count++
		into.Bytes += line.Bytes
	} else {
		if len(k.lines) == 0 {
			r.move(k, &r.unsent)
		}
		k.lines = append(k.lines, line)
		k.pending++
		r.held++
		r.added++
	}
	k.entry, k.high, k.tick = *f, max(k.high, number), r.tick
	r.stats.Answered++
	if r.added >= r.cfg.Early {
		r.signal()
	}
	return number, true
}

// countKey asks for an early flush if EarlyKeys have come within EarlyWithin. The caller holds r.mu.
func (r *DuplicateBuffer) countKey(at time.Time) {
	if r.keys == 0 {
		r.keysFrom = at
	}
	r.keys++
	if r.keys != r.cfg.EarlyKeys {
		return
	}

	r.keys = 0
	if r.cfg.EarlyWithin == 0 || at.Sub(r.keysFrom) < r.cfg.EarlyWithin {
		r.signal()
	}
}

// Know records PostgreSQL's count, so the next ordinal exceeds it even if the cache lags.
func (r *DuplicateBuffer) Know(f *CacheEntry) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if f.RetryCount == 0 {
		return
	}
	k := r.find(f)
	if k == nil {
		k = r.keep(f)
	}
	if k.high, k.tick = k.count(f), r.tick; k.pending == 0 {
		r.move(k, &r.idle)
	}
}

// Before flushes the duplicates of keys, so PostgreSQL's next count includes them. It
// gives up after Wait or when ctx ends.
func (r *DuplicateBuffer) Before(ctx context.Context, keys []Key) error {
	if !r.pending(keys) {
		return nil
	}
	ctx, cancel := context.WithTimeoutCause(ctx, r.cfg.Wait, errors.New("no answer within "+r.cfg.Wait.String()))
	defer cancel()
	return r.flushWithin(ctx, keys)
}

func (r *DuplicateBuffer) pending(keys []Key) (some bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.each(keys, func(k *bufferedRow) bool {
		some = k.pending > 0
		return !some
	})
	return some
}

func (r *DuplicateBuffer) clock() Clock {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.now
}

// Stats is a copy of the counts.
func (r *DuplicateBuffer) Stats() DuplicateBufferStats {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.stats
	s.Lines = r.held
	return s
}

// Close stops accepting duplicates and flushes until done or ctx ends.
func (r *DuplicateBuffer) Close(ctx context.Context) error {
	r.mu.Lock()
	already := r.closed
	r.closed = true
	r.mu.Unlock()
	if !already {
		close(r.stop)
	}
	<-r.done
	backoff := retry.WithCappedDuration(min(r.cfg.Every, 1600*time.Millisecond), retry.NewExponential(100*time.Millisecond))
	for attempt := uint64(0); ; attempt++ {
		delay, _ := backoff(attempt)
		err := r.flushWithin(ctx, nil)
		if err == nil && r.Stats().Lines == 0 {
			return nil
		} else if err == nil {
			continue // the shared lane has given lines back
		}
		select {
		case <-ctx.Done():
			return r.leave(err)
		case <-time.After(delay):
		}
	}
}

func (r *DuplicateBuffer) leave(err error) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	left := r.stats.Answered - r.stats.Flushed - r.stats.Lost
	r.stats.Lost += left
	return fmt.Errorf("writing buffered duplicate counts to PostgreSQL: %d are left: %w", left, err)
}

func (r *DuplicateBuffer) signal() {
	select {
	case r.wake <- struct{}{}:
	default:
	}
}

// work flushes until Close.
func (r *DuplicateBuffer) work() {
	defer close(r.done)
	ctx := context.Background()
	ticker := time.NewTicker(r.cfg.Every)
	defer ticker.Stop()
	for {
		select {
		case <-r.stop:
			return
		case <-ticker.C:
			r.mu.Lock()
			r.tick++
			r.forget(r.tick-3, r.rowCount)
			r.mu.Unlock()
			r.startFlushes(ctx, true)
		case <-r.wake:
			r.startFlushes(ctx, false)
		}
	}
}
