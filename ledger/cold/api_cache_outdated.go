package cold

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"dedupledger/ledger"
)

const outdateSQL = `
insert into dedup_outdated_cache as o (tenant_digest, first_seen_to) values ($1, coalesce($2::timestamptz, clock_timestamp()))
on conflict (tenant_digest) do update set first_seen_to = excluded.first_seen_to where o.first_seen_to < excluded.first_seen_to`

// OutdateCache implements ledger.CacheOutdater.
func (l *Ledger) OutdateCache(ctx context.Context, scope string, to time.Time) error {
	_, err := l.exec(ctx, "marking cache entries as outdated", outdateSQL, ledger.TenantDigest(scope), to)
	return err
}

// OutdateCacheIn marks all cache entries of the scope's tenant as outdated, in the transaction
// that is open on conn.
func OutdateCacheIn(ctx context.Context, conn *pgx.Conn, scope string) error {
	if _, err := conn.Exec(ctx, outdateSQL, ledger.TenantDigest(scope), nil); err != nil {
		return fmt.Errorf("marking cache entries as outdated: %w", err)
	}
	return nil
}

// OutdatedCache reads which cache entries must not answer.
func (l *Ledger) OutdatedCache(ctx context.Context) (*ledger.OutdatedCache, error) {
	o := &ledger.OutdatedCache{Tenants: map[int64]time.Time{}}
	var tenant int64
	var to time.Time
	rows, _ := l.pool.Query(ctx, `select tenant_digest, first_seen_to from dedup_outdated_cache`) // ForEachRow returns the error
	if _, err := pgx.ForEachRow(rows, []any{&tenant, &to}, func() error { o.Tenants[tenant] = to; return nil }); err != nil {
		return nil, classify("reading which cache entries are outdated", err)
	}
	return o, nil
}

// CacheMayHaveFormat1 reports whether rows from before the upgrade can still be live. Release 0.1.0
// has cached them in format 1.
func (l *Ledger) CacheMayHaveFormat1(ctx context.Context) (bool, error) {
	var may bool
	err := l.pool.QueryRow(ctx, `select (format1_until > now()) is true from dedup_meta`).Scan(&may)
	if err != nil {
		return false, classify("reading the cache's format", err)
	}
	return may, nil
}
