package ledger

import (
	"container/list"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/google/uuid"
	"github.com/sethvargo/go-retry"
)

// The bounds of Repeats where its configuration names none.
const (
	defaultRepeatLines = 10_000
	defaultRepeatEvery = time.Second
	defaultRepeatKeep  = 100
	defaultRepeatWait  = 500 * time.Millisecond
	// maxRepeatLines is how many lines one flush has.
	maxRepeatLines = 2000
)

// Repeater is the tier that counts repeats: PostgreSQL.
type Repeater interface {
	// Repeat counts a flush. The errors are those of a chunk; after ErrUnavailable
	// the same flush comes again and counts once.
	Repeat(ctx context.Context, f *RepeatFlush) (*RepeatAnswer, error)
}

// RepeatFlush is what one statement counts. One process sends one at a time.
type RepeatFlush struct {
	Process uuid.UUID
	Number  int64 // 1 and upwards, by process; one that comes again has its number again
	Rows    []RepeatedRow
}

// RepeatedRow is a row and the repeats of it that Redis answered.
type RepeatedRow struct {
	Key           Key // Window is not looked at
	FirstSeenAt   time.Time
	PayloadSHA256 [32]byte // of the repeats, as of the row
	Lines         []RepeatLine
}

// RepeatLine is one repeat, or, with a Count above 1 or without an attempt, so many of
// one account and hour that are only counted.
type RepeatLine struct {
	At              time.Time // Postgres's clock, carried forward
	Account         string    // tenant:flow
	Client, Attempt string
	Source          string
	Count, Bytes    int64
}

// RepeatAnswer is what a flush came to.
type RepeatAnswer struct {
	Now time.Time // Postgres's clock after the locks
	// Again: it was counted before; nothing was written, and Retry is empty.
	Again bool
	// Retry is parallel to the rows: their repeats by now; 0: the row is gone or
	// closed, and the accounts and sightings alone were kept.
	Retry []int64
}

// RepeatsConfig is what Repeats is made of.
type RepeatsConfig struct {
	Cold Repeater
	// Confirm is told the rows' counts after a flush, as facts; nil: nobody is.
	Confirm func(entries []CacheEntry, now Clock)
	// Lines is how many may be held; 0 means 10,000. Who comes then is answered by
	// PostgreSQL.
	Lines int
	Early int           // so many lines do not wait for their second; 0 means half of Lines
	Every time.Duration // between flushes; 0 means 1 s
	Keep  int           // repeats of a row that are kept one by one (sightings.keep_per_key); 0 means 100
	// Wait is how long a call waits until what was answered of its key is counted; 0
	// means 500 ms.
	Wait time.Duration
	Log  *slog.Logger // nil: nothing is logged
}

// RepeatsStats are counts since the start of the process, and what is held now.
type RepeatsStats struct {
	Answered int64 // repeats taken in
	Flushed  int64 // repeats that PostgreSQL counted
	Lost     int64 // repeats that PostgreSQL refuses, or that were left at the end
	Failed   int64 // flushes that ended with an error
	Full     int64 // repeats not taken in, at the bound
	Lines    int   // held now
}

// Repeats holds the repeats that Redis answered until PostgreSQL has counted them:
// every second, when many wait, for a key before that is asked of PostgreSQL,
// and whole at Close.
type Repeats struct {
	cfg     RepeatsConfig
	process uuid.UUID
	turn    chan struct{} // held by who flushes
	wake    chan struct{} // holds one token while there is much to flush
	stop    chan struct{}
	done    chan struct{}

	// With the turn:
	number int64
	stuck  []*batch // flushes without an answer, and halves of a refused one: oldest first

	mu   sync.Mutex
	rows map[scopedKey][]*bufferedRow // of a key; several only where it got another row
	// Every call needs the mutex, so nothing goes through all rows with it. Of *kept, oldest first:
	unsent   list.List // those with lines
	idle     list.List // those of which nothing is pending
	held     int       // lines, those in flight too
	rowCount int
	tick     int64
	closed   bool
	now      Clock // of the latest flush that was counted
	stats    RepeatsStats
}

type scopedKey struct{ scope, key string }

// kept is what is held of a row.
type bufferedRow struct {
	entry   CacheEntry
	high    int64 // the highest number of a repeat that is known
	lines   []RepeatLine
	pending int           // lines without an answer, those in flight too
	tick    int64         // of the last use
	link    *list.Element // in unsent or idle; nil while all its lines are in flight
}

// batch is a flush on its way, with the rows it is of.
type batch struct {
	flush RepeatFlush
	of    []*bufferedRow
}

// NewRepeats starts the worker. Close ends it.
func NewRepeats(cfg RepeatsConfig) *Repeats {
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
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	r := &Repeats{
		cfg: cfg, process: uuid.New(), rows: map[scopedKey][]*bufferedRow{},
		turn: make(chan struct{}, 1), wake: make(chan struct{}, 1), stop: make(chan struct{}), done: make(chan struct{}),
	}
	go r.work()
	return r
}

// Take holds a repeat of the row of f and numbers it: the fact's count and what this
// process has answered since. false: nothing is held, at the bound or after Close.
func (r *Repeats) Take(f *CacheEntry, c *Request, at time.Time) (number int64, ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	k := r.find(f)
	number = f.RetryCount + 1
	if k != nil {
		number = max(number, k.high+1)
	}
	line := RepeatLine{
		At: at, Account: c.Account, Client: c.Origin.Client, Attempt: c.Origin.Attempt, Source: c.SourceService,
		Count: 1, Bytes: c.Bytes,
	}
	if number > int64(r.cfg.Keep) { // it has no sighting
		line.Client, line.Attempt, line.Source = "", "", ""
	}
	into := k.sum(&line)
	if r.closed || into == nil && r.held >= r.cfg.Lines {
		r.stats.Full++
		return 0, false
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
	}
	k.high, k.tick = number, r.tick
	r.stats.Answered++
	if r.held >= r.cfg.Early {
		r.signal()
	}
	return number, true
}

// sum is the line that counts what line does, if it is one that is only counted.
func (k *bufferedRow) sum(line *RepeatLine) *RepeatLine {
	if k == nil || line.Attempt != "" {
		return nil
	}
	for i := range k.lines {
		if l := &k.lines[i]; l.Attempt == "" && l.Account == line.Account && l.At.Truncate(time.Hour).Equal(line.At.Truncate(time.Hour)) {
			return l
		}
	}
	return nil
}

func (r *Repeats) find(f *CacheEntry) *bufferedRow {
	for _, k := range r.rows[scopedKey{f.Scope, f.Key}] {
		if sameRow(&k.entry, f) {
			return k
		}
	}
	return nil
}

// move takes k out of its list, and puts it at the end of another, or of none.
func (r *Repeats) move(k *bufferedRow, to *list.List) {
	if k.link != nil {
		r.unsent.Remove(k.link) // a list leaves alone what is not its own
		r.idle.Remove(k.link)
	}
	if k.link = nil; to != nil {
		k.link = to.PushBack(k)
	}
}

func oldest(l *list.List) *bufferedRow {
	if l.Len() == 0 {
		return nil
	}
	k, _ := l.Front().Value.(*bufferedRow)
	return k
}

// keep makes room for a row. An old one goes for it, so that a tick finds few to drop; when
// there are too many, any that has nothing to flush.
func (r *Repeats) keep(f *CacheEntry) *bufferedRow {
	if r.rowCount >= 2*r.cfg.Lines {
		r.forget(r.tick+1, 1)
	}
	r.forget(r.tick-2, 1)
	k := &bufferedRow{entry: *f}
	at := scopedKey{f.Scope, f.Key}
	r.rows[at] = append(r.rows[at], k)
	r.rowCount++
	return k
}

// forget drops at most so many rows that have nothing to flush and were not used since a
// tick. Until then Redis has been told their count.
func (r *Repeats) forget(before int64, most int) {
	for k := oldest(&r.idle); k != nil && k.tick < before && most > 0; k, most = oldest(&r.idle), most-1 {
		r.move(k, nil)
		r.rowCount--
		at := scopedKey{k.entry.Scope, k.entry.Key}
		if r.rows[at] = slices.DeleteFunc(r.rows[at], func(o *bufferedRow) bool { return o == k }); len(r.rows[at]) == 0 {
			delete(r.rows, at)
		}
	}
}

// Know tells of repeats that PostgreSQL has counted, so that the next number is above
// them, whether or not Redis has been told.
func (r *Repeats) Know(f *CacheEntry) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, k := range r.rows[scopedKey{f.Scope, f.Key}] {
		if k.entry.FirstSeenAt.Equal(f.FirstSeenAt) {
			k.high = max(k.high, f.RetryCount)
		}
	}
}

// Before waits until what was answered of keys is counted, so that what PostgreSQL
// says of them next is not below it. It gives up with ctx, and after Wait.
func (r *Repeats) Before(ctx context.Context, keys []Key) error {
	if !r.pending(keys) {
		return nil
	}
	ctx, cancel := context.WithTimeoutCause(ctx, r.cfg.Wait, errors.New("no answer within "+r.cfg.Wait.String()))
	defer cancel()
	return r.flushWithin(ctx, keys)
}

func (r *Repeats) pending(keys []Key) (some bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.each(keys, func(k *bufferedRow) bool {
		some = k.pending > 0
		return !some
	})
	return some
}

func (r *Repeats) clock() Clock {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.now
}

// Stats is a copy of the counts.
func (r *Repeats) Stats() RepeatsStats {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.stats
	s.Lines = r.held
	return s
}

// Close flushes all, at most until ctx ends. It takes nothing more in.
func (r *Repeats) Close(ctx context.Context) error {
	r.mu.Lock()
	already := r.closed
	r.closed = true
	r.mu.Unlock()
	if !already {
		close(r.stop)
	}
	<-r.done
	backoff := retry.WithCappedDuration(min(r.cfg.Every, 1600*time.Millisecond), retry.NewExponential(100*time.Millisecond))
	for {
		delay, _ := backoff.Next()
		err := r.flushWithin(ctx, nil)
		if err == nil {
			return nil
		}
		select {
		case <-ctx.Done():
			return r.leave(err)
		case <-time.After(delay):
		}
	}
}

func (r *Repeats) leave(err error) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	left := r.stats.Answered - r.stats.Flushed - r.stats.Lost
	r.stats.Lost += left
	return fmt.Errorf("writing buffered duplicate counts to PostgreSQL: %d are left: %w", left, err)
}

func (r *Repeats) signal() {
	select {
	case r.wake <- struct{}{}:
	default:
	}
}

// work flushes until Close. An error is logged when it is the first in a row.
func (r *Repeats) work() {
	defer close(r.done)
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	ticker := time.NewTicker(r.cfg.Every)
	defer ticker.Stop()
	failing := false
	for {
		select {
		case <-r.stop:
			return
		case <-ticker.C:
			r.mu.Lock()
			r.tick++
			r.forget(r.tick-3, r.rowCount)
			r.mu.Unlock()
		case <-r.wake:
			if failing || r.Stats().Lines < r.cfg.Early { // or lines in flight have woken it
				continue // the next tick tries again
			}
		}
		err := r.flush(ctx, nil)
		switch {
		case err != nil && !failing:
			r.cfg.Log.WarnContext(ctx, "cannot write duplicate counts to PostgreSQL; keeping them in memory and retrying", "lines", r.Stats().Lines, "error", err)
		case err == nil && failing:
			r.cfg.Log.InfoContext(ctx, "duplicate counts are reaching PostgreSQL again")
		}
		failing = err != nil
	}
}
