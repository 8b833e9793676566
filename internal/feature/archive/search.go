package archive

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"golang.org/x/sync/semaphore"

	"dedupledger/client"
	"dedupledger/internal/feature/archive/store"
	"dedupledger/ledger"
)

// Ledger is the online ledger.
type Ledger interface {
	ledger.Querier
	ReadOnly(ctx context.Context, do func(context.Context, pgx.Tx) error) error
	ResolveOrigins(ctx context.Context, events []ledger.Event) error
}

// Searcher extends the online ledger's queries to the archive. It is safe for concurrent use.
type Searcher struct {
	ledger  Ledger
	store   store.Store
	timeout time.Duration
	log     *slog.Logger
	readers *semaphore.Weighted // bounds memory across requests
	unknown unknownMonths
	losses  atomic.Pointer[knownLosses]
}

// NewSearcher accepts a nil store, and then reports archived months as unavailable.
func NewSearcher(l Ledger, s store.Store, timeout time.Duration, log *slog.Logger) *Searcher {
	return &Searcher{ledger: l, store: s, timeout: timeout, log: log, readers: semaphore.NewWeighted(2 * transfers)}
}

// Querier serves one request. It reads archived months if include is set. skipped lists
// those that its results so far leave out.
func (s *Searcher) Querier(include bool) (q ledger.Querier, skipped func() []client.SkippedMonth) {
	v := &view{Querier: s.ledger, searcher: s, include: include, reasons: map[Month]string{}}
	return v, v.skipped
}

// view always queries PostgreSQL before the catalog. A month dropped in between may then
// be listed twice, but is never missed.
type view struct {
	ledger.Querier
	searcher *Searcher
	include  bool

	mu      sync.Mutex
	reasons map[Month]string
}

func (v *view) skipped() (all []client.SkippedMonth) {
	for _, m := range slices.Sorted(maps.Keys(v.reasons)) {
		all = append(all, client.SkippedMonth{Month: string(m), Reason: v.reasons[m]})
	}
	return all
}

func (v *view) reads() bool { return v.include && v.searcher.store != nil }

// skipAll reports every archived month that q concerns.
func (v *view) skipAll(ctx context.Context, q *search) error {
	bounds, err := v.searcher.bounds(ctx, q)
	if err != nil {
		return err
	}
	months, err := query(ctx, v.searcher.ledger, pgx.RowTo[Month], monthsSQL, bounds...)
	reason := client.SkippedExcluded
	if v.reads() {
		reason = client.SkippedUnsupported
	} else if v.include && len(months) > 0 {
		reason = client.SkippedUnavailable
		v.searcher.log.WarnContext(ctx, "cannot search the archive", "error", ErrNoStore)
	}
	for _, m := range months {
		v.reasons[m] = reason
	}
	if err != nil {
		return err
	}
	return v.skipUnknown(ctx, q)
}

func (v *view) skipUnreadable(ctx context.Context, e *entry, cause error) {
	reason := client.SkippedUnavailable
	if errors.Is(cause, store.ErrFrozen) {
		reason = client.SkippedFrozen
		if state, _ := v.searcher.store.State(ctx, e.name(e.Month)); state == store.Thawing { // frozen, if in doubt
			reason = client.SkippedThawing
		}
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	if reason == client.SkippedUnavailable && v.reasons[e.Month] != reason && ctx.Err() == nil {
		v.searcher.log.WarnContext(ctx, "cannot read an archive file", "file", e.name(e.Month), "error", cause)
	}
	v.reasons[e.Month] = reason
}

// find returns up to q.limit events, and where the next page starts unless this is the last.
func (v *view) find(ctx context.Context, q *search) (events []ledger.Event, next *position, err error) {
	ctx, cancel := context.WithTimeout(ctx, v.searcher.timeout)
	defer cancel()
	files, err := v.plan(ctx, q)
	if err == nil {
		err = v.skipUnknown(ctx, q)
	}
	if err == nil {
		events, next, err = v.readPage(ctx, q, files)
	}
	if errors.Is(err, context.DeadlineExceeded) {
		err = fmt.Errorf("searching the archive: %w", ledger.ErrTimeout)
	}
	if err == nil && len(events) > 0 {
		err = v.searcher.ledger.ResolveOrigins(ctx, events)
	}
	return events, next, err
}

func (v *view) readPage(ctx context.Context, q *search, files []*entry) (events []ledger.Event, next *position, err error) {
	var rows int64
	for read := 0; read < len(files); read += transfers {
		if read >= pageFiles || rows >= pageRows {
			return events, &files[read].position, nil
		}
		batch := files[read:min(read+transfers, len(files))]
		hits, err := v.readFiles(ctx, q, batch)
		if err != nil {
			return nil, nil, err
		}
		for i := range hits {
			if len(events) == q.limit {
				return events, &hits[i].position, nil
			}
			events = append(events, hits[i].Event)
		}
		for _, f := range batch {
			rows += f.Rows
		}
	}
	return events, nil, nil
}

func (v *view) readFiles(ctx context.Context, q *search, files []*entry) ([]hit, error) {
	hits := make([][]hit, len(files))
	err := parallel(ctx, transfers, len(files), func(ctx context.Context, i int) (err error) {
		if err := v.searcher.readers.Acquire(ctx, 1); err != nil {
			return err
		}
		defer v.searcher.readers.Release(1)
		if hits[i], err = v.searcher.readFile(ctx, q, files[i]); err != nil {
			v.skipUnreadable(ctx, files[i], err)
		}
		return nil
	})
	return slices.Concat(hits...), err
}
