package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/url"
	"slices"
	"time"

	"dedupledger/ledger"
)

const (
	searchLeastRows = 1000
	searchWarmUp    = 20   // questions of each line that are not counted
	searchQuestions = 1000 // of each line, unless -for is over first
)

// searchKind is one way to look for row n.
type searchKind struct {
	name  string
	query func(n int) url.Values
}

// A narrow prefix matches two rows and has to visit every month; a partner's fills pages.
func searchKinds() []searchKind {
	cut := func(n, digits int) []string { key := rowKey(n); return []string{key[:len(key)-digits]} }
	return []searchKind{
		{"scope and key", func(n int) url.Values { return url.Values{"scope": {rowScope(n)}, "key": {rowKey(n)}} }},
		{"key in all flows", func(n int) url.Values { return url.Values{"tenant": {rowTenant(n)}, "key": {rowKey(n)}} }},
		{"payload hash", func(n int) url.Values {
			return url.Values{"tenant": {rowTenant(n)}, "payloadSha256": {hexOf(rowKey(n))}}
		}},
		{"narrow prefix in all flows", func(n int) url.Values { return url.Values{"tenant": {rowTenant(n)}, "keyPrefix": cut(n, 4)} }},
		{"scope and a partner's prefix", func(n int) url.Values { return url.Values{"scope": {rowScope(n)}, "keyPrefix": cut(n, 10)} }},
	}
}

// searchSpan is the time that is asked about.
type searchSpan struct {
	name  string
	since string // "": the default
	first int    // the oldest row that is looked for
	goal  time.Duration
}

// search: one auditor asks about random rows, one question after the other, and every
// answer is compared with what was generated. The rows and prefix indexes stay in the
// stage's ledger and would slow registrations, so this phase goes last.
func search(ctx context.Context, s *stage, o options) error {
	if o.rows < searchLeastRows {
		return fmt.Errorf("-rows %d: write at least %d", o.rows, searchLeastRows)
	}
	now := time.Now().UTC()
	h := newHistory(o.rows, now)
	if err := h.prepare(ctx, s); err != nil {
		return err
	}
	for _, span := range []searchSpan{
		{"30 days", "", h.first(now.Add(24*time.Hour - ledger.DefaultSince)), 20 * time.Millisecond},
		{"all months", h.from.Format(time.RFC3339), 0, 100 * time.Millisecond},
	} {
		for _, kind := range searchKinds() {
			took, err := h.measure(ctx, s, kind, span, o.lasts)
			if err != nil {
				return err
			}
			fmt.Printf("%-52s %s   %4d asked   goal p99 ≤ %.0f: %s\n", "search by "+kind.name+", "+span.name, took.text(), len(took), ms(span.goal), met(took.at(.99) <= span.goal))
		}
	}
	return nil
}

func (h history) prepare(ctx context.Context, s *stage) error {
	say("generating %d rows over %d months", h.rows, searchMonths)
	began := time.Now()
	if err := h.generate(ctx, s); err != nil {
		return err
	}
	generated := time.Now()
	if err := indexPrefixes(ctx, s); err != nil {
		return err
	}
	fmt.Printf("%-52s generated in %.0f s, prefix indexes built in %.0f s\n", fmt.Sprintf("%d rows over %d months", h.rows, searchMonths),
		generated.Sub(began).Seconds(), time.Since(generated).Seconds())
	return nil
}

func (h history) measure(ctx context.Context, s *stage, kind searchKind, span searchSpan, lasts time.Duration) (latencies, error) {
	var all latencies
	for began := time.Now(); len(all) <= searchWarmUp || len(all) < searchWarmUp+searchQuestions && time.Since(began) < lasts; {
		n := span.first + rand.IntN(h.rows-span.first)
		q := kind.query(n)
		if span.since != "" {
			q.Set("since", span.since)
		}
		page, took, err := s.registrations(ctx, q)
		if err == nil {
			err = h.verify(page, n, q.Get("keyPrefix"))
		}
		if err != nil {
			return nil, fmt.Errorf("searching for %s: %w", q.Encode(), err)
		}
		all = append(all, took)
	}
	return slices.Sorted(slices.Values(all[searchWarmUp:])), nil
}
