package query

import (
	"context"
	"slices"
	"time"

	"dedupledger/ledger"
)

// The rows and events that may be those of an address; see isAt. Only a Kafka address has indexes.
const (
	rowsByOrigin = `select d.* from unnest($1::text[]::uuid[]) t, lateral (select d.* from dedup_ledger d
    where uuid_hash_extended(d.origin_topic, d.origin_partition) / 2 + d.origin_offset / 256 = uuid_hash_extended(t, $2::integer) / 2 + $3::bigint / 256
      and d.origin_topic = t) d`
	sightingsByOrigin = `select (e.event).* from unnest($1::text[]::uuid[]) t, dedup_events_at(t, $2::integer, $3::bigint) e`
)

// $1: digest, $2: scope, $3: key, $4: a record's timestamp, $5: first_seen_at of its row. It selects
// the three windows on each side of the record and the newest, unless the key has fewer than ten.
const nearbyRowsSQL = `
with w as not materialized (select d.* from dedup_ledger d
    where d.h + 0 = $1::bigint and d.window_end is not null and (d.scope, d.key) is not distinct from ($2::text, $3::text))` + rowColumns + `
from ((select * from w where window_end <= dedup_window_start($4, $5) order by window_end desc limit 3)
      union (select * from w where window_end > dedup_window_start($4, $5) order by window_end limit 3)
      union (select * from w order by window_end desc limit 1)) d
where exists (select from w offset 9)`

const nearbySightingsSQL = sightingColumns + `
from (select (e.event).* from unnest($3::timestamptz[]) first, dedup_row_events($1, $2, first) e) d
order by d.seen_at, ` + tie + ` limit $4`

// nearbyEvents returns the windows around q.Near, or no row if the whole history must be read.
func nearbyEvents(ctx context.Context, s snapshot, q *ledger.HistoryQuery, limit int) ([]found, []seen, error) {
	if q.Near.FirstSeenAt.IsZero() {
		return nil, nil, nil
	}
	// Without statistics, sorting all of a key's windows looks as cheap as reading three in order.
	if _, err := s.tx.Exec(ctx, `set local enable_sort = off; set local jit = off`); err != nil {
		return nil, nil, err
	}
	h := ledger.Key{Scope: q.Scope, Key: q.Key}.Digest()
	rows, err := collect(ctx, s, readFound, nearbyRowsSQL, h, q.Scope, q.Key, q.Near.RecordTime, q.Near.FirstSeenAt)
	if err == nil {
		_, err = s.tx.Exec(ctx, `set local enable_sort = on`)
	}
	firsts := make([]time.Time, len(rows))
	for i := range rows {
		firsts[i] = rows[i].FirstSeenAt
	}
	if err != nil || !slices.ContainsFunc(firsts, q.Near.FirstSeenAt.Equal) {
		return nil, nil, err
	}
	sightings, err := collect(ctx, s, readSeen, nearbySightingsSQL, q.Scope, q.Key, firsts, limit)
	return rows, sightings, err
}
