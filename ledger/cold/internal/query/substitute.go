package query

import (
	"context"

	"github.com/jackc/pgx/v5"

	"dedupledger/internal/core/review"
	"dedupledger/ledger"
)

// $1 to $3: the item's address. A name that several topics have had matches nothing.
const substituteSQL = `
select concat_ws('/', e.topic, e.partition, e."offset"), d.state::text, encode(d.payload_sha256, 'hex')
from dedup_position p
cross join lateral (select d.* from dedup_sighting d
                    where d.origin_topic = p.topic_id and d.origin_partition = $2 and d.origin_offset = $3 and d.state is not null offset 0) d
cross join lateral dedup_equal_drifts(d.scope, coalesce(d.row_key, d.key), d.row_first_seen_at, d.payload_sha256, d.hash_mode, d.canonical_sha256) e
where p.partition = $2 and (p.topic_id::text = $1 or p.topic = $1 and $3 >= ` + NamedFrom + `)
  and d.status = 'DRIFT' and e.gate = 1 and e.state is null and e.seen_at > d.seen_at and ($4::text[] is null or split_part(d.scope, ':', 1) = any($4))
order by e.seen_at desc, e."offset" desc limit 1`

// Substitute returns the newest equal copy of the item at a raw address, or the zero value.
func (r *Reader) Substitute(ctx context.Context, tenants ledger.Tenants, at *ledger.RecordAddress) (found review.Substitute, err error) {
	err = r.filtered(ctx, "looking for an equal copy", &review.Filter{Tenants: tenants}, func(ctx context.Context, s snapshot) error {
		names, err := tenantNames(ctx, s, tenants)
		if err != nil {
			return err
		}
		all, err := collect(ctx, s, pgx.RowToStructByPos[review.Substitute], substituteSQL, at.Topic, at.Partition, at.Offset, names)
		if len(all) > 0 {
			found = all[0]
		}
		return err
	})
	return found, err
}
