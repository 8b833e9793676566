package query

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"dedupledger/ledger"
)

// By key: a probe of the hash index per ledger scope and month, and one of the envelopes. $1, $2: digests and
// scopes; $3: keys; $4, $5: from and to. The cursor: $6 the time, $7 scope, $8 key,
// $9 tie, all null on the first page.
const byKeySQL = rowColumns + `
from (select d.* from (select unnest($1::bigint[]) h, unnest($2::text[]) scope) x
cross join lateral (select d.* from dedup_ledger d
    where d.h = x.h and d.scope = x.scope and d.key = any($3::text[]) and d.first_seen_at >= $4 and d.first_seen_at < $5` + inScope + ` offset 0) d
union all select d.* from (select d.* from dedup_ledger d where d.envelope = any($3) and d.first_seen_at >= $4 and d.first_seen_at < $5 offset 0) d
where d.scope = any($2) and d.key <> all($3)` + inScope + `) d` + afterSQL

// By payload, or by the file that it was cut from: $1 hash, $2 tenants (null is all), $3 scope (null is any).
const byPayloadSQL = rowColumns + `
from (select d.* from dedup_ledger d
    where substr(d.payload_sha256, 1, 7) = substr($1::bytea, 1, 7) and d.payload_sha256 = $1 and d.first_seen_at >= $4 and d.first_seen_at < $5
    union all select d.* from dedup_ledger d
    where d.file_hash = substr($1, 1, 8) and d.payload_sha256 <> $1 and d.first_seen_at >= $4 and d.first_seen_at < $5 offset 0) d
where ($2::text[] is null or split_part(d.scope, ':', 1) = any($2)) and ($3::text is null or ` + inScope3 + `)` + andAfterSQL

// AllowBloomSQL lets the rest of a transaction use a month's BRIN index, which has only bitmap scans.
const AllowBloomSQL = `set local enable_bitmapscan = on`

const afterSQL = `
where true` + andAfterSQL

const andAfterSQL = `
  and ($6::timestamptz is null or d.first_seen_at < $6 or d.first_seen_at = $6 and (d.scope, d.key, ` + tie + `) > ($7, $8, $9))
order by d.first_seen_at desc, d.scope, d.key, ` + tie + ` limit $10`

// Registrations finds rows by key, prefix, pattern or payload hash.
func (r *Reader) Registrations(ctx context.Context, q *ledger.RegistrationsQuery) (*ledger.Registrations, error) {
	if err := Authorize(q.Tenants, q.Scope, q.Key, q.Prefix, q.Flow); err != nil {
		return nil, err
	}
	switch {
	case criteria(q) != 1:
		return nil, errCriteria
	case scans(q):
		return r.byPrefix(ctx, q)
	}
	return r.exact(ctx, q)
}

var errCriteria = fmt.Errorf("%w: give exactly one of key, prefix, pattern and payload hash", ledger.ErrQuery)

// criteria counts the ways in which q names a message.
func criteria(q *ledger.RegistrationsQuery) int {
	return len(slices.DeleteFunc([]bool{q.Key != "", q.Prefix != "", q.Pattern != nil, q.PayloadSHA256 != nil}, func(set bool) bool { return !set }))
}

// scans reports whether q looks for a part of a key.
func scans(q *ledger.RegistrationsQuery) bool {
	return q.Prefix != "" || q.Pattern != nil && q.Pattern.Regexp != nil
}

func wholeKeys(q *ledger.RegistrationsQuery) []string {
	if q.Pattern != nil {
		return q.Pattern.Keys
	}
	return []string{q.Key}
}

func (r *Reader) exact(ctx context.Context, q *ledger.RegistrationsQuery) (*ledger.Registrations, error) {
	var hash [32]byte
	if q.PayloadSHA256 != nil {
		hash = *q.PayloadSHA256
	}
	g, err := newPager(q.Page, 3, "exact", q.Scope, strings.Join(wholeKeys(q), " "), hash)
	if err != nil {
		return nil, err
	}
	answer := &ledger.Registrations{}
	err = r.read(ctx, r.Timeout, "looking for registrations", func(ctx context.Context, s snapshot) error {
		rows, err := exactRows(ctx, s, q, g)
		if err != nil {
			return err
		}
		rows, answer.Next = cut(g, rows, func(last *found) string { return g.next(last.FirstSeenAt, last.Scope, last.Key, last.tie) })
		answer.Searched = g.searched()
		answer.Items, err = finishSearch(ctx, s, rows)
		return err
	})
	if err != nil {
		return nil, err
	}
	return answer, nil
}

func exactRows(ctx context.Context, s snapshot, q *ledger.RegistrationsQuery, g *pager) ([]found, error) {
	scopes, err := searchedScopes(ctx, s, q, g)
	if err != nil {
		return nil, err
	}
	till := g.Till
	var at any
	if g.begun {
		till = min(till, g.At+1) // prune later months
		at = micro(g.At)
	}
	page := []any{micro(g.Since), micro(till), at, g.key(0), g.key(1), g.key(2), g.limit + 1}
	if q.PayloadSHA256 != nil {
		names, err := tenantNames(ctx, s, q.Tenants)
		if err != nil {
			return nil, err
		}
		if _, err := s.tx.Exec(ctx, AllowBloomSQL); err != nil {
			return nil, err
		}
		return collect(ctx, s, readFound, byPayloadSQL, append([]any{q.PayloadSHA256[:], names, OrNull(q.Scope)}, page...)...)
	}
	digests, of := probes(scopes, wholeKeys(q))
	return collect(ctx, s, readFound, byKeySQL, slices.Concat([]any{digests, of, wholeKeys(q)}, page, []any{q.Scope, flowOf(q)})...)
}
