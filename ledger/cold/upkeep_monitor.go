package cold

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"dedupledger/ledger"
	"dedupledger/ledger/cold/internal/query"
)

const (
	maxResent = 1000 // keys per run; the gauge saturates here
	maxFlows  = 200  // flows checked for storms
)

const holdWatchSQL = `
update dedup_watch set holder = $1, until = clock_timestamp() + $2
where holder = $1 or until < clock_timestamp() returning seen, clock_timestamp()`

// AcquireMonitorLease takes or renews the retry-loop monitor's lease and returns its saved
// state and PostgreSQL's time. held is false if another process has the lease.
func (l *Ledger) AcquireMonitorLease(ctx context.Context, holder uuid.UUID, lease time.Duration) (seen *ledger.LoopMonitorState, now time.Time, held bool, err error) {
	var text []byte
	err = l.send(ctx, func(sent context.Context, conn *pgxpool.Conn) error {
		rows, _ := conn.Query(sent, holdWatchSQL, holder, lease) // ForEachRow returns the error
		_, err := pgx.ForEachRow(rows, []any{&text, &now}, func() error { held = true; return nil })
		return err
	})
	if err != nil {
		return nil, now, false, l.failed(ctx, "acquiring the retry-loop monitor's lease", err)
	}
	seen = &ledger.LoopMonitorState{}
	if held {
		// Start afresh if another version wrote unreadable state.
		if json.Unmarshal(text, seen) != nil {
			seen = &ledger.LoopMonitorState{}
		}
	}
	return seen, now.UTC(), held, nil
}

const keepWatchSQL = `update dedup_watch set seen = $2::jsonb where holder = $1` //nolint:gosec // no credential

// SaveMonitorState stores the state if holder has the lease.
func (l *Ledger) SaveMonitorState(ctx context.Context, holder uuid.UUID, seen *ledger.LoopMonitorState) error {
	text, err := json.Marshal(seen)
	if err != nil {
		return fmt.Errorf("encoding the retry-loop monitor's state: %w", err)
	}
	_, err = l.exec(ctx, "saving the retry-loop monitor's state", keepWatchSQL, holder, string(text))
	return err
}

// ReleaseMonitorLease lets another process take over immediately.
func (l *Ledger) ReleaseMonitorLease(ctx context.Context, holder uuid.UUID) error {
	_, err := l.exec(ctx, "releasing the retry-loop monitor's lease", `update dedup_watch set until = '-infinity', holder = null where holder = $1`, holder)
	return err
}

const (
	hoursEventsSQL = `dedup_event d where d.seen_at > $1 and d.seen_at <= $2 and d.status in ('SEEN', 'DRIFT') and d.row_first_seen_at is not null`
	keyHashSQL     = `hashtext(d.scope) # hashtext(coalesce(d.row_key, d.key))`
)

// The keys with $3 events from $1 to $2. Nearly all keys have one, so a first pass counts hashes,
// which sort much faster than whole events. The second groups only the keys that it found.
// IS TRUE makes that a hashed subplan, whatever the statistics say.
const resentSQL = `
with frequent as (select x.hash from (select ` + keyHashSQL + ` as hash from ` + hoursEventsSQL + ` order by 1) x group by 1 having count(*) >= $3)
select d.scope, coalesce(d.row_key, d.key), (array_agg(d.flow order by d.seen_at desc))[1], max(d.row_first_seen_at),
       count(*) filter (where ` + query.Held + `), min(d.seen_at), max(d.seen_at), coalesce(` + query.UsualSenderSQL + `, '')
from ` + hoursEventsSQL + ` and exists (select from frequent)
  and ((` + keyHashSQL + `) in (select hash from frequent)) is true
group by 1, 2 having count(*) >= $3
order by 5 desc, 1, 2 limit $4`

// Reads each key's row from its own month.
const resentRowsSQL = `
select w.n, d.retry_count - ` + query.VersionsSQL + `, d.last_seen_at
from unnest($1::text[], $2::text[], $3::bigint[], $4::timestamptz[]) with ordinality w (scope, key, h, first, n)
cross join lateral (
    select d.* from dedup_ledger d
    where d.h = w.h and d.key = w.key and d.scope = w.scope and d.first_seen_at = w.first
    order by d.closed_at is null desc limit 1) d`

// Resent returns the watched keys and those with at least least duplicates in the hour
// before now. The threshold is capped at KeepPerKey.
func (l *Ledger) Resent(ctx context.Context, now time.Time, least int64, watched []ledger.Watched) ([]ledger.Resent, error) {
	rows, _ := l.pool.Query(ctx, resentSQL, now.Add(-time.Hour), now, min(least, int64(l.config.KeepPerKey)), maxResent) // ForEachRow returns the error
	var all []ledger.Resent
	var r ledger.Resent
	known := map[[2]string]bool{}
	if _, err := pgx.ForEachRow(rows, []any{&r.Scope, &r.Key, &r.Flow, &r.First, &r.Events, &r.Oldest, &r.Newest, &r.Sender}, func() error {
		known[[2]string{r.Scope, r.Key}] = true
		all = append(all, r)
		return nil
	}); err != nil {
		return nil, classify("listing resent keys", err)
	}
	for i := range watched {
		w := &watched[i]
		if !known[[2]string{w.Scope, w.Key}] {
			all = append(all, ledger.Resent{Scope: w.Scope, Key: w.Key, Flow: w.Flow, First: w.First, Sender: w.Sender})
		}
	}
	held, err := l.resentRows(ctx, all)
	if err != nil {
		return nil, err
	}
	return l.addDelivered(ctx, held, now, (least+1)/2) // a loop lasts until it falls below half the threshold
}

const deliveredSQL = `
select c.scope, c.key, c.flow, c.sender, c.copies, c.first, c.last
from (` + query.DeliveredLoopsSQL + `) c order by c.copies desc, c.scope, c.key limit $4`

// addDelivered adds the contents that a wide answer has delivered at least least times in the hour before now.
// A key is listed once, with the more frequent of its held and its delivered copies.
func (l *Ledger) addDelivered(ctx context.Context, all []ledger.Resent, now time.Time, least int64) ([]ledger.Resent, error) {
	rows, _ := l.pool.Query(ctx, deliveredSQL, now.Add(-time.Hour), now, least, maxResent) // ForEachRow returns the error
	var r ledger.Resent
	_, err := pgx.ForEachRow(rows, []any{&r.Scope, &r.Key, &r.Flow, &r.Sender, &r.Count, &r.First, &r.Last}, func() error {
		r.First, r.Last = r.First.UTC(), r.Last.UTC()
		r.Events = r.Count
		r.Oldest = r.First
		r.Newest = r.Last

		i := slices.IndexFunc(all, func(known ledger.Resent) bool { return known.Scope == r.Scope && known.Key == r.Key })
		if i < 0 {
			all = append(all, r)
		} else if all[i].Events < r.Events {
			all[i] = r
		}
		return nil
	})
	if err != nil {
		return nil, classify("listing files that an answer delivers again and again", err)
	}
	return all, nil
}

// resentRows adds each row's full duplicate count, without new versions, and omits keys whose row is gone.
func (l *Ledger) resentRows(ctx context.Context, all []ledger.Resent) ([]ledger.Resent, error) {
	if len(all) == 0 {
		return nil, nil
	}
	scopes, keys, digests, firsts := make([]string, len(all)), make([]string, len(all)), make([]int64, len(all)), make([]time.Time, len(all))
	for i := range all {
		scopes[i], keys[i], firsts[i] = all[i].Scope, all[i].Key, all[i].First
		digests[i] = ledger.Key{Scope: all[i].Scope, Key: all[i].Key}.Digest()
	}
	rows, _ := l.pool.Query(ctx, resentRowsSQL, scopes, keys, digests, firsts) // ForEachRow returns the error
	var n, count int64
	var last time.Time
	var found []ledger.Resent
	if _, err := pgx.ForEachRow(rows, []any{&n, &count, &last}, func() error {
		r := all[n-1]
		r.Count, r.Last = count, last.UTC()
		r.First, r.Oldest, r.Newest = r.First.UTC(), r.Oldest.UTC(), r.Newest.UTC()
		found = append(found, r)
		return nil
	}); err != nil {
		return nil, classify("counting the repeats of keys", err)
	}
	return found, nil
}

// Reads the current and previous hour ($1, $2), and for busy flows the previous week ($3). $4
// weights the previous hour to form a sliding hour.
const flowHoursSQL = `
select n.scope, n.repeats, n.alls, w.repeats, w.alls
from (select * from (
          select h.scope, coalesce(sum(` + heldCountSQL + ` * p.part), 0)::float8 as repeats, sum(h.count * p.part)::float8 as alls
          from dedup_hour h cross join lateral (select case when h.hour = $1 then 1 else $4::float8 end as part) p
          where ` + query.ByTime + ` and h.hour in ($1, $2) and h.status <> 'INVALID' group by h.scope) n
      where n.repeats >= $5 order by n.repeats desc, n.scope limit $6) n
cross join lateral (
    select coalesce(sum(` + heldCountSQL + `), 0)::bigint as repeats, coalesce(sum(h.count), 0)::bigint as alls
    from dedup_hour h where h.scope = n.scope and h.hour >= $3 and h.hour < $2 and h.status <> 'INVALID') w
order by n.repeats desc, n.scope`

const heldCountSQL = `case when h.status <> 'NEW' then h.count - coalesce(h.versions, 0) end`

// FlowHours returns the counts of flows with at least least duplicates in the hour before now.
func (l *Ledger) FlowHours(ctx context.Context, now time.Time, least int64) ([]ledger.FlowHours, error) {
	hour := now.UTC().Truncate(time.Hour)
	rest := 1 - now.Sub(hour).Hours()
	rows, _ := l.pool.Query(ctx, flowHoursSQL, hour, hour.Add(-time.Hour), hour.AddDate(0, 0, -7), rest, float64(least), maxFlows) // ForEachRow returns the error
	var all []ledger.FlowHours
	var h ledger.FlowHours
	if _, err := pgx.ForEachRow(rows, []any{&h.TenantFlow, &h.Duplicates, &h.All, &h.EarlierDuplicates, &h.Were}, func() error {
		all = append(all, h)
		return nil
	}); err != nil {
		return nil, classify("listing flows with many duplicates", err)
	}
	return all, nil
}

var openItemsSQL = `
select split_part(d.scope, ':', 1), case d.status when 'DRIFT' then 'drift' else 'invalid' end, count(*)
from ` + query.Queue("null") + ` d where d.state = 'open' group by 1, 2 order by 1, 2`

// OpenItems counts events that await review.
func (l *Ledger) OpenItems(ctx context.Context) ([]ledger.OpenItems, error) {
	all, err := l.openItems.Query(ctx, l.pool, openItemsSQL)
	if err != nil {
		return nil, classify("counting open review items", err)
	}
	return all, nil
}
