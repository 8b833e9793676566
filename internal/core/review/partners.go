package review

import (
	"cmp"
	"slices"
	"time"

	"dedupledger/ledger"
)

// PartnersQuery ranks partners. Its span is widened to whole periods.
type PartnersQuery struct {
	Filter
	ledger.Page
	By        ledger.By
	Sort      string // resends, review, drifts, deadLetters or loops; otherwise all held messages
	Threshold int64  // duplicates of one key that make a loop
}

// Tally counts a partner's events.
type Tally struct {
	Resends, Drifts, DeadLetters, Loops int64
	Versions, Repeats                   int64 // parts of Drifts, as in ledger.Hour
}

// Period is the tally of an hour, day or month.
type Period struct {
	At time.Time
	Tally
}

// Loop is a key with many duplicates within a span.
type Loop struct {
	Scope, Key string
	Duplicates int64
	Last       time.Time
}

// PartnerStats is what one sender of a tenant has had held.
type PartnerStats struct {
	Tenant, Partner string
	Tally
	Estimated bool
	Periods   []Period // oldest first
	Looping   []Loop
}

// Partners is a page of partners.
type Partners struct {
	Items    []*PartnerStats
	Total    int
	Next     string
	Searched ledger.Span
}

// Add counts t in the total, and in the period that starts at the given time.
func (p *PartnerStats) Add(at time.Time, t Tally) {
	p.AddTotal(t)
	p.AddPeriod(at, t)
}

// AddTotal counts t in the total only. A loop can span periods, so AddLoop counts those.
func (p *PartnerStats) AddTotal(t Tally) { p.add(t) }

// AddPeriod counts t in one period only.
func (p *PartnerStats) AddPeriod(at time.Time, t Tally) {
	i, found := slices.BinarySearchFunc(p.Periods, at, func(x Period, at time.Time) int { return x.At.Compare(at) })
	if !found {
		p.Periods = slices.Insert(p.Periods, i, Period{At: at})
	}
	p.Periods[i].add(t)
	p.Periods[i].Loops += t.Loops
}

func (t *Tally) add(more Tally) {
	t.Resends, t.Drifts, t.DeadLetters = t.Resends+more.Resends, t.Drifts+more.Drifts, t.DeadLetters+more.DeadLetters
	t.Versions, t.Repeats = t.Versions+more.Versions, t.Repeats+more.Repeats
}

// AddLoop counts a loop, and keeps the largest for listing.
func (p *PartnerStats) AddLoop(l Loop) {
	p.Loops++
	p.Looping = append(p.Looping, l)
	slices.SortFunc(p.Looping, func(a, b Loop) int {
		return cmp.Or(cmp.Compare(b.Duplicates, a.Duplicates), cmp.Compare(a.Key, b.Key))
	})
	p.Looping = p.Looping[:min(len(p.Looping), MaxLooping)]
}

// Rank sorts partners, the worst first.
func Rank(all []*PartnerStats, by string) {
	held := func(p *PartnerStats) int64 { return p.Resends + p.Drifts - p.Versions + p.DeadLetters }
	chosen := func(p *PartnerStats) int64 {
		switch by {
		case "resends":
			return p.Outcomes().Resends
		case "review":
			return p.Outcomes().Review
		case "drifts":
			return p.Drifts
		case "deadLetters":
			return p.DeadLetters
		case "loops":
			return p.Loops
		}
		return 0
	}
	slices.SortFunc(all, func(a, b *PartnerStats) int {
		return cmp.Or(cmp.Compare(chosen(b), chosen(a)), cmp.Compare(held(b), held(a)), cmp.Compare(a.Tenant, b.Tenant), cmp.Compare(a.Partner, b.Partner))
	})
}
