package warm

import (
	"context"
	"errors"
	"fmt"
	"time"

	"dedupledger/internal/base/wait"
	"dedupledger/ledger"
)

const (
	rowsPerPage   = 35 // roughly
	maxPages      = 64 // per page range
	perSecond     = 10 // page ranges, if the rate allows
	progressEvery = 5 * time.Second
)

// Source is the ledger, as package cold reads it.
type Source interface {
	LiveMonths(ctx context.Context, scopes []string) ([]ledger.PageRange, error)
	CacheEntriesIn(ctx context.Context, in ledger.PageRange, scopes []string) (*ledger.CacheBatch, error)
}

// Order says what to warm.
type Order struct {
	From   Source
	To     ledger.CacheWriter
	Scopes []string                         // ledger scopes; nil: all
	Rate   int                              // cache entries per second, at least 1
	Say    func(format string, args ...any) // progress, a line at a time
}

// Report counts the entries sent to Redis, which keeps any newer entry it has.
type Report struct {
	Facts       int `json:"facts"`
	Uncommitted int `json:"uncommitted"` // rows left out: see ledger.CacheBatch
}

type run struct {
	*Order
	report            Report
	read, pages       int64
	due, lastProgress time.Time
}

// Run fills the cache until it is done, ctx ends or a store fails. The error includes the
// progress made. Running it again is safe.
func Run(ctx context.Context, o *Order) (*Report, error) {
	months, err := o.From.LiveMonths(ctx, o.Scopes)
	if err != nil {
		return nil, err
	}
	r := &run{Order: o, lastProgress: time.Now()}
	for _, m := range months {
		r.pages += m.To
	}
	o.Say("filling Redis, newest keys first, at most %d a second", o.Rate)
	for _, m := range months {
		if err := r.month(ctx, m); err != nil {
			return nil, fmt.Errorf("stopped after %d cache entries: %w; run `dedup warm` again", r.report.Facts, err)
		}
	}
	return &r.report, nil
}

// month scans backwards, because most duplicates are of recent messages.
func (r *run) month(ctx context.Context, m ledger.PageRange) error {
	step := int64(min(max(r.Rate/perSecond/rowsPerPage, 1), maxPages))
	for to := m.To; to > 0; to -= step {
		in := ledger.PageRange{Month: m.Month, From: max(to-step, 0), To: to}
		if err := r.copyPages(ctx, in); err != nil {
			return err
		}
		r.progress(in)
	}
	return nil
}

// copyPages copies one page range. It throttles before reading, so entries are fresh when
// written.
func (r *run) copyPages(ctx context.Context, in ledger.PageRange) error {
	if err := wait.For(ctx, time.Until(r.due)); err != nil {
		return err
	}
	began := time.Now()
	found, err := r.From.CacheEntriesIn(ctx, in, r.Scopes)
	if err != nil {
		return err
	}
	if _, err := r.To.PutEntries(ctx, found.Now, found.Entries); err != nil && !errors.Is(err, ledger.ErrOver) {
		return err
	}
	r.due = began.Add(time.Duration(len(found.Entries)) * time.Second / time.Duration(r.Rate))
	r.report.Facts += len(found.Entries)
	r.report.Uncommitted += found.Uncommitted
	return nil
}

func (r *run) progress(done ledger.PageRange) {
	r.read += done.To - done.From
	if time.Since(r.lastProgress) >= progressEvery {
		r.lastProgress = time.Now()
		r.Say("%d%% read, %d cache entries, now in %s", 100*r.read/r.pages, r.report.Facts, done.Month.UTC().Format("2006-01"))
	}
}
