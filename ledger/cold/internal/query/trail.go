package query

import (
	"context"
	"encoding/hex"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"

	"dedupledger/internal/core/review"
	"dedupledger/internal/core/state"
	"dedupledger/ledger"
)

// maxRedrives bounds how often one dead letter is followed back.
const maxRedrives = 20

// The index of aliases by time leaves the aliases of one chunk to read.
const aliasesSQL = `select d.key from dedup_ledger d where d.first_seen_at = $3 and d.alias_of is not null and d.alias_of = $2 and d.scope = $1 order by 1`

// $1 to $4 describe records. It returns the indexes of those that a redrive wrote, each with its
// dead letter. A receipt of release 0.2.0 has no rawTopicId.
const redrivenFrom = `
from unnest($1::bytea[], $2::uuid[], $3::integer[], $4::bigint[]) with ordinality o(sha256, topic, partition, "offset", n)
cross join lateral (
    select r.doc from dedup_resend r
    where r.doc->>'sha256' = encode(o.sha256, 'hex') and r.doc->>'kind' = 'redrive' and r.state = 'sent'
      and ((r.doc->>'toTopicId')::uuid, (r.doc#>>'{to,partition}')::integer, (r.doc#>>'{to,offset}')::bigint) = (o.topic, o.partition, o."offset")
    limit 1) r
cross join lateral (
    select d.* from dedup_sighting d
    where d.state is not null and d.origin_topic = coalesce((r.doc->>'rawTopicId')::uuid, o.topic)
      and d.origin_partition = (r.doc#>>'{raw,partition}')::integer and d.origin_offset = (r.doc#>>'{raw,offset}')::bigint
      and d.status = 'INVALID' and d.payload_sha256 = o.sha256
    limit 1) d
order by o.n`

// The table has a row per replay.
const replaysSQL = `
select r.doc from dedup_replay r
where (r.doc->>'topicId')::uuid = any($1::uuid[]) or r.doc->'rawTopics' ?| $1::uuid[]::text[]
order by (r.doc->>'startedAt')::timestamptz`

// A failed action closes no item, so only its address ties it to a copy: that of the raw record, or
// of the output that a later action sent. $1, $2: the copies' scopes and keys; $3: raw addresses; $4: hashes.
const failuresSQL = auditColumns + `
where d.id in (select a.id from dedup_action a where a.scope = any($1::text[]) and a.key is null and a.detail->>'outcome' = 'failed'
               union all select a.id from dedup_action a where a.scope = any($1) and a.key = any($2::text[]) and a.detail->>'outcome' = 'failed')
  and d.place = any($3::text[] || array(
      select concat_ws('/', r.doc#>>'{held,topic}', r.doc#>>'{held,partition}', r.doc#>>'{held,offset}')
      from dedup_resend r where r.doc->>'sha256' = any($4::text[])))
order by d.id limit 500`

type record struct {
	ledger.Origin
	sha256 [32]byte
}

// Trail follows a message's events, which the caller has had from History.
func (r *Reader) Trail(ctx context.Context, events []ledger.Event) (*review.Trail, error) {
	var records []record
	var topics [][16]byte
	for _, e := range events {
		if e.Row != nil {
			records = append(records, record{e.Row.Origin, e.Row.PayloadSHA256})
		} else if e.Record != nil {
			records = append(records, record{e.Record.Origin, e.Record.PayloadSHA256})
		}
	}
	records = slices.DeleteFunc(records, func(r record) bool { return r.Ingress != ledger.IngressKafka })
	for _, r := range records {
		if !slices.Contains(topics, [16]byte(r.Topic)) {
			topics = append(topics, r.Topic)
		}
	}
	t := &review.Trail{}
	return t, r.read(ctx, r.Timeout, "following a message", func(ctx context.Context, s snapshot) (err error) {
		if i := slices.IndexFunc(events, func(e ledger.Event) bool { return e.Row != nil && e.Row.Origin.Ingress != ledger.IngressAPI }); i >= 0 {
			row := events[i].Row
			if t.Aliases, err = collect(ctx, s, pgx.RowTo[string], aliasesSQL, row.Scope, row.Key, row.FirstSeenAt); err != nil {
				return err
			}
		}
		if t.Redrives, err = redrivesOf(ctx, s, records); err != nil {
			return err
		}
		if t.Failures, err = failuresOf(ctx, s, events, t.Redrives); err != nil {
			return err
		}
		t.Replays, err = collect(ctx, s, pgx.RowTo[state.Replay], replaysSQL, topics)
		return err
	})
}

// redrivesOf finds the dead letters from which records were redriven, and theirs in turn.
func redrivesOf(ctx context.Context, s snapshot, records []record) (all []review.Redrive, err error) {
	for round := 0; round < maxRedrives && len(records) > 0; round++ {
		n := len(records)
		hashes, topics, partitions, offsets := make([][]byte, n), make([][16]byte, n), make([]int32, n), make([]int64, n)
		for i, r := range records {
			hashes[i], topics[i], partitions[i], offsets[i] = r.sha256[:], r.Topic, r.Partition, r.Offset
		}
		indexes, err := collect(ctx, s, pgx.RowTo[int], `select o.n - 1`+redrivenFrom, hashes, topics, partitions, offsets)
		if err != nil || len(indexes) == 0 {
			return all, err
		}
		rows, err := collect(ctx, s, readSeen, sightingColumns+redrivenFrom, hashes, topics, partitions, offsets)
		if err != nil {
			return nil, err
		}
		rejected, err := finishSeen(ctx, s, rows)
		if err != nil {
			return nil, err
		}
		var earlier []record
		for i, x := range rejected {
			redrive := review.Redrive{Rejected: x, As: records[indexes[i]].Origin}
			if !slices.ContainsFunc(all, func(r review.Redrive) bool { return r.As == redrive.As }) {
				all, earlier = append(all, redrive), append(earlier, record{x.Origin, x.PayloadSHA256})
			}
		}
		records = earlier
	}
	return all, nil
}

func failuresOf(ctx context.Context, s snapshot, events []ledger.Event, redrives []review.Redrive) ([]ledger.AuditEvent, error) {
	var scopes, keys, places, hashes []string
	add := func(x *ledger.RecordEvent) {
		scopes, keys = append(scopes, x.Scope, ledger.Tenant(x.Scope)+":"+x.Flow), append(keys, x.Key)
		hashes = append(hashes, hex.EncodeToString(x.PayloadSHA256[:]))
		at := fmt.Sprintf("/%d/%d", x.Origin.Partition, x.Origin.Offset)
		if places = append(places, x.Origin.Topic.String()+at); !x.NameReused {
			places = append(places, x.Topic+at)
		}
	}
	for _, e := range events {
		if e.Record != nil {
			add(e.Record)
		}
	}
	for i := range redrives {
		add(&redrives[i].Rejected)
	}
	return collect(ctx, s, readAuditEvent, failuresSQL, scopes, keys, places, hashes)
}
