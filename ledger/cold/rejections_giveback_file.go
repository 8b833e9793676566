package cold

import (
	"context"
	"encoding/hex"
	"slices"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	"dedupledger/internal/core/state"
	"dedupledger/ledger"
)

// The rows that may have delivered the payload $1, which is $2 in hex. It uses the indexes of the search by hash.
const rowsOfPayloadSQL = `
select d.scope::text, coalesce(d.alias_of, d.key)::text, d.first_seen_at from dedup_ledger d
where substr(d.payload_sha256, 1, 7) = substr($1::bytea, 1, 7) and d.payload_sha256 = $1
union
select s.scope, coalesce(s.row_key, s.key), s.row_first_seen_at from dedup_sighting s
where substr(s.payload_sha256, 1, 7) = substr($1::bytea, 1, 7) and s.payload_sha256 = $1 and s.status = 'DRIFT'
union
select r.doc->>'scope', coalesce(r.doc->>'rowKey', r.doc->>'key'), (r.doc->>'firstSeenAt')::timestamptz
from dedup_resend r
where r.doc->>'sha256' = $2 and r.doc ? 'firstSeenAt'`

const deliveriesOfPayloadSQL = deliveryColumns + `
from unnest($1::text[], $2::text[], $3::timestamptz[]) m (scope, key, first)` + deliveriesOfRows + `
where v.payload = $4 and v.gate <> 2
order by m.first desc, v.at desc`

// mostRowsOfFile bounds the work for a payload that came under very many keys.
const mostRowsOfFile = 1000

// findFile returns the one delivery of the caller's tenants that has a file's content. The file's name decides among several.
func (s ActionStore) findFile(ctx context.Context, r *state.Rejection) (*delivery, error) {
	names, err := s.rowsOfFile(ctx, r)
	if err != nil {
		return nil, err
	}
	if len(names.keys) > mostRowsOfFile {
		return nil, &state.SeveralDeliveriesError{}
	}

	rows, _ := s.pool.Query(ctx, deliveriesOfPayloadSQL, names.scopes, names.keys, names.firsts, r.File[:]) // CollectRows returns the error
	all, err := pgx.CollectRows(rows, scanDelivery)
	if err != nil {
		return nil, s.failed(ctx, "listing a file's deliveries", err)
	}
	if len(all) == 0 {
		return nil, state.ErrNoSuchFile
	}

	var places []string
	listed := map[uuid.UUID]bool{} // two rows can have the same release
	for i := range all {
		id := all[i].id()
		if id == r.ID {
			return &all[i], nil
		}
		if !listed[id] {
			places = append(places, all[i].place())
		}
		listed[id] = true
	}
	if len(places) > 1 {
		return nil, &state.SeveralDeliveriesError{Addresses: slices.Compact(places)}
	}
	return &all[0], nil
}

func (s ActionStore) rowsOfFile(ctx context.Context, r *state.Rejection) (*rowNames, error) {
	var names rowNames
	var scope, key string
	var first time.Time
	rows, _ := s.pool.Query(ctx, rowsOfPayloadSQL, r.File[:], hex.EncodeToString(r.File[:])) // ForEachRow returns the error
	_, err := pgx.ForEachRow(rows, []any{&scope, &key, &first}, func() error {
		if r.Tenants.MayTenant(ledger.Tenant(scope)) && len(names.keys) <= mostRowsOfFile {
			names.add(scope, key, new(first))
		}
		return nil
	})
	if err != nil {
		return nil, s.failed(ctx, "looking up a file", err)
	}
	return &names, nil
}
