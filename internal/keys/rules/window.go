package rules

import (
	"fmt"
	"sort"
	"time"

	"dedupledger/internal/base/setting"
	"dedupledger/ledger"
)

// The values of window_clock.
const (
	ClockLedger = "ledger" // windows run on PostgreSQL's clock
	ClockRecord = "record" // windows run on the records' timestamps
)

// PurgeNever is the default of purge_after. A Rule and a Flow hold it as zero.
const PurgeNever = "never"

// Window is the time for which a record holds its key under window_clock: record, if it is NEW.
// It is the rule of dedup_record_windows without a database.
type Window struct{ Start, End time.Time }

// WindowOf returns the window of a record with a key that is filtered at now. A timestamp that
// is missing, 0 or in the future counts as now, so no producer can hold a key for ever.
func WindowOf(r *ledger.Registration, now time.Time) Window {
	start := r.RecordTime
	if !start.After(time.Unix(0, 0)) || start.After(now) {
		start = now
	}
	return Window{start, start.Add(r.Keys[0].Window)}
}

// Original compares a record's window with those of its key's NEW records, which are sorted by
// End. If the record is a duplicate, accepted[i] is its original. Otherwise w belongs at index i.
//
// The original is the first that ends after the record's time, unless it starts a whole window later.
func (w Window) Original(accepted []Window) (i int, duplicate bool) {
	i = sort.Search(len(accepted), func(n int) bool { return accepted[n].End.After(w.Start) })
	return i, i < len(accepted) && accepted[i].Start.Before(w.End)
}

// windowRules holds the indexes of the rules that decide window_clock and purge_after.
type windowRules struct{ clock, purge int }

func (w *windowRules) take(i int, r *Rule) {
	first(&w.clock, i, r.WindowClock.Set)
	first(&w.purge, i, r.PurgeAfter.Set)
}

func (w *windowRules) apply(f *Flow, rules []compiled) {
	f.RecordClock, f.PurgeAfter = rules[w.clock].WindowClock.Value == ClockRecord, rules[w.purge].PurgeAfter.Value
}

// Purges reports whether any rule in use sets purge_after to a duration.
func (s *Set) Purges() bool {
	s = s.inUse()
	for i := range s.rules {
		if s.rules[i].PurgeAfter.Value > 0 {
			return true
		}
	}
	return false
}

// shortestOfEntries leaves out the entries of topics.ids that also set the records' clock.
func (s *Set) shortestOfEntries() (shortest Setting[time.Duration]) {
	for _, text := range s.ids {
		e := s.parsed(text)
		isShorter := !shortest.Set || e.Window < shortest.Value
		if e.Window > 0 && isShorter && e.WindowClock != ClockRecord {
			shortest = Setting[time.Duration]{e.Window, true, s.idsAt}
		}
	}
	return shortest
}

func asPurgeAfter(w setting.Written) (time.Duration, error) {
	text, err := w.AsText()
	if err != nil || text == PurgeNever {
		return 0, err
	}
	d, err := setting.DurationWithin(text, MinWindow, MaxWindow)
	if err != nil {
		return 0, fmt.Errorf("%w, or %s", err, PurgeNever)
	}
	return d, nil
}

func purgeSetting(s Setting[time.Duration]) optionalText {
	if s.Value == 0 {
		return stringSetting("purge_after", Setting[string]{PurgeNever, s.Set, s.At})
	}
	return durationSetting("purge_after", s)
}
