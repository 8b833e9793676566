package cold

import (
	"context"
	"encoding/json"
	"time"

	"github.com/jackc/pgx/v5"

	"dedupledger/internal/core/state"
	"dedupledger/ledger"
)

// It reads four blocks of the index dedup_ledger_origin.
const lastRegisteredSQL = `
select max(d.first_seen_at) from generate_series(greatest($3::bigint / 256 - 3, 0), $3::bigint / 256) block, lateral (
    select d.first_seen_at from dedup_ledger d
    where uuid_hash_extended(d.origin_topic, d.origin_partition) / 2 + d.origin_offset / 256 = uuid_hash_extended($1::text::uuid, $2::integer) / 2 + block
      and d.origin_topic = $1::text::uuid and d.origin_partition = $2::integer and d.origin_offset < $3::bigint and d.alias_of is null offset 0) d`

// LastRegistered returns when the last NEW record shortly before an offset was registered, or
// the zero time if the ledger has none.
func (s ActionStore) LastRegistered(ctx context.Context, p ledger.Partition, before int64) (time.Time, error) {
	var last *time.Time
	err := s.ask(ctx, "looking up deleted records", &last, lastRegisteredSQL, p.Topic.String(), p.Partition, before)
	if last == nil {
		return time.Time{}, err
	}
	return *last, err
}

// A correction's own key may have no row, so its event names the row. An import may have moved a
// file's row to the scope of its document. Any other file has no versions.
const lastVersionsSQL = `
select jsonb_agg(v.version order by x.n)
from rows from (jsonb_to_recordset($1::text::jsonb) as (scope text, keys text[], first timestamptz)) with ordinality x (scope, keys, first, n)
left join lateral (
    select d.scope, coalesce(d.alias_of, d.key) as key from unnest(x.keys) k, dedup_ledger d
    where d.h = dedup_digest(x.scope, k) and d.first_seen_at = x.first and d.scope = x.scope and d.key = k
    union all
    select s.scope, coalesce(s.row_key, s.key) from dedup_key_events(x.scope, x.keys[1], '-infinity') s
    where s.row_first_seen_at = x.first
    union all
    select d.scope, coalesce(d.alias_of, d.key) from dedup_scope s, dedup_ledger d
    where s.scope > split_part(x.scope, ':', 1) || ':' and s.scope < split_part(x.scope, ':', 1) || ';'
      and d.h = dedup_digest(s.scope, x.keys[1]) and d.first_seen_at = x.first
      and d.scope = s.scope and d.key = x.keys[1]
    limit 1) m on m.key not like 'file:%'
left join lateral (
    select jsonb_build_object(
        'raw', coalesce(v.release->'raw', jsonb_build_object(
            'topic', (select min(p.topic) from dedup_position p where p.topic_id = v.topic),
            'partition', v.partition, 'offset', v."offset")),
        'sha256', encode(v.payload, 'hex'), 'account', split_part(x.scope, ':', 1) || ':' || v.flow, 'keys', v.keys,
        'recordTime', coalesce(v.record_time, (select e.record_time from dedup_event_sent(v.release) e))) as version
    from (select v.*, min(v.at) over (partition by v.topic, v.partition, v."offset") as first_at
          from dedup_versions(m.scope, m.key, x.first) v) v
    where v.how in ('correction', 'release') and not v.rejected and not v.other_message
    order by case when v.release ? 'repeats' then v.first_at else v.at end desc, v."offset" desc
    limit 1) v on true`

// LastVersions returns the last delivered version of each record's document, or nil where the
// first one is still current.
func (s ActionStore) LastVersions(ctx context.Context, of []state.Delivered) (last []*state.Version, err error) {
	doc, err := json.Marshal(of)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, s.config.StatementTimeout)
	defer cancel()
	err = pgx.BeginTxFunc(ctx, s.pool, pgx.TxOptions{AccessMode: pgx.ReadOnly}, func(tx pgx.Tx) error {
		if _, err := tx.Exec(ctx, `set local enable_seqscan = off; set local enable_bitmapscan = off; set local jit = off`); err != nil {
			return err
		}
		return tx.QueryRow(ctx, lastVersionsSQL, string(doc)).Scan(&last)
	})
	if err != nil {
		return nil, s.failed(ctx, "looking up later versions", err)
	}
	return last, nil
}
