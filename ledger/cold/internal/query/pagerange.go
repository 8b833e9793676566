package query

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"dedupledger/ledger"
)

// Scopes lists all ledger scopes. Its errors are those of FactsIn.
func (r *Reader) Scopes(ctx context.Context) (scopes []string, err error) {
	err = r.read(ctx, r.Timeout, "listing the scopes", func(ctx context.Context, s snapshot) (err error) {
		scopes, err = collect(ctx, s, pgx.RowTo[string], "select scope from dedup_scope order by scope")
		return err
	})
	return scopes, err
}

// $1: scopes, null is all.
const reachedMonthsSQL = `
select to_timestamp(` + MonthName + `, 'YYYY-MM'), 0::bigint, coalesce(pg_relation_size(c.oid), 0) / current_setting('block_size')::bigint` + FromMonths + `
  and ` + MonthName + ` >= (select to_char(now() - make_interval(secs => max(max_window)), 'YYYY-MM') from dedup_scope where $1::text[] is null or scope = any($1))
order by 1 desc`

// LiveMonths are the months that a window of the scopes (nil: all) can reach, newest
// first, each with all pages that it has now. Its errors are those of FactsIn.
func (r *Reader) LiveMonths(ctx context.Context, scopes []string) (months []ledger.PageRange, err error) {
	err = r.read(ctx, r.Timeout, "listing the months", func(ctx context.Context, s snapshot) (err error) {
		months, err = collect(ctx, s, pgx.RowToStructByPos[ledger.PageRange], reachedMonthsSQL, scopes)
		return err
	})
	return months, err
}

// Through the parent table, on which alone the application has rights. The scope is
// compared as an expression, or the planner could take the prefix index and read the
// whole scope for each stretch. Closed rows get no tombstone: it would replace the claim
// that a fast call has made on the free key since.
const pageRangeSQL = rowColumns + `
from dedup_ledger d
where d.first_seen_at >= $1 and d.first_seen_at < $2 and d.ctid >= $3::text::tid and d.ctid < $4::text::tid
  and d.expires_at > $5 and d.closed_at is null and ($6::text[] is null or d.scope || '' = any($6))`

// FactsIn reads the facts of the scopes (nil: all) in a stretch, in one short snapshot
// of the primary: a replica could tell of a row that is closed by now. A statement that
// takes too long is a ledger.ErrTimeout, a server that is away a ledger.ErrUnavailable.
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
		in.Month, in.Month.UTC().AddDate(0, 1, 0), fmt.Sprintf("(%d,0)", in.From), fmt.Sprintf("(%d,0)", in.To), s.now, scopes)
	if err != nil {
		return nil, err
	}
	return finish(ctx, s, rows)
}

// remember leaves out a record whose output is not committed, as the filter does. Its
// fact would become a false witness:
//
//	A is registered, and its fact written
//	an output refuses A, and its row is closed without a tombstone
//	a copy of A is NEW and meets a live fact of another origin: "PostgreSQL forgot"
func addCacheEntry(r *ledger.CacheBatch, row *ledger.Found) {
	if row.Forwarded != ledger.ForwardedNone && row.Forwarded != ledger.ForwardedCommitted {
		r.Uncommitted++
		return
	}
	r.Facts = append(r.Facts, ledger.CacheEntry{
		Scope: row.Scope, Key: row.Key, Origin: row.Origin, PayloadSHA256: row.PayloadSHA256, HashMode: row.HashMode,
		FirstSeenAt: row.FirstSeenAt, ExpiresAt: row.ExpiresAt, RetryCount: row.RetryCount,
	})
}
