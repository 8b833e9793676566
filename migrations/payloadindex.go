package migrations

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/jackc/pgx/v5"
)

// The newest month without its part of dedup_ledger_payload_head, the name of that part,
// whether an earlier run finished building it, and the number of such months.
const unindexedMonthSQL = `
select c.relname, c.relname || '_substr_idx',
       exists (select from pg_index where indexrelid = to_regclass(quote_ident(c.relname || '_substr_idx')) and indisvalid), count(*) over ()
from pg_inherits m join pg_class c on c.oid = m.inhrelid
where m.inhparent = 'dedup_ledger'::regclass and not m.inhdetachpending
  and not exists (select from pg_inherits p join pg_index x on x.indexrelid = p.inhrelid
                  where p.inhparent = 'dedup_ledger_payload_head'::regclass and x.indrelid = c.oid)
order by 1 desc limit 1`

// replacePayloadIndex builds the payload B-tree month by month without blocking writes,
// and then drops the hash index. An interrupted run is resumed by the next.
func replacePayloadIndex(ctx context.Context, db *sql.DB, log *slog.Logger) error {
	conn, err := db.Conn(ctx)
	if err != nil {
		return err
	}
	defer func() {
		_, _ = conn.ExecContext(ctx, "select pg_advisory_unlock_all()")
		_ = conn.Close()
	}()
	if needed, err := lockIndexBuild(ctx, conn); err != nil || !needed {
		return err
	}
	for err == nil {
		err = indexNextMonth(ctx, conn, log)
	}
	if errors.Is(err, sql.ErrNoRows) {
		_, err = conn.ExecContext(ctx, "drop index if exists dedup_ledger_payload")
	}
	return err
}

// lockIndexBuild polls, because a waiting statement holds a snapshot that the other
// run's concurrent build would wait for.
func lockIndexBuild(ctx context.Context, conn *sql.Conn) (needed bool, err error) {
	const try = `select to_regclass('dedup_ledger_payload') is not null, pg_try_advisory_lock(hashtext('dedup_payload_index'))`
	for {
		var locked bool
		if err := conn.QueryRowContext(ctx, try).Scan(&needed, &locked); err != nil || locked || !needed {
			return needed, err
		}
		select {
		case <-ctx.Done():
			return false, context.Cause(ctx)
		case <-time.After(200 * time.Millisecond):
		}
	}
}

// indexNextMonth returns sql.ErrNoRows if no month is left.
func indexNextMonth(ctx context.Context, conn *sql.Conn, log *slog.Logger) error {
	var table, index string
	var built bool
	var left int
	if err := conn.QueryRowContext(ctx, unindexedMonthSQL).Scan(&table, &index, &built, &left); err != nil {
		return err
	}
	log.InfoContext(ctx, "building the payload index; it waits for older transactions", "table", table, "months_left", left)
	index = pgx.Identifier{index}.Sanitize()
	var steps []string
	if !built {
		var timeout string // RESET would lose it behind a proxy; see AdaptToProxy
		if err := conn.QueryRowContext(ctx, "select quote_literal(current_setting('lock_timeout'))").Scan(&timeout); err != nil {
			return err
		}
		steps = []string{
			"set lock_timeout = 0", // these waits block no registration
			"drop index concurrently if exists " + index,
			"create index concurrently " + index + " on " + pgx.Identifier{table}.Sanitize() + " (substr(payload_sha256, 1, 7))",
			"set lock_timeout = " + timeout,
		}
	}
	for _, step := range append(steps, "alter index dedup_ledger_payload_head attach partition "+index) {
		if _, err := conn.ExecContext(ctx, step); err != nil {
			return fmt.Errorf("%s: %w", table, err)
		}
	}
	return nil
}
