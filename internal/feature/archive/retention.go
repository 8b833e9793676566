package archive

import (
	"context"
	"fmt"
	"time"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/feature/archive/store"
)

// RetainUntil returns when archive.keep ends for a month. Whole years are calendar years
// from the end of the month's year, as in tax law: 10y keeps 2019-03 until 2030-01-01.
// Any other duration counts from the month's end.
func RetainUntil(m Month, keep time.Duration) time.Time {
	if keep%setting.Year != 0 {
		return m.end().Add(keep)
	}
	return time.Date(m.start().Year()+1+int(keep/setting.Year), time.January, 1, 0, 0, 0, 0, time.UTC)
}

// firstRetained returns the oldest month that archive.keep still covers.
func (a *Archive) firstRetained(now time.Time) Month {
	m := monthOf(now)
	for {
		before := monthOf(m.start().AddDate(0, -1, 0))
		if !RetainUntil(before, a.Retention).After(now) {
			return m
		}
		m = before
	}
}

// keepUntil lets a longer archive.keep extend an export's retention. A shorter one changes nothing.
func (a *Archive) keepUntil(m *manifest) time.Time {
	return later(m.RetainUntil, RetainUntil(m.Month, a.Retention))
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// promisedLock returns the Object Lock that m's files, or m itself, must have. A manifest of
// release 0.2.0 records none; that release counted days from the month's end.
func (a *Archive) promisedLock(m *manifest, itself bool) (mode string, until time.Time) {
	if mode = a.Store.LockMode(); mode != store.Compliance && m.Lock != "" {
		mode = m.Lock
	}
	switch {
	case !m.RetainUntil.IsZero():
		return mode, m.RetainUntil
	case itself:
		return mode, m.CreatedAt.Add(a.Retention)
	}
	return mode, m.Month.end().Add(a.Retention)
}

// retain extends an object's Object Lock unless h covers it already.
func retain(ctx context.Context, s store.Store, name string, h store.Hold, mode string, until time.Time) (changed bool, err error) {
	if h.Covers(mode, until) {
		return false, nil
	}
	if h.Mode == store.Compliance {
		mode = h.Mode
	}
	if err := s.Retain(ctx, name, mode, later(h.Until, until)); err != nil {
		return false, fmt.Errorf("setting Object Lock: %w", err)
	}
	return true, nil
}

// checkExpiry refuses an object that the bucket will delete too early. A zero until means never.
func checkExpiry(name string, h store.Hold, until time.Time) error {
	if h.Expires.IsZero() || !until.IsZero() && !h.Expires.Before(until) {
		return nil
	}
	return fmt.Errorf("a lifecycle rule deletes %s on %s, while it is still needed: see `dedup doctor`", name, h.Expires.UTC().Format(time.DateOnly))
}

// BreaksArchive reports whether a lifecycle rule makes manifests or indexes unreadable.
func BreaksArchive(r store.Rule) bool {
	return r.Freezes && r.Covers(IndexPrefix) || (r.Freezes || r.Expires > 0) && r.Covers(ManifestPrefix)
}

// DeletesWithin reports whether a lifecycle rule deletes files that are younger than age.
func DeletesWithin(r store.Rule, age time.Duration) bool {
	return r.Expires > 0 && r.Expires < age && (r.Covers(DataPrefix) || r.Covers(IndexPrefix))
}
