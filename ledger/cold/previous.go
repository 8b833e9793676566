package cold

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5"

	"dedupledger/ledger"
)

const samePayloadSQL = `
select distinct x.i
from unnest($1::integer[], $2::bigint[], $3::text[], $4::text[], $5::bytea[], $6::text[], $7::bytea[])
         x(i, h, scope, key, payload, mode, canonical)
join dedup_scope s on s.scope = x.scope,
lateral (select from dedup_ledger d
         where d.h = x.h and d.key = x.key and d.scope = x.scope
           and d.first_seen_at >= now() - make_interval(secs => s.max_window) - interval '1 hour'
           and d.closed_at is null and d.expires_at > now()
           and (d.payload_sha256 = x.payload or d.hash_mode = x.mode and d.canonical_sha256 = x.canonical)
         limit 1) live`

// SamePayload returns the indexes of the registrations that have a live key with an equal
// payload. It writes and locks nothing.
func (l *Ledger) SamePayload(ctx context.Context, regs []ledger.Registration) ([]int, error) {
	var (
		indexes              []int
		digests              []int64
		scopes, keys, modes  []string
		payloads, canonicals [][]byte
	)
	for i := range regs {
		r := &regs[i]
		for _, k := range r.Keys {
			indexes, digests = append(indexes, i), append(digests, k.Digest())
			scopes, keys, modes = append(scopes, k.Scope), append(keys, k.Key), append(modes, r.HashMode)
			payloads, canonicals = append(payloads, r.PayloadSHA256[:]), append(canonicals, r.CanonicalSHA256[:])
		}
	}
	rows, _ := l.pool.Query(ctx, samePayloadSQL, indexes, digests, scopes, keys, payloads, modes, canonicals) // CollectRows returns the error
	found, err := pgx.CollectRows(rows, pgx.RowTo[int])
	if err != nil {
		return nil, l.failed(ctx, "looking up keys of the previous version", err)
	}
	return found, nil
}

// LatestExpiry returns a time by which all current rows have expired.
func (l *Ledger) LatestExpiry(ctx context.Context) (at time.Time, err error) {
	const query = `select clock_timestamp() + make_interval(secs => coalesce(max(max_window), 0)) from dedup_scope`
	if err := l.pool.QueryRow(ctx, query).Scan(&at); err != nil {
		return at, l.failed(ctx, "reading the scopes' windows", err)
	}
	return at.UTC(), nil
}
