package migrations

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/jackc/pgx/v5"
)

// onlineIndexes are created ON ONLY their table, so that no migration scans it under a lock.
// The first exists only until `dedup months ensure` replaces it.
const onlineIndexes = `array[to_regclass('dedup_ledger_payload_head'), 'dedup_ledger_alias', 'dedup_ledger_origin', 'dedup_ledger_windows',
	'dedup_sighting_drift', 'dedup_sighting_canonical', 'dedup_sighting_payload_head',
	'dedup_sighting_version', 'dedup_sighting_waiting', 'dedup_sighting_waiting_hash',
	'dedup_sighting_origin', 'dedup_sighting_window', 'dedup_sighting_window_hash', to_regclass('dedup_sighting_any_key'),
	to_regclass('dedup_ledger_envelope'), to_regclass('dedup_sighting_envelope'), to_regclass('dedup_ledger_file'), to_regclass('dedup_sighting_file'),
	to_regclass('dedup_sighting_named'), to_regclass('dedup_ledger_feed'), to_regclass('dedup_sighting_feed')]`

// Each month that lacks its part of an online index, with that part's name and definition.
// Release 0.2.0 may have left a part of the first index under that name. dedup_hour has no months, so its index has no parent.
const unindexedMonthsSQL = `
select c.relname as month, i.relname as parent, substring(pg_get_indexdef(i.oid) from ' USING .*') as definition,
       c.relname || case when i.relname = 'dedup_ledger_payload_head' then '_substr' else regexp_replace(i.relname, '^dedup_[a-z]+', '') end || '_idx' as part
from pg_class i join pg_index o on o.indexrelid = i.oid join pg_inherits m on m.inhparent = o.indrelid join pg_class c on c.oid = m.inhrelid
where i.oid = any(` + onlineIndexes + `) and not m.inhdetachpending
  and not exists (select from pg_inherits p join pg_index x on x.indexrelid = p.inhrelid where p.inhparent = i.oid and x.indrelid = c.oid)
union all
select 'dedup_hour', '', ' (hour) where status like ''%''', 'dedup_hour_time'
where not exists (select from pg_index where indexrelid = to_regclass('dedup_hour_time') and indisvalid)`

// The newest of them, whether an earlier run finished building it, and how many months and parts are left.
const nextPartSQL = `
with u as (` + unindexedMonthsSQL + `)
select u.*, exists (select from pg_index where indexrelid = to_regclass(quote_ident(u.part)) and indisvalid),
       (select count(distinct right(month, 7)) from u), count(*) over ()
from u order by right(u.month, 7) desc, u.parent limit 1`

// A ledger without rows need not wait for `dedup months ensure` to lose the payload B-tree.
const dropEmptyTreeSQL = `
do $$ begin
    perform pg_advisory_xact_lock(hashtext('dedup_months'));
    if not exists (select from pg_inherits where inhparent = 'dedup_ledger'::regclass and pg_relation_size(inhrelid) > 0) then
        drop index if exists dedup_ledger_payload_head;
        perform dedup_payload_bloom(c.relname) from pg_inherits i join pg_class c on c.oid = i.inhrelid
        where i.inhparent = 'dedup_ledger'::regclass and to_regclass(quote_ident(c.relname || '_payload_bloom')) is null;
    end if;
end $$`

// A new ledger has no writers to spare, and concurrent builds would be most of its migration.
const indexNewLedgerSQL = `
do $$ declare u record; begin
    for u in select * from (` + unindexedMonthsSQL + `) m where to_regclass(quote_ident(part)) is null loop
        execute format('create index %I on %I %s', u.part, u.month, u.definition);
        if u.parent <> '' then
            execute format('alter index %I attach partition %I', u.parent, u.part);
        end if;
    end loop;
end $$`

// buildIndexes builds the online indexes month by month without blocking writes, and then
// drops the hash index that one of them replaces. An interrupted run is resumed by the next.
func buildIndexes(ctx context.Context, conn *pgx.Conn, log *slog.Logger, newLedger bool) error {
	if needed, err := lockIndexBuild(ctx, conn); err != nil || !needed {
		return err
	}
	_, err := conn.Exec(ctx, dropEmptyTreeSQL)
	if err == nil && newLedger {
		_, err = conn.Exec(ctx, indexNewLedgerSQL)
	}
	for err == nil {
		err = indexNextMonth(ctx, conn, log)
	}
	if errors.Is(err, pgx.ErrNoRows) {
		_, err = conn.Exec(ctx, "drop index if exists dedup_ledger_payload")
	}
	return err
}

// lockIndexBuild polls, because a waiting statement holds a snapshot that the other
// run's concurrent build would wait for.
func lockIndexBuild(ctx context.Context, conn *pgx.Conn) (needed bool, err error) {
	const try = `select to_regclass('dedup_ledger_payload') is not null or exists (` + unindexedMonthsSQL + `),
		pg_try_advisory_lock(hashtext('dedup_payload_index'))`
	for {
		var locked bool
		if err := conn.QueryRow(ctx, try).Scan(&needed, &locked); err != nil || locked || !needed {
			return needed, err
		}
		select {
		case <-ctx.Done():
			return false, context.Cause(ctx)
		case <-time.After(200 * time.Millisecond):
		}
	}
}

// indexNextMonth returns pgx.ErrNoRows if no month is left.
func indexNextMonth(ctx context.Context, conn *pgx.Conn, log *slog.Logger) error {
	var table, parent, definition, index string
	var built bool
	var months, indexes int
	if err := conn.QueryRow(ctx, nextPartSQL).Scan(&table, &parent, &definition, &index, &built, &months, &indexes); err != nil {
		return err
	}
	log.InfoContext(ctx, "building an index; it waits for older transactions", "table", table, "index", parent,
		"months_left", months, "indexes_left", indexes)
	index = pgx.Identifier{index}.Sanitize()
	var steps []string
	if !built {
		var timeout string // RESET would lose it behind a proxy; see AdaptToProxy
		if err := conn.QueryRow(ctx, "select quote_literal(current_setting('lock_timeout'))").Scan(&timeout); err != nil {
			return err
		}
		steps = []string{
			"set lock_timeout = 0", // these waits block no registration
			"drop index concurrently if exists " + index,
			"create index concurrently " + index + " on " + pgx.Identifier{table}.Sanitize() + definition,
			"set lock_timeout = " + timeout,
		}
	}
	if parent != "" {
		steps = append(steps, "alter index "+pgx.Identifier{parent}.Sanitize()+" attach partition "+index)
	}
	for _, step := range steps {
		if _, err := conn.Exec(ctx, step); err != nil {
			return fmt.Errorf("%s: %w", table, err)
		}
	}
	return nil
}
