package main

import (
	"context"
	"fmt"
	"os"
	"runtime"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"golang.org/x/sync/errgroup"
)

// The shape of the searched ledger. Row n is of partner n mod searchPartners, and each
// partner sends in one flow of one tenant.
const (
	searchMonths   = 36
	searchTenants  = 20
	searchFlows    = 5 // of each tenant
	searchPartners = 5000
)

// history is the generated ledger: rows at even steps, from the start of its first
// month until now. Everything about a row follows from its number.
type history struct {
	rows int
	from time.Time
	step time.Duration
}

func newHistory(rows int, now time.Time) history {
	from := time.Date(now.Year(), now.Month()-searchMonths+1, 1, 0, 0, 0, 0, time.UTC)
	return history{rows, from, (now.Sub(from) / time.Duration(rows)).Truncate(time.Microsecond)}
}

// first is the first row at or after a time; h.rows where there is none.
func (h history) first(at time.Time) int {
	return min(max(int((at.Sub(h.from)+h.step-1)/h.step), 0), h.rows)
}

func (h history) month(i int) time.Time { return h.from.AddDate(0, i, 0) }

func rowTenant(n int) string { return fmt.Sprintf("search%d", n%searchTenants) }

func rowScope(n int) string {
	return fmt.Sprintf("%s:flow%d", rowTenant(n), n/searchTenants%searchFlows)
}

func rowKey(n int) string {
	return fmt.Sprintf("edifact:%d:14/4012345000023:14/%010d", 4098765000000+n%searchPartners, n)
}

// The same in SQL, for the rows from $1 to before $2. The digest is spelled out, because
// PostgreSQL cannot inline dedup_digest.
const generateSQL = `
 (h, first_seen_at, last_seen_at, expires_at, origin_offset, origin_partition, origin_epoch, origin_gate, origin_topic,
  scope, key, payload_sha256, hash_mode, source_service, flow)
select ('x' || encode(substr(sha256(textsend(scope) || '\x00'::bytea || textsend(key)), 1, 8), 'hex'))::bit(64)::bigint,
       at, at, at + interval '720 hours', n, 0, 0, 1, '00000000-0000-0000-0000-000000000001',
       scope, key, sha256(textsend(key)), 'raw', 'gateway', split_part(scope, ':', 2)
from (select n, $3::timestamptz + n * $4::interval as at, 'search' || n % $5 || ':flow' || n / $5 % $6 as scope,
             'edifact:' || 4098765000000 + n % $7 || ':14/4012345000023:14/' || lpad(n::text, 10, '0') as key
      from (select generate_series($1::bigint, $2::bigint - 1) n) numbers offset 0) r`

const searchScopesSQL = `
insert into dedup_scope (scope, gate, max_window)
select 'search' || t || ':flow' || f, 1, 30 * 86400 from generate_series(0, $1 - 1) t, generate_series(0, $2 - 1) f`

// generate fills the months, one per core at a time.
func (h history) generate(ctx context.Context, s *stage) error {
	if _, err := s.pool.Exec(ctx, searchScopesSQL, searchTenants, searchFlows); err != nil {
		return fmt.Errorf("making scopes: %w", err)
	}
	rows, _ := s.pool.Query(ctx, `select substring(indexdef from ' USING .*') from pg_indexes where tablename = 'dedup_ledger'`) // CollectRows has the error
	indexes, err := pgx.CollectRows(rows, pgx.RowTo[string])
	if err != nil {
		return fmt.Errorf("listing the ledger's indexes: %w", err)
	}
	all, ctx := errgroup.WithContext(ctx)
	all.SetLimit(runtime.GOMAXPROCS(0))
	for i := searchMonths - 1; i >= 0; i-- {
		all.Go(func() error { return h.fill(ctx, s, i, indexes) })
	}
	return all.Wait()
}

// fill loads a month that is not there as a table of its own, without a write-ahead log
// and with its indexes last; it is read as any other.
func (h history) fill(ctx context.Context, s *stage, i int, indexes []string) error {
	from, to := h.month(i), h.month(i+1)
	table := "dedup_ledger" + from.Format("_2006_01")
	var missing bool
	err := s.pool.QueryRow(ctx, "select to_regclass($1) is null", table).Scan(&missing)
	do := func(wanted bool, sql string, args ...any) {
		if wanted && err == nil {
			_, err = s.pool.Exec(ctx, sql, args...)
		}
	}
	do(missing, "create unlogged table "+table+" (like dedup_ledger including defaults including constraints including storage) with (autovacuum_enabled = off)")
	do(missing, "alter table "+table+" owner to dedup_owner")
	do(true, "insert into "+table+generateSQL, h.first(from), h.first(to), h.from, h.step, searchTenants, searchFlows, searchPartners)
	do(true, "vacuum analyze "+table)
	for _, index := range indexes {
		do(missing, "create index on "+table+index)
	}
	do(missing, fmt.Sprintf("alter table dedup_ledger attach partition %s for values from ('%s') to ('%s')", table, from.Format(time.RFC3339), to.Format(time.RFC3339)))
	if err != nil {
		return fmt.Errorf("generating %s: %w", table, err)
	}
	say("generated %s, %d months to go", from.Format("2006-01"), i)
	return nil
}

// indexPrefixes runs `dedup months ensure` as an operator would.
func indexPrefixes(ctx context.Context, s *stage) error {
	ensure := s.hub.Owner().With("DEDUP_MONTHS_PREFIX_INDEX=all").Cmd(ctx, "months", "ensure")
	ensure.Stderr = os.Stderr
	if err := ensure.Run(); err != nil {
		return fmt.Errorf("running dedup %s: %w", strings.Join(ensure.Args[1:], " "), err)
	}
	return nil
}
