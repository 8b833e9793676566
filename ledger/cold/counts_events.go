package cold

import (
	"context"
	"errors"
	"time"

	"github.com/jackc/pgx/v5"

	"dedupledger/internal/base/pgtimeout"
	"dedupledger/internal/core/docalias"
	"dedupledger/ledger"
	"dedupledger/ledger/cold/internal/query"
)

// Numbers of events that a day's sums lack.
const (
	worthSumming    = 200     // fewer are quicker to read than to sum
	besideBacklog   = 100_000 // fewer wait until the filter has caught up
	summedAtOneTime = 50_000
)

// Events before the returned time have committed, or will fire dedup_event_late, which ignores
// only those less than three seconds old. An open transaction delays the sums by up to ten minutes.
const settledSQL = `
select greatest(least(now(), min(xact_start)), now() - interval '10 minutes') - interval '4 seconds'
from pg_stat_activity where datname = current_database() and backend_type = 'client backend'`

// `dedup tenant erase` takes the same lock.
const lockSumsSQL = `
select pg_try_advisory_xact_lock(hashtext('dedup_sums')), set_config('jit', 'off', true), set_config('work_mem', '32MB', true),
       set_config('enable_seqscan', 'off', true)`

// With $2, it also drops the oldest sums if they are a day old. That corrects what fires no
// trigger, such as a month that was archived.
const dropSumsSQL = `
with changes as (delete from dedup_sum_change returning day, earliest)
delete from dedup_sum_day s
where s.day < now() - ($1::integer + 1) * interval '24 hours' or s.outcomes_to is distinct from s.summed_to
   or exists (select from changes c where c.day = s.day and c.earliest < s.summed_to)
   or $2 and s.day = (select day from dedup_sum_day where begun_at < now() - interval '24 hours' order by begun_at limit 1)`

// The newest of $2 days that lacks $3 events before the time $1, and the range of its next $4 events.
var dueSumSQL = `
select t.day, r.since, coalesce((
    ` + query.BothForms(`select d.seen_at from dedup_event d where d.seen_at > r.since and d.seen_at < r.till
                         order by d.seen_at limit $4::integer + 1`) + `
    order by 1 offset $4 limit 1), r.till)
from (select date_trunc('day', $1::timestamptz, 'UTC') - n * interval '24 hours' from generate_series(0, $2::integer) n) t(day)
left join dedup_sum_day s using (day)
cross join lateral (select coalesce(s.summed_to, t.day) as since, least(t.day + interval '24 hours', $1) as till) r
where (select true from dedup_event d where d.seen_at >= r.since and d.seen_at < r.till offset $3::integer - 1 limit 1)
order by t.day desc limit 1`

// Adds the events from $2 to $3 to the sums of the day $1. $4 is query.FrequentKey. Only today and
// yesterday get hours. Looking up ledger rows is slow, so it is done only for events without a
// retry_number.
var addSumsSQL = `
with s as (
    insert into dedup_sum_day (day, summed_to, outcomes_to, hourly) values ($1, $3, $3, $1::timestamptz > now() - interval '48 hours')
    on conflict (day) do update set summed_to = excluded.summed_to, outcomes_to = excluded.summed_to returning hourly),
hours as (
    select date_bin('1 hour', d.seen_at, $1) as start, split_part(d.scope, ':', 1) as tenant, d.flow, ` + query.PartnerSQL + ` as partner, ` + query.EventTallies + `
    from dedup_event d where d.seen_at >= $2 and d.seen_at < $3 group by 1, 2, 3, 4),
partners as (
    insert into dedup_sum_partner as p (day, hourly, start, tenant, flow, partner, resends, drifts, dead_letters, versions, repeats)
    select $1, false, $1, h.tenant, h.flow, h.partner, sum(h.resends), sum(h.drifts), sum(h.dead_letters), sum(h.versions), sum(h.repeats)
    from hours h group by 4, 5, 6
    union all
    select $1, true, h.* from hours h, s where s.hourly
    order by 2, 3, 4, 6, 5 -- as in the key, so that a scan by it reads each page once
    on conflict on constraint dedup_sum_partner_pkey do update
    set resends = p.resends + excluded.resends, drifts = p.drifts + excluded.drifts, dead_letters = p.dead_letters + excluded.dead_letters,
        versions = p.versions + excluded.versions, repeats = p.repeats + excluded.repeats)
insert into dedup_sum_key as k (day, scope, key, row_first_seen_at, events)
select $1, x.scope, x.key, x.first, x.events
from (select d.scope, coalesce(d.row_key, d.key) as key, d.row_first_seen_at as first, count(*) as events, max(d.retry_number) as number
      from dedup_event d
      where d.seen_at >= $2 and d.seen_at < $3 and d.row_first_seen_at is not null and d.status in ('SEEN', 'DRIFT')
        and (d.retry_number >= $4::bigint or d.retry_number is null) group by 1, 2, 3 offset 0) x
where x.number is not null or x.events >= $4 or coalesce((
    select bool_or(l.retry_count >= $4) from dedup_ledger l
    where l.first_seen_at = x.first
      and l.h = ` + docalias.DigestSQL("x.scope", "x.key") + `), true)
on conflict on constraint dedup_sum_key_pkey do update set events = k.events + excluded.events`

// SumEvents brings up to date the sums that speed up Loops and the ranking of partners. Those
// queries read whatever events the sums lack, so their results do not wait for it.
func (l *Ledger) SumEvents(ctx context.Context) error {
	settled, backlog, err := l.settled(ctx)
	if err == nil {
		err = l.sumEventsBefore(ctx, settled, backlog)
	}
	if err != nil {
		return l.failed(ctx, "summing events", err)
	}
	return nil
}

func (l *Ledger) settled(ctx context.Context) (at time.Time, backlog bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, l.config.StatementTimeout)
	defer cancel()
	err = l.pool.QueryRow(ctx, `select (`+settledSQL+`), (`+query.BacklogSQL+`)`, ledger.MaxChunk).Scan(&at, &backlog)
	return at, backlog, err
}

func (l *Ledger) sumEventsBefore(ctx context.Context, settled time.Time, backlog bool) (err error) {
	least := worthSumming
	if backlog {
		least = besideBacklog
	}
	for renew, more := !backlog, true; more && err == nil; renew = false {
		more, err = l.sumNextEvents(ctx, settled, least, renew)
	}
	return err
}

// sumNextEvents reports false if nothing is due, or if another process is summing.
func (l *Ledger) sumNextEvents(ctx context.Context, settled time.Time, least int, renew bool) (summed bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, 3*l.config.StatementTimeout)
	defer cancel()
	err = pgx.BeginTxFunc(ctx, l.pool, pgtimeout.Write(), func(tx pgx.Tx) error {
		var locked bool
		if err := tx.QueryRow(ctx, lockSumsSQL).Scan(&locked, nil, nil, nil); err != nil || !locked {
			return err
		}
		if _, err := tx.Exec(ctx, dropSumsSQL, summedDays, renew); err != nil {
			return err
		}
		var day, since, till time.Time
		err := tx.QueryRow(ctx, dueSumSQL, settled, summedDays, least, summedAtOneTime).Scan(&day, &since, &till)
		if errors.Is(err, pgx.ErrNoRows) {
			return nil
		} else if err == nil {
			_, err = tx.Exec(ctx, addSumsSQL, day, since, till, query.FrequentKey)
		}
		summed = err == nil
		return err
	})
	return summed, err
}
