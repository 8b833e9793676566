package query

import (
	"context"
	"math"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"dedupledger/internal/core/review"
	"dedupledger/ledger"
)

const maxLoops = 5000

// Rows with at least $12 stored duplicates in the range; $13 limits them.
var loopCandidatesSQL = `
select c.scope, c.key, c.first, e.*
from (` + frequentRowsSQL + `) c
cross join lateral (select min(d.flow), count(*) filter (where ` + Held + `), min(d.seen_at), max(d.seen_at), coalesce(` + UsualSenderSQL + `, '')
    from ` + rowEventsSQL + ` having count(*) >= $12) e
order by 5 desc limit $13`

// For the rows that have more duplicates than events: how many more, and between which times.
// $1 to $4 identify the rows; $5 is sightings.keep_per_key.
const unstoredSQL = `
select w.n, l.retry_count - l.drift_count - e.resends, l.drift_count - e.drifts, coalesce(e.last, w.first), l.last_seen_at
from unnest($1::text[], $2::text[], $3::bigint[], $4::timestamptz[]) with ordinality w (scope, key, h, first, n)
cross join lateral (
    select d.retry_count, d.drift_count, d.last_seen_at from dedup_ledger d
    where d.h = w.h and d.key = w.key and d.scope = w.scope and d.first_seen_at = w.first and d.retry_count > $5::integer limit 1) l
cross join lateral (
    select count(*) filter (where d.status = 'SEEN') as resends, count(*) filter (where d.status = 'DRIFT') as drifts,
           (array_agg(d.seen_at order by d.seen_at))[least(count(*), $5::integer)] as last
    from dedup_row_events_in(w.scope, w.key, w.first, w.first, 'infinity') d) e`

// candidate is a row that may be in a loop.
type candidate struct {
	scope, key, flow string
	sender           string    // if the key names none
	first            time.Time // of the row
	stored           int64     // events in the range, without new versions
	oldest, newest   time.Time // of those
	rest             unstored
}

// unstored are the duplicates that a row only counts.
type unstored struct {
	resends, drifts int64
	from, to        time.Time
}

// before is how many of n came before t, if they came evenly.
func (u *unstored) before(t time.Time, n int64) int64 {
	switch {
	case !t.After(u.from):
		return 0
	case t.After(u.to):
		return max(n, 0)
	}
	return int64(math.Round(float64(max(n, 0)) * float64(t.Sub(u.from)) / float64(u.to.Sub(u.from))))
}

// addLoops counts the loops, and the duplicates that have no event. Otherwise a partner that
// resends one message 50,000 times would rank with 100.
func (p *partnerSums) addLoops(ctx context.Context, s snapshot, args []any, keep int) error {
	all, err := p.candidates(ctx, s, args, max(1, min(p.q.Threshold, int64(keep))))
	if err != nil {
		return err
	}
	if all, err = p.withWatched(ctx, s, all); err != nil || len(all) == 0 {
		return err
	}
	var scopes, keys []string
	var digests []int64
	var firsts []time.Time
	for i := range all {
		c := &all[i]
		scopes, keys, firsts = append(scopes, c.scope), append(keys, c.key), append(firsts, c.first)
		digests = append(digests, ledger.Key{Scope: c.scope, Key: c.key}.Digest())
	}
	_, err = collect(ctx, s, func(r pgx.CollectableRow) (n int, err error) {
		var u unstored
		if err = r.Scan(&n, &u.resends, &u.drifts, &u.from, &u.to); err == nil {
			all[n-1].rest = u
		}
		return n, err
	}, unstoredSQL, scopes, keys, digests, firsts, keep)
	for i := range all {
		p.addLoop(&all[i])
	}
	return err
}

func (p *partnerSums) candidates(ctx context.Context, s snapshot, args []any, least int64) ([]candidate, error) {
	frequent, err := frequentArgs(ctx, s, p.span(), least)
	if err != nil {
		return nil, err
	}
	return collect(ctx, s, func(r pgx.CollectableRow) (c candidate, err error) {
		err = r.Scan(&c.scope, &c.key, &c.first, &c.flow, &c.stored, &c.oldest, &c.newest, &c.sender)
		return c, err
	}, loopCandidatesSQL, slices.Concat(args, frequent, []any{least, maxLoops})...)
}

// withWatched adds the retry-loop monitor's keys, whose events may all precede the range.
func (p *partnerSums) withWatched(ctx context.Context, s snapshot, all []candidate) ([]candidate, error) {
	watched, err := watchedKeys(ctx, s)
	if err != nil {
		return nil, err
	}
	known := map[ledger.Key]bool{}
	for i := range all {
		known[ledger.Key{Scope: all[i].scope, Key: all[i].key}] = true
	}
	for _, w := range watched {
		if known[ledger.Key{Scope: w.Scope, Key: w.Key}] {
			continue
		}
		flowMatches := p.q.Flow == "" || p.q.Flow == w.Flow
		if flowMatches && Authorize(p.q.Tenants, w.Scope) == nil {
			all = append(all, candidate{scope: w.Scope, key: w.Key, flow: w.Flow, sender: w.Sender, first: w.First})
		}
	}
	return all, nil
}

func (p *partnerSums) addLoop(c *candidate) {
	partner := review.PartnerOrSender(c.key, c.sender, c.flow)
	if !slices.Contains([]string{"", partner, review.Partner(c.key, c.flow)}, p.q.Partner) {
		return
	}
	u, end := &c.rest, p.bounds[len(p.bounds)-1]
	between := func(from, to time.Time, n int64) int64 { return u.before(to, n) - u.before(from, n) }
	more := between(p.bounds[0], end, u.resends) + between(p.bounds[0], end, u.drifts)
	if c.stored+more == 0 {
		return
	}
	stats, loops := p.of(ledger.Tenant(c.scope), partner), c.stored+more >= p.q.Threshold
	stats.Estimated = stats.Estimated || more > 0
	for i, to := range p.bounds[1:] {
		from := p.bounds[i]
		t := review.Tally{Resends: between(from, to, u.resends), Drifts: between(from, to, u.drifts)}
		t.Repeats = t.Drifts // a new version and a review item always have an event
		overlaps := c.oldest.Before(to) && !c.newest.Before(from)
		activeInPeriod := t != review.Tally{} || overlaps
		if loops && activeInPeriod {
			t.Loops = 1
		}
		if t != (review.Tally{}) {
			stats.Add(from, t)
		}
	}
	if u.to.After(c.newest) {
		c.newest = u.to
	}
	if loops {
		stats.AddLoop(review.Loop{Scope: c.scope, Key: c.key, Duplicates: c.stored + more, Last: c.newest.UTC()})
	}
}
