package cold

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"dedupledger/internal/core/sweep"
	"dedupledger/ledger"
	"dedupledger/ledger/cold/internal/query"
)

// PurgeStore is the ledger's side of purge.Job.
type PurgeStore struct{ ActionStore }

// Imports are not counted by the hour, and a namespace hides its flows.
const accountsSQL = `
with recursive a(scope) as (
    select min(scope) from dedup_hour
    union all select (select min(h.scope) from dedup_hour h where h.scope > a.scope) from a where a.scope is not null)
select scope from a where scope is not null union select scope from dedup_scope`

// TenantFlows lists every tenant:flow that may have rows or events.
func (s PurgeStore) TenantFlows(ctx context.Context) ([]string, error) {
	return collect(ctx, s.Ledger, "listing flows", pgx.RowTo[string], accountsSQL)
}

// Deleting from an exported or restored month would replace its files with fewer rows.
const purgeTablesSQL = `
select t.parent, to_date(right(c.relname, 7), 'YYYY_MM')::timestamp at time zone 'UTC' as month,
       coalesce(pg_relation_size(c.oid), 0) / current_setting('block_size')::bigint
from unnest($1::text[]) with ordinality t (parent, n)
join pg_inherits i on i.inhparent = t.parent::regclass
join pg_class c on c.oid = i.inhrelid
where not i.inhdetachpending
  and (t.parent <> 'dedup_pack' or exists ( -- its events need a month to go to
      select from pg_inherits e where e.inhrelid = to_regclass('dedup_sighting' || right(c.relname, 8)) and not e.inhdetachpending))
  and right(c.relname, 7) <= to_char(now() at time zone 'UTC', 'YYYY_MM')
  and not exists (select from dedup_archive a where a.month = replace(right(c.relname, 7), '_', '-'))
order by t.n, 2`

// Tables lists the months to purge, in order.
func (s PurgeStore) Tables(ctx context.Context) ([]sweep.Table, error) {
	parents := []string{sweep.Packs, sweep.Rows, sweep.Events}
	return collect(ctx, s.Ledger, "listing months", pgx.RowToStructByPos[sweep.Table], purgeTablesSQL, parents)
}

// Purge deletes from some pages of a table. after holds purge_after in seconds by tenant:flow.
func (s PurgeStore) Purge(ctx context.Context, t sweep.Table, page, pages int64, after map[string]int64) (sweep.Step, error) {
	sql := `select *, (` + query.BacklogSQL + `) from (` + purgeStepSQL(t.Parent) + `) step`
	steps, err := collect(ctx, s.Ledger, "purging", pgx.RowToStructByPos[sweep.Step], sql, ledger.MaxChunk, t.Month, page, pages, jsonText(after))
	if sqlstate(err) == codeLockNotAvailable {
		err = fmt.Errorf("%w: %w", ledger.ErrLocked, err)
	}
	if err != nil {
		return sweep.Step{}, err
	}
	return steps[0], nil
}

// purgeStepSQL returns the counts of a sweep.Step. $2: the month; $3, $4: its pages; $5: purge_after.
func purgeStepSQL(parent string) string {
	if parent == sweep.Packs {
		return `select 0::bigint, 0::bigint, dedup_unpack_expired($2, $3, $4, $5::text::jsonb)`
	}
	return fmt.Sprintf(`select rows, events, 0::bigint from dedup_purge(%t, $2, $3, $4, $5::text::jsonb)`, parent == sweep.Events)
}

// PrepareMonths gives the open months, if they are small, an index that suits the purge.
func (s PurgeStore) PrepareMonths(ctx context.Context) error {
	months, err := collect(ctx, s.Ledger, "listing months", pgx.RowTo[time.Time], `
		select m from generate_series(0, 24) n, lateral (select (date_trunc('month', now() at time zone 'UTC') + n * interval '1 month') at time zone 'UTC') x(m)
		where to_regclass('public.dedup_ledger' || to_char(m at time zone 'UTC', '_YYYY_MM') || '_payload_bloom') is not null`)
	for _, month := range months { // one transaction each, or the locks could deadlock with a registration
		if _, err := collect(ctx, s.Ledger, "replacing a bloom index", pgx.RowTo[bool], `select true from dedup_payload_tree($1)`, month); err != nil {
			return err
		}
	}
	return err
}

// Shrink frees the indexes of a past month that is empty.
func (s PurgeStore) Shrink(ctx context.Context, t sweep.Table) error {
	_, err := collect(ctx, s.Ledger, "truncating an empty month", pgx.RowTo[bool], `select true from dedup_shrink_month($1, $2)`, t.Parent, t.Month)
	return err
}

// Horizon returns PostgreSQL's clock, and the time from which purge_after counts back.
func (s PurgeStore) Horizon(ctx context.Context) (now, horizon time.Time, err error) {
	if err := s.pool.QueryRow(ctx, `select now(), dedup_purge_horizon()`).Scan(&now, &horizon); err != nil {
		return now, horizon, s.failed(ctx, "reading the purge's horizon", err)
	}
	return now, horizon, nil
}

// CaughtUp notes that the group has committed every record that its raw topics held at a time.
func (s PurgeStore) CaughtUp(ctx context.Context, group string, at time.Time) error {
	_, err := collect(ctx, s.Ledger, "noting that the group has caught up", pgx.RowTo[bool], `
		insert into dedup_caught_up as c (group_name, caught_up_at) values ($1, $2)
		on conflict (group_name) do update set caught_up_at = greatest(c.caught_up_at, excluded.caught_up_at) returning true`, group, at)
	return err
}

// Purged tells how far each flow was purged.
func (l *Ledger) Purged(ctx context.Context) ([]ledger.Purged, error) {
	return collect(ctx, l, "reading what was purged", func(r pgx.CollectableRow) (p ledger.Purged, err error) {
		err = r.Scan(&p.Scope, &p.TenantFlow, (*[16]byte)(&p.Partition.Topic), &p.Partition.Partition, &p.Offset, &p.Until)
		return p, err
	}, `select scope, split_part(scope, ':', 1) || ':' || flow, topic_id, partition, to_offset, purged_to from dedup_purged`)
}

func jsonText(seconds map[string]int64) string {
	text, _ := json.Marshal(seconds) // strings and numbers always marshal
	return string(text)
}

func collect[T any](ctx context.Context, l *Ledger, attempt string, read pgx.RowToFunc[T], sql string, args ...any) ([]T, error) {
	ctx, cancel := context.WithTimeout(ctx, l.config.StatementTimeout+l.config.LockTimeout)
	defer cancel()
	rows, _ := l.pool.Query(ctx, sql, args...) // CollectRows returns the error
	all, err := pgx.CollectRows(rows, read)
	if err != nil {
		return nil, l.failed(ctx, attempt, err)
	}
	return all, nil
}
