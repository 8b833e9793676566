package query

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5"

	"dedupledger/ledger"
)

// FrequentKey is the number of duplicates from which a row's events are summed by key. So at
// most FrequentKey-1 of a row's events are missing from dedup_sum_key.
const FrequentKey = 10

// Held is true unless the event d is a new version, which is no duplicate and makes no loop.
const Held = `d.reason is distinct from '` + ledger.ReasonCorrection + `'`

// VersionsSQL counts the new versions among the duplicates of the ledger row d. Each has an event.
const VersionsSQL = `(select count(*) from dedup_sighting v
    where d.drift_count > 0 and coalesce(v.row_key, v.key) || ' ' || v.scope = d.key || ' ' || d.scope and v.seen_at >= d.first_seen_at - interval '1 hour'
      and v.reason = '` + ledger.ReasonCorrection + `' and v.row_first_seen_at = d.first_seen_at)`

// $3: whether the sums must have hours.
const eventSumsSQL = `
select s.day, s.summed_to from dedup_sum_day s
where s.summed_to > $1 and s.day < $2 and (s.hourly or not $3) and s.outcomes_to = s.summed_to
  and not exists (select from dedup_sum_change c where c.day = s.day and c.earliest < s.summed_to)
order by s.day`

// coverage divides a time range into days that have sums, and the ranges outside those sums.
type coverage struct {
	days        []time.Time
	since, till []time.Time
}

func unsummed(span ledger.Span) coverage {
	return coverage{since: []time.Time{span.Since}, till: []time.Time{span.Until}}
}

func coverageOf(ctx context.Context, s snapshot, span ledger.Span, hourly bool) (c coverage, err error) {
	summed, err := collect(ctx, s, pgx.RowToStructByPos[ledger.Span], eventSumsSQL, span.Since, span.Until, hourly)
	for _, day := range summed {
		c.days = append(c.days, day.Since)
	}
	c.since, c.till = without(span, summed)
	return c, err
}

// without returns the ranges of span that lie outside the sorted parts.
func without(span ledger.Span, parts []ledger.Span) (since, till []time.Time) {
	from := span.Since
	for _, part := range parts {
		if from.Before(part.Since) {
			since, till = append(since, from), append(till, part.Since)
		}
		from = part.Until
	}
	return append(since, from), append(till, span.Until)
}

// unsummedEvents selects columns of the events d that meet MatchesFilter and lie in the
// ranges $8, $9 of a coverage.
func unsummedEvents(columns string) string {
	return `
select d.* from unnest($8::timestamptz[], $9::timestamptz[]) r(since, till) cross join lateral (
    select ` + columns + ` from dedup_event d where d.seen_at >= r.since and d.seen_at < r.till and ` + MatchesFilter + ` offset 0) d`
}

// frequentRowsSQL selects the rows that may have enough duplicates in the range, and some
// others. It takes the parameters of MatchesFilter and then those of frequentArgs.
var frequentRowsSQL = `
select x.scope, x.key, x.first
from (select d.scope, d.key, d.row_first_seen_at as first, d.events from dedup_sum_key d
      where d.day = any($10::timestamptz[]) and ` + ofTenants("$3") + `
      union all ` + unsummedEvents(`d.scope, coalesce(d.row_key, d.key), d.row_first_seen_at, 1::bigint`) + `) x
where x.first is not null group by 1, 2, 3 having sum(x.events) >= $11::bigint`

// rowEventsSQL is the duplicates d of the row c that meet MatchesFilter.
var rowEventsSQL = `(select (e.event).* from dedup_row_events_in(c.scope, c.key, c.first, $1, $2) e) d
where d.status in ('SEEN', 'DRIFT') and ` + MatchesFilter

// frequentArgs returns $8 to $11, to find the rows with at least least events in span.
func frequentArgs(ctx context.Context, s snapshot, span ledger.Span, least int64) (args []any, err error) {
	c := unsummed(span)
	if least >= FrequentKey {
		if c, err = coverageOf(ctx, s, span, false); len(c.days) > 0 {
			least -= FrequentKey - 1
		}
	}
	return []any{c.since, c.till, c.days, least}, err
}
