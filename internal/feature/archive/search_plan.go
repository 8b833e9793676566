package archive

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"

	"dedupledger/ledger"
)

const (
	probes    = 32      // index files read at once
	pageFiles = 256     // a page reads at most this many files,
	pageRows  = 300_000 // holding about this many rows
)

// search is a query on the archive.
type search struct {
	tenants ledger.Tenants
	scope   string
	span    ledger.Span
	kinds   []string
	terms   []string // values of column to look up in the index; without any, files are scanned
	column  string
	also    string // a second column that may have a term
	prefix  string // of all matching keys
	pattern string // identifies a search for fields
	match   func(*record) bool
	from    position
	limit   int
}

// months returns the first and last month left to search.
func (q *search) months() (first, last Month) {
	first, last = monthOf(q.span.Since), "9999-12"
	if !q.span.Until.IsZero() {
		last = monthOf(q.span.Until.Add(-time.Microsecond))
	}
	if q.from.Month != "" {
		last = min(last, q.from.Month)
	}
	return first, last
}

// $1, $2: months. $3: tenants, null for all.
const (
	inMonthsSQL = `a.month between $1 and $2 and `
	monthsSQL   = `select distinct month from dedup_archive a where state = 'archived' and ` + inMonthsSQL + `
exists (select from dedup_archive_file f where f.sequence = a.sequence and ($3::text[] is null or f.tenant = any($3)))`

	indexesSQL = entriesSQL + inMonthsSQL + `f.tenant = '' and ($3::text[] is null or exists (
select from dedup_archive_file t where t.sequence = f.sequence and t.tenant = any($3) and t.ordinal between f.first_ordinal and f.ordinal))`

	// $4: kinds. $5 to $7: the position to start at. $8: limit. $9, $10: the index's candidates.
	filesSQL = entriesSQL + inMonthsSQL + `($3::text[] is null or f.tenant = any($3)) and f.kind = any($4)
and (a.month <> $5 or (f.sequence, f.ordinal) >= ($6, $7))`
	candidatesSQL = ` and (f.sequence, f.ordinal) in (select * from unnest($9::int[], $10::int[]))`

	// A skip scan of the index on tenant.
	tenantsSQL = `with recursive t(tenant) as (select ''::text collate "C" union all
select (select min(f.tenant) from dedup_archive_file f where f.tenant > t.tenant) from t where t.tenant is not null)
select tenant from t where tenant <> ''`
)

func query[T any](ctx context.Context, l Ledger, scan pgx.RowToFunc[T], sql string, args ...any) (all []T, err error) {
	err = l.ReadOnly(ctx, func(ctx context.Context, tx pgx.Tx) error {
		all, err = collect(ctx, tx, scan, sql, args...)
		return err
	})
	return all, err
}

// bounds returns $1 to $3. This is where tenant access is enforced.
func (s *Searcher) bounds(ctx context.Context, q *search) ([]any, error) {
	first, last := q.months()
	var names []string
	switch only, single := q.tenants.OnlyTenant(); {
	case q.scope != "" && q.scope != ledger.UnreadableScope:
		names = []string{ledger.Tenant(q.scope)}
	case q.tenants.AllTenants():
		return []any{string(first), string(last), names}, nil
	case single:
		names = []string{only}
	default:
		var err error
		if names, err = query(ctx, s.ledger, pgx.RowTo[string], tenantsSQL); err != nil {
			return nil, err
		}
	}
	allowed := []string{}
	for _, name := range names {
		if name != noTenant && q.tenants.MayTenant(name) {
			allowed = append(allowed, name)
		}
	}
	return []any{string(first), string(last), allowed}, nil
}

// plan returns the files that the next page may read, in order, and one more if there is one.
func (v *view) plan(ctx context.Context, q *search) ([]*entry, error) {
	bounds, err := v.searcher.bounds(ctx, q)
	if err != nil {
		return nil, err
	}
	sql, args := filesSQL, slices.Concat(bounds, []any{q.kinds, string(q.from.Month), q.from.Sequence, q.from.Ordinal, pageFiles + 1})
	if len(q.terms) > 0 {
		sequences, ordinals, err := v.candidates(ctx, q, bounds)
		if err != nil || len(ordinals) == 0 {
			return nil, err
		}
		sql, args = sql+candidatesSQL, append(args, sequences, ordinals)
	}
	files, err := query(ctx, v.searcher.ledger, scanEntry, sql+entriesOrder+" limit $8", args...)
	if len(files) > 0 && files[0].Sequence == q.from.Sequence && files[0].Ordinal == q.from.Ordinal {
		files[0].Row = q.from.Row
	}
	return files, err
}

func (v *view) candidates(ctx context.Context, q *search, bounds []any) (sequences []int32, ordinals []int, err error) {
	indexes, err := query(ctx, v.searcher.ledger, scanEntry, indexesSQL, bounds...)
	if err != nil {
		return nil, nil, err
	}
	var mu sync.Mutex
	err = parallel(ctx, probes, len(indexes)*len(q.terms), func(ctx context.Context, i int) error {
		x := indexes[i/len(q.terms)]
		found, err := probe(ctx, v.searcher.store, x, []byte(q.terms[i%len(q.terms)]))
		if err != nil {
			v.skipUnreadable(ctx, x, err)
		}
		mu.Lock()
		defer mu.Unlock()
		for _, ordinal := range found {
			sequences, ordinals = append(sequences, x.Sequence), append(ordinals, ordinal)
		}
		return nil
	})
	return sequences, ordinals, err
}
