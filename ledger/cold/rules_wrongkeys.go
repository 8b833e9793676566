package cold

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	"dedupledger/ledger"
	"dedupledger/ledger/cold/internal/query"
)

// An item whose output is not committed cannot be released, so it must not block its partition.
var waitingTopicsSQL = `
select w.key::uuid from jsonb_each(` + query.StoredWaits + `) w
where w.key::uuid = any($1::uuid[]) and exists (
    select from dedup_position p
    left join unnest($1::uuid[], $2::integer[], $3::bigint[]) own (topic_id, partition, committed) using (topic_id, partition)
    join dedup_sighting d on d.origin_topic = p.topic_id and d.origin_partition = p.partition
                         and d.origin_offset < greatest(p.w_offset, own.committed)
    where p.topic_id = w.key::uuid and ` + query.Unsent + ` and ` + query.Awaited("w.value") + `)`

// WaitingTopics returns those topics of the partitions that wait for the items of wrong keys. It takes
// the partitions' committed offsets, which may be ahead of the stored ones.
func (l *Ledger) WaitingTopics(ctx context.Context, committed map[ledger.Partition]int64) (waiting []ledger.TopicID, err error) {
	var ids [][16]byte
	var partitions []int32
	var offsets []int64
	for p, offset := range committed {
		ids = append(ids, p.Topic)
		partitions = append(partitions, p.Partition)
		offsets = append(offsets, offset)
	}

	found, err := column[[16]byte](ctx, l, "looking for the items of wrong keys", waitingTopicsSQL, ids, partitions, offsets)
	for _, id := range found {
		waiting = append(waiting, id)
	}
	return waiting, err
}

var countAwaitedSQL = `
select w.key::uuid, count(*) from jsonb_each($1::text::jsonb) w
join dedup_sighting d on d.origin_topic = w.key::uuid
where ` + query.Unsent + ` and ` + query.Awaited("w.value") + ` group by 1`

// CountAwaited counts the open items of each wait that has any.
func (l *Ledger) CountAwaited(ctx context.Context, waits ledger.ItemWaits) (map[uuid.UUID]int64, error) {
	text, err := json.Marshal(waits)
	if err != nil {
		return nil, fmt.Errorf("encoding the waits of topics: %w", err)
	}
	type count struct {
		TopicID uuid.UUID
		Items   int64
	}
	all, err := scanAll[count](ctx, l, "counting the items of wrong keys", countAwaitedSQL, string(text))

	counts := make(map[uuid.UUID]int64, len(all))
	for _, c := range all {
		counts[c.TopicID] = c.Items
	}
	return counts, err
}

const openItemGroupsSQL = `
select p.topic_id, p.topic, p.partition, ` + query.TenantFlow + `, d.status = 'INVALID', ` + query.IsEqualFile + `,
       count(*), max(d.origin_offset), coalesce(min(d.row_first_seen_at), 'epoch')
from dedup_sighting d join dedup_position p on p.topic_id = d.origin_topic and p.partition = d.origin_partition
where d.state = 'open' and p.retired_at is null and (d.status = 'INVALID' or ` + query.HeldByKey + `)
group by 1, 2, 3, 4, 5, 6`

// ItemGroups sums up the open items of the filtered topics.
func (l *Ledger) ItemGroups(ctx context.Context) ([]ledger.ItemGroup, error) {
	return scanAll[ledger.ItemGroup](ctx, l, "summing up the open items", openItemGroupsSQL)
}

// The rows' counters are exact, while a row keeps only its first events, and those of items and deliveries.
var heldResendsSQL = `
select coalesce(t.name, ''), k.scope, k.n::bigint
from (select d.origin_topic, ` + query.TenantFlow + ` as scope, sum(d.retry_count - (
          select count(*) from dedup_row_events(d.scope, d.key, d.first_seen_at) e, lateral (select (e.event).*) s
          where e.place is not null and not ` + query.HeldAsResend("s") + `)) as n
      from dedup_ledger d
      where d.first_seen_at >= now() - make_interval(secs => (select coalesce(max(max_window), 0) from dedup_scope))
        and d.retry_count > 0 and d.closed_at is null and d.expires_at > now() and d.alias_of is null
      group by 1, 2) k
left join (select topic_id, min(topic::text) as name from dedup_position group by 1) t on t.topic_id = k.origin_topic
where k.n > 0`

// HeldResends counts the copies that live keys have held as resends. It reads all live rows.
func (l *Ledger) HeldResends(ctx context.Context) ([]ledger.HeldResends, error) {
	return scanAll[ledger.HeldResends](ctx, l, "counting the held resends", heldResendsSQL)
}

// scanAll runs a query that may take long, and whose columns are the fields of T.
func scanAll[T any](ctx context.Context, l *Ledger, attempt, sql string, args ...any) (all []T, err error) {
	err = l.scan(ctx, func(tx pgx.Tx) error {
		rows, _ := tx.Query(ctx, sql, args...) // CollectRows returns the error
		all, err = pgx.CollectRows(rows, pgx.RowToStructByPos[T])
		return err
	})
	if err != nil {
		return nil, l.failed(ctx, attempt, err)
	}
	return all, nil
}
