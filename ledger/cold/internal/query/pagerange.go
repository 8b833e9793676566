package query

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"dedupledger/ledger"
)

// Scopes lists all ledger scopes.
func (r *Reader) Scopes(ctx context.Context) (scopes []string, err error) {
	err = r.read(ctx, r.Timeout, "listing the scopes", func(ctx context.Context, s snapshot) (err error) {
		scopes, err = collect(ctx, s, pgx.RowTo[string], "select scope from dedup_scope order by scope")
		return err
	})
	return scopes, err
}

// $1: scopes, null is all.
const reachedMonthsSQL = `
select to_timestamp(` + MonthName + `, 'YYYY-MM'), 0::bigint, ` + monthPages + FromMonths + `
  and ` + MonthName + ` >= (select to_char(now() - make_interval(secs => max(max_window)), 'YYYY-MM') from dedup_scope where $1::text[] is null or scope = any($1))
order by 1 desc`

// LiveMonths returns the pages of each month that can hold live rows of scopes (nil means
// all), newest first.
func (r *Reader) LiveMonths(ctx context.Context, scopes []string) (months []ledger.PageRange, err error) {
	err = r.read(ctx, r.Timeout, "listing the months", func(ctx context.Context, s snapshot) (err error) {
		months, err = collect(ctx, s, pgx.RowToStructByPos[ledger.PageRange], reachedMonthsSQL, scopes)
		return err
	})
	return months, err
}

// Reads the parent table, the only one the application may access. The scope is an
// expression so that the planner avoids the prefix index. Closed rows get no tombstone,
// which could overwrite a newer fast-durability reservation.
const pageRangeSQL = rowColumns + `
from dedup_ledger d
where d.first_seen_at >= $1 and d.first_seen_at < $2 and d.ctid >= $3::text::tid and d.ctid < $4::text::tid
  and d.expires_at > $5 and d.closed_at is null and ($6::text[] is null or d.scope || '' = any($6))`

// CacheEntriesIn reads the cache entries of scopes (nil means all) in one snapshot. It
// fails with ledger.ErrTimeout or ledger.ErrUnavailable.
func (r *Reader) CacheEntriesIn(ctx context.Context, in ledger.PageRange, scopes []string) (*ledger.CacheBatch, error) {
	batch := &ledger.CacheBatch{Now: ledger.Clock{Local: time.Now()}}
	err := r.read(ctx, r.Timeout, "reading live rows", func(ctx context.Context, s snapshot) error {
		batch.Now.Postgres = s.now
		rows, err := pageRangeRows(ctx, s, in, scopes)
		for i := range rows {
			addCacheEntry(batch, &rows[i])
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return batch, nil
}

func pageRangeRows(ctx context.Context, s snapshot, in ledger.PageRange, scopes []string) ([]ledger.Found, error) {
	rows, err := collect(ctx, s, readFound, pageRangeSQL,
		in.Month, in.Month.UTC().AddDate(0, 1, 0), pageStart(in.From), pageStart(in.To), s.now, scopes)
	if err != nil {
		return nil, err
	}
	return finish(ctx, s, rows)
}

func pageStart(page int64) string { return fmt.Sprintf("(%d,0)", page) }

// addCacheEntry skips uncommitted records, which could cause a false mismatch:
//
//	A is registered and cached
//	an output rejects A, and its row is closed without a tombstone
//	a copy of A is NEW and finds a live entry of another origin
func addCacheEntry(r *ledger.CacheBatch, row *ledger.Found) {
	if row.Forwarded != ledger.ForwardedNone && row.Forwarded != ledger.ForwardedCommitted {
		r.Uncommitted++
		return
	}
	r.Entries = append(r.Entries, ledger.CacheEntry{
		Scope: row.Scope, Key: row.Key, Origin: row.Origin, PayloadSHA256: row.PayloadSHA256, HashMode: row.HashMode,
		FirstSeenAt: row.FirstSeenAt, ExpiresAt: row.ExpiresAt, RetryCount: row.RetryCount,
	})
}
