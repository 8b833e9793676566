package main

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5"
)

// Nothing looks these keys up, so h only has to be as evenly spread as a real digest.
const preloadSQL = `
insert into dedup_ledger (h, first_seen_at, last_seen_at, expires_at, origin_offset, origin_partition, origin_epoch,
                          origin_gate, origin_topic, scope, key, payload_sha256, hash_mode, flow)
select hashint8extended(i, 1), $3, $3, $4, i, 0, 0, 1, '01000000-0000-0000-0000-000000000000', 'tenant' || i % 8 || ':edifact',
       'edifact:4098765000000:14/4012345000009:14/A' || 1000000000000 + i, sha256(int8send(i)), 'raw', 'edifact'
from (select generate_series($1::bigint, $2::bigint) i) x`

// preload spreads rows over the current and earlier months. It loads them without indexes
// and then builds the same indexes, which leaves those denser than ones that grew. A month's
// bloom index stays, and VACUUM summarizes it.
func preload(ctx context.Context, c *pgx.Conn, rows, months int64) error {
	var drop string
	var build []string
	err := c.QueryRow(ctx, `select 'drop index ' || string_agg(indexrelid::regclass::text, ', '),
		array_agg(replace(pg_get_indexdef(indexrelid), ' ON ONLY ', ' ON '))
		from pg_index where indrelid = 'dedup_ledger'::regclass`).Scan(&drop, &build)
	if err != nil {
		return err
	}
	if _, err := c.Exec(ctx, drop+"; set maintenance_work_mem = '2GB'"); err != nil {
		return err
	}
	now := time.Now().UTC()
	for m := range months {
		month := time.Date(now.Year(), now.Month()-time.Month(m), 1, 0, 0, 0, 0, time.UTC)
		if err := loadMonth(ctx, c, month, rows*m/months, rows*(m+1)/months); err != nil {
			return err
		}
	}
	// Without ANALYZE first, a hash index would be sized by a guess.
	for _, sql := range append([]string{"vacuum analyze dedup_ledger"}, build...) {
		say("%s", sql)
		if _, err := c.Exec(ctx, sql); err != nil {
			return err
		}
	}
	return nil
}

func loadMonth(ctx context.Context, c *pgx.Conn, month time.Time, from, to int64) error {
	const step = 2_000_000

	// The ledger can be that of a release whose functions have numbers.
	const findFunction = "select coalesce(to_regproc('dedup_month'), to_regproc('dedup_month_1'))::text"
	var createMonth string
	if err := c.QueryRow(ctx, findFunction).Scan(&createMonth); err != nil {
		return err
	}
	if _, err := c.Exec(ctx, "select "+createMonth+"($1)", month); err != nil {
		return err
	}
	for ; from < to; from += step {
		last := min(from+step, to)
		if _, err := c.Exec(ctx, preloadSQL, from+1, last, month, month.AddDate(0, 0, 60)); err != nil {
			return err
		}
		say("loaded %d rows", last)
	}
	return nil
}
