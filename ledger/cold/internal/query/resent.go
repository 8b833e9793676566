package query

import (
	"context"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"dedupledger/ledger"
)

// The releases and redrives r of the event d. A receipt of release 0.2.0 has no topic ID.
// "offset 0" keeps the planner from reading all of a partial index, such as that of the releases.
const resendsOfEvent = `
    select coalesce((r.doc->>'sentAt')::timestamptz, r.queued_at)
    from (select * from dedup_resend r where r.doc->>'sha256' = encode(d.payload_sha256, 'hex') offset 0) r
    where (r.doc#>>'{raw,partition}')::integer = d.origin_partition and (r.doc#>>'{raw,offset}')::bigint = d.origin_offset
      and (r.doc->>'rawTopicId')::uuid is not distinct from case when r.doc ? 'rawTopicId' then d.origin_topic end`

// Queued is true if a release or redrive will close the event d, and cannot be taken back.
const Queued = `exists (` + resendsOfEvent + ` and (r.state = 'queued' or r.state = 'sent' and not r.reviewed) offset 0)`

// $1 to $5 describe events.
const resentSQL = `
select (` + resendsOfEvent + ` and r.state = 'sent' and r.doc->>'kind' = 'release'
                 and (r.doc ? 'rawTopicId' or r.doc#>>'{raw,topic}' = d.topic) order by 1 limit 1), ` + Queued + `
from unnest($1::bytea[], $2::uuid[], $3::integer[], $4::bigint[], $5::text[])
     with ordinality d (payload_sha256, origin_topic, origin_partition, origin_offset, topic, n) order by d.n`

// markResent adds what events do not show: when a duplicate was released,
// and that an open item is about to be sent.
func markResent(ctx context.Context, q snapshot, events []*ledger.RecordEvent) error {
	events = slices.DeleteFunc(slices.Clone(events), func(x *ledger.RecordEvent) bool {
		return x.Origin.Ingress != ledger.IngressKafka || x.State == ledger.ActDismissed || x.State == ledger.ActRedriven
	})
	n := len(events)
	if n == 0 {
		return nil
	}
	hashes, ids, partitions, offsets, names := make([][]byte, n), make([][16]byte, n), make([]int32, n), make([]int64, n), make([]string, n)
	for i, x := range events {
		hashes[i], ids[i], partitions[i], offsets[i], names[i] = x.PayloadSHA256[:], x.Origin.Topic, x.Origin.Partition, x.Origin.Offset, x.Topic
	}
	type resent struct {
		ReleasedAt *time.Time
		Queued     bool
	}
	all, err := collectWithKeptPlan(ctx, q, pgx.RowToStructByPos[resent], resentSQL, hashes, ids, partitions, offsets, names)
	for i, r := range all {
		x := events[i]
		x.ReleasedAt = orZero(r.ReleasedAt)
		x.Released, x.Queued = x.State == "" && r.ReleasedAt != nil, x.State == ledger.ActOpen && r.Queued
	}
	return err
}
