package cold

import (
	"cmp"
	"context"
	"encoding/hex"
	"slices"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	"dedupledger/internal/core/state"
	"dedupledger/ledger"
)

// A rejection is a row of dedup_decision whose doc has the field "rejected". It names the delivery
// by a UUID if that was a release, and otherwise by its raw record.
const rejectedRecordsSQL = `
select jsonb_agg(
    d.doc || jsonb_build_object('release', (
        select r.doc from dedup_resend r
        where r.id = substring(d.doc#>>'{rejected,delivery}' from '^[0-9a-f-]{36}$')::uuid))
    order by coalesce(d.doc#>>'{rejected,deliveredAt}', d.doc->>'at')::timestamptz)
from dedup_decision d
where (d.doc#>>'{rejected,topic}')::uuid = $1 and (d.doc#>>'{rejected,offset}')::bigint between $2 and $3`

// RejectedRecords lists the rejected deliveries of a raw topic's records from one offset to another,
// inclusive and in any partition. They are in the order of their delivery.
func (s ActionStore) RejectedRecords(ctx context.Context, topic uuid.UUID, from, to int64) (all []state.RejectedRecord, err error) {
	err = s.read(ctx, "looking up rejections", rejectedRecordsSQL, []any{topic, from, to}, &all)
	return all, err
}

// Each element is as in rejectedRecordsSQL, with the raw topic's name. OFFSET 0 keeps the planner on
// the index of topic and offset.
const lastRejectionsSQL = `
select jsonb_agg((
    with only_topic as (
        select min(p.topic_id::text)::uuid as id, min(p.topic) as name
        from dedup_position p
        where asked.topic in (p.topic, p.topic_id::text) and p.partition = asked.partition
          and p.d_offset > asked."offset"
        having count(*) = 1)
    select d.doc || jsonb_build_object('rawTopic', t.name, 'release', (
        select r.doc from dedup_resend r
        where r.id = substring(d.doc#>>'{rejected,delivery}' from '^[0-9a-f-]{36}$')::uuid))
    from only_topic t,
         lateral (select d.doc from dedup_decision d
                  where (d.doc#>>'{rejected,topic}')::uuid = t.id
                    and (d.doc#>>'{rejected,offset}')::bigint = asked."offset"
                  offset 0) d
    where (d.doc#>>'{rejected,partition}')::integer = asked.partition
    order by coalesce(d.doc#>>'{rejected,deliveredAt}', d.doc->>'at')::timestamptz desc
    limit 1) order by asked.n)
from rows from (jsonb_to_recordset($1::jsonb) as (topic text, partition integer, "offset" bigint))
     with ordinality asked (topic, partition, "offset", n)`

// LastRejections returns the last rejection of each raw record, whose topic is a name or an ID.
// It is nil if there is none, or if several topics have had the address.
func (s ActionStore) LastRejections(ctx context.Context, raws []state.Address) (last []*state.LastRejection, err error) {
	if len(raws) == 0 {
		return nil, nil
	}
	err = s.run(ctx, "looking up rejections", lastRejectionsSQL, raws, &last)
	return last, err
}

// repeatedSQL finds, for each copy, the rejected delivery that it repeats; see repeatLookup. If a
// version was rejected several times, all its repetitions name the first delivery. A release has stored
// that name as versionOf, so the last rejected release is asked. Without one, it is the first delivery.
const repeatedSQL = `
select x.i - 1, coalesce(v.release->>'versionOf', v.release->>'id')::uuid,
       v.topic, coalesce(v.partition, 0), coalesce(v.epoch, 0), coalesce(v."offset", 0)
from unnest($1::text[], $2::text[], $3::timestamptz[], $4::text[]) with ordinality x (scope, key, first, version, i),
     lateral (select v.* from dedup_versions(x.scope, x.key, x.first) v
              where v.rejected and case
                  when x.version = '' then not exists (
                      select from dedup_versions(x.scope, x.key, x.first) o
                      where not o.rejected and not o.other_message
                        and (not o.queued or o.at < (select r.queued_at from dedup_resend r where r.id = $5)))
                  else decode(x.version, 'hex') in (v.version, v.payload) end
                and exists (select from dedup_rejections(x.scope, x.key, x.first))
              order by case when v.how = 'release' then v.at end desc nulls last, v.at, v."offset"
              limit 1) v`

// repeatLookup finds the rejected deliveries that some copies repeat. It is for the messages without
// a number, whose other versions name no first one.
type repeatLookup struct {
	rows     rowNames
	versions []string // in hex; "" takes any rejected version, if the consumer has none
	into     []*uuid.UUID
	release  uuid.UUID // that asks, and is queued already
}

func (q *repeatLookup) add(row *ledger.Entry, version string, into *uuid.UUID) {
	q.rows.add(row.Scope, row.Key, &row.FirstSeenAt)
	q.versions = append(q.versions, version)
	q.into = append(q.into, into)
}

func (q *repeatLookup) addCorrection(reg *ledger.Registration, row *ledger.Entry, into *uuid.UUID) {
	if slices.ContainsFunc(reg.Keys, func(k ledger.Key) bool { return ledger.NamesDocument(k.Key) }) {
		return
	}
	version := cmp.Or(reg.CanonicalSHA256, reg.PayloadSHA256)
	q.add(row, hex.EncodeToString(version[:]), into)
}

// nameRepeated stores the dedup-id of each rejected delivery that it finds.
func (l *Ledger) nameRepeated(ctx context.Context, q *repeatLookup) error {
	if len(q.into) == 0 {
		return nil
	}

	var i int
	var release, topic uuid.NullUUID
	var raw ledger.Origin
	rows, _ := l.pool.Query(ctx, repeatedSQL, q.rows.scopes, q.rows.keys, q.rows.firsts, q.versions, q.release) // ForEachRow returns the error
	_, err := pgx.ForEachRow(rows, []any{&i, &release, &topic, &raw.Partition, &raw.Epoch, &raw.Offset}, func() error {
		first := ledger.Entry{Scope: q.rows.scopes[i], Key: q.rows.keys[i], FirstSeenAt: *q.rows.firsts[i], FactID: release.UUID}
		if topic.Valid && !release.Valid {
			raw.Ingress = ledger.IngressKafka
			raw.Topic = ledger.TopicID(topic.UUID)
			first.Origin = raw
		}
		*q.into[i] = first.FirstID()
		return nil
	})
	if err != nil {
		return l.failed(ctx, "looking up rejected deliveries", err)
	}
	return nil
}

// repeatedBy returns the dedup-id of the rejected delivery that a released copy repeats, or uuid.Nil.
func (l *Ledger) repeatedBy(ctx context.Context, r *state.Resend, rowKey string) (id uuid.UUID, err error) {
	if r.EqualFile || r.Document == nil {
		return uuid.Nil, nil
	}
	version := cmp.Or(r.Document.Canonical, r.SHA256)
	if r.SameBody {
		version = ""
	}

	q := repeatLookup{release: r.ID}
	q.add(&ledger.Entry{Scope: r.Scope, Key: rowKey, FirstSeenAt: r.FirstSeenAt}, version, &id)
	err = l.nameRepeated(ctx, &q)
	return id, err
}
