package cold

import (
	"context"
	"slices"

	"github.com/jackc/pgx/v5/pgtype/zeronull"

	"dedupledger/internal/core/state"
)

const (
	originBlock   = 256 // offsets under one entry of the index dedup_ledger_origin
	leftOutBlocks = 32  // that one statement reads
)

// $1 to $5 are the fields of state.LeftOutQuery, and d is the deliveries of one kind.
const leftOutOfD = `(
    select jsonb_agg(x) from (
        select d.account, case when $5::boolean then d.key end as key, count(*) as count, min(d.record_time) as oldest
        from d
        where d.at >= $2::timestamptz and d.at < $3::timestamptz and (d.record_time < $2 or d.record_time >= $4::timestamptz)
          and not exists (select from dedup_in_gap($1::text::uuid, d.origin_partition, d.origin_epoch, d.origin_offset))
        group by 1, 2) x)`

// The first copies in the blocks $7 to $8 of the partition $6.
const firstCopiesLeftOutSQL = `
with d as materialized (
    select d.* from generate_series($7::bigint, $8::bigint) block, lateral (
        select split_part(d.scope, ':', 1) || ':' || d.flow as account, d.key, d.first_seen_at as at, d.record_time,
               d.origin_partition, d.origin_epoch, d.origin_offset
        from dedup_ledger d
        where uuid_hash_extended(d.origin_topic, d.origin_partition) / 2 + d.origin_offset / 256
              = uuid_hash_extended($1::text::uuid, $6::integer) / 2 + block
          and d.origin_topic = $1::text::uuid and d.origin_partition = $6::integer and d.alias_of is null
          and coalesce(d.closed_by, '') not in ('output.rejected', 'orphan', 'separated')
        offset 0) d)
select jsonb_build_object('hasEarlier', exists (select from d where d.at < $2::timestamptz), 'counts', ` + leftOutOfD + `)`

// Corrections and releases. A release takes its record's timestamp from the held copy's event, or
// from the row if it repeats a rejected first copy.
const laterCopiesLeftOutSQL = `
with released as materialized (
    select coalesce(r.doc->>'account', r.doc->>'scope') as account, r.doc->>'key' as key, (r.doc->>'sentAt')::timestamptz as at,
           (r.doc#>>'{raw,partition}')::integer as part, (r.doc#>>'{raw,offset}')::bigint as o
    from dedup_resend r
    where r.state = 'sent' and r.doc->>'kind' = 'release' and r.doc->>'rawTopicId' = $1::text
      and (r.doc->>'sentAt')::timestamptz >= $2::timestamptz
), d as materialized (
    select split_part(s.scope, ':', 1) || ':' || s.flow as account, s.key::text, s.seen_at as at, s.record_time,
           s.origin_partition, s.origin_epoch, s.origin_offset
    from dedup_sighting s
    where s.reason = 'correction' and s.origin_topic = $1::text::uuid and s.seen_at >= $2 and s.seen_at < $3::timestamptz
    union all
    select r.account, r.key, r.at, raw.record_time, r.part, raw.origin_epoch, r.o
    from released r, lateral (
        select s.record_time, s.origin_epoch from dedup_event_at($1::text::uuid, r.part, r.o) s
        union all
        select l.record_time, l.origin_epoch from dedup_ledger l
        where uuid_hash_extended(l.origin_topic, l.origin_partition) / 2 + l.origin_offset / 256
              = uuid_hash_extended($1::text::uuid, r.part) / 2 + r.o / 256
          and (l.origin_topic, l.origin_partition, l.origin_offset) = ($1::text::uuid, r.part, r.o)
        limit 1) raw)
select jsonb_build_object('counts', ` + leftOutOfD + `)`

// LeftOut passes the answer to q to add, in parts. It goes by the ledger's times, as a report does.
// The ledger has no index by time, so it reads each partition's rows backwards until they are older than q.Since.
func (s ActionStore) LeftOut(ctx context.Context, q *state.LeftOutQuery, add func(state.LeftOut)) error {
	fields := []any{q.Topic.String(), q.Since, q.Until, zeronull.Timestamptz(q.TimestampsUntil), q.ByKey}
	count := func(sql string, more ...any) (hasEarlier bool, err error) {
		var answer struct {
			HasEarlier bool            `json:"hasEarlier"`
			Counts     []state.LeftOut `json:"counts"`
		}
		err = s.ask(ctx, "counting the deliveries of a period", &answer, sql, slices.Concat(fields, more)...)
		for _, c := range answer.Counts {
			add(c)
		}
		return answer.HasEarlier, err
	}

	for _, log := range q.Logs {
		first := log.From / originBlock
		for last := log.To / originBlock; last >= first; last -= leftOutBlocks {
			hasEarlier, err := count(firstCopiesLeftOutSQL, log.Partition, max(first, last-leftOutBlocks+1), last)
			if err != nil {
				return err
			}
			if hasEarlier {
				break
			}
		}
	}
	_, err := count(laterCopiesLeftOutSQL)
	return err
}
