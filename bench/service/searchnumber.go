package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/url"
	"slices"
	"strconv"
	"time"
)

const numberGoal = 2 * time.Second

// searchNumbers looks for recent control numbers, and reports how much of the range the scans covered.
func (h history) searchNumbers(ctx context.Context, s *stage, lasts time.Duration) error {
	recent, always := h.first(time.Now().AddDate(0, 0, -28)), h.from.Format(time.RFC3339)
	for _, kind := range []searchKind{
		{"30 days", func(int) url.Values { return url.Values{} }},
		{"all months", func(int) url.Values { return url.Values{"since": {always}} }},
		{"all months of a tenant", func(n int) url.Values { return url.Values{"since": {always}, "tenant": {rowTenant(n)}} }},
	} {
		var all latencies
		var missed []int
		for began := time.Now(); len(all) < 5 || time.Since(began) < lasts; {
			n := recent + rand.IntN(h.rows-recent)
			q := kind.query(n)
			q.Set("q", strconv.Itoa(n))
			page, took, err := s.registrations(ctx, q)
			if err != nil {
				return err
			}
			found := len(page.Items) == 1 && page.Items[0].Key == rowKey(n)
			if !found && !slices.Contains(page.Searched.NotCovered, h.from.Add(time.Duration(n)*h.step).Format("2006-01")) {
				return fmt.Errorf("the search for %s returned %+v", q.Encode(), *page)
			}
			all, missed = append(all, took), append(missed, len(page.Searched.NotCovered))
		}
		slices.Sort(all)
		fmt.Printf("%-52s %s   %d to %d months not covered   goal max ≤ %.0f: %s\n", "search by number, "+kind.name, all.text(),
			slices.Min(missed), slices.Max(missed), ms(numberGoal), met(slices.Max(all) <= numberGoal))
	}
	return nil
}

// filterBesideSearches drains a backlog while searches of all months alternate with pauses.
func (h history) filterBesideSearches(ctx context.Context, s *stage) error {
	var t turnTotals
	err := s.drainInTurns(ctx, time.Second, &t, func() error {
		_, _, err := s.registrations(ctx, url.Values{"q": {"RE-2026-0042"}, "since": {h.from.Format(time.RFC3339)}})
		return err
	})
	if err == nil {
		fmt.Printf("%-52s %8.0f msg/s between searches by number, %.0f during one\n", "the filter", t.rate(0), t.rate(1))
	}
	return err
}
