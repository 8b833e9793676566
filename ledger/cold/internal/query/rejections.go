package query

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	"dedupledger/ledger"
)

// OpenRejection tests whether the decision r has an open item in one of a parameter's tenants, where null is all.
// It uses an index, so that no item of another tenant is built.
func OpenRejection(tenants string) string {
	const test = `r.item_state = 'open' and ($::text[] is null or split_part(r.doc->>'scope', ':', 1) = any($))`
	return strings.ReplaceAll(test, "$", tenants)
}

// Queue takes the place of dedup_sighting in the statements that list or count open items. It adds the
// rejected deliveries of a parameter's tenants.
func Queue(tenants string) string {
	return `(select * from dedup_sighting union all
    select i.* from dedup_decision r, dedup_rejection_item(r) i where ` + OpenRejection(tenants) + `)`
}

// $1, $2: scopes and keys. dedup_give_back describes the facts.
const rejectionsSQL = `
select dedup_rejection_id(f.delivery, decode(f.sha256, 'hex')), a.actor, a.reason, a.at,
       coalesce(f."deliveredAt", a.at), coalesce(f."offset", 0),
       coalesce((select d.item_state from dedup_decision d
                 where d.id = dedup_rejection_id(f.delivery, decode(f.sha256, 'hex'))), ''),
       a.scope, a.key, (a.detail->>'firstSeenAt')::timestamptz, decode(f.sha256, 'hex'), decode(f.version, 'hex'),
       f.topic, coalesce(f.partition, 0), f.delivery ~ '^[0-9a-f-]{36}$',
       case when f.topic is null and not f.released
            then (split_part(f.delivery, '/', 1)::numeric * 1e6)::bigint else 0 end
from (select distinct * from unnest($1::text[], $2::text[]) k (scope, key)) k,
     lateral (select a.* from dedup_action a
              where a.scope = k.scope and a.key = k.key and a.kind = 'reject' and a.detail ? 'rejected' offset 0) a,
     jsonb_to_record(a.detail->'rejected') f (
         delivery text, sha256 text, version text, released boolean, topic uuid, partition integer, "offset" bigint,
         "deliveredAt" timestamptz)
order by a.at`

// The raw records of some rows that the consumer has.
const standingSQL = `
select v.topic, v.partition, v."offset"
from (select distinct * from unnest($1::text[], $2::text[], $3::timestamptz[]) m (scope, key, first)) m,
     dedup_versions(m.scope, m.key, m.first) v
where not v.rejected and not v.queued and v.topic is not null`

type rawRecord struct {
	Topic     uuid.UUID
	Partition int32
	Offset    int64
}

// rejection is a delivery that its consumer has given back.
type rejection struct {
	ledger.Rejection
	scope, key       string
	first            time.Time // of its row
	payload, version []byte
	raw              rawRecord
	release          bool
	registered       int64 // when an API request or import was, in Unix microseconds
}

func readRejection(row pgx.CollectableRow) (*rejection, error) {
	var r rejection
	var topic uuid.NullUUID
	err := row.Scan(&r.ID, &r.By.Actor, &r.By.Reason, &r.By.At, &r.DeliveredAt, &r.Offset, &r.Item,
		&r.scope, &r.key, &r.first, &r.payload, &r.version, &topic, &r.raw.Partition, &r.release, &r.registered)
	r.raw.Topic, r.raw.Offset = topic.UUID, r.Offset
	return &r, err
}

// names reports whether the rejected delivery is a given copy.
func (r *rejection) names(o *ledger.Origin, at time.Time, payload [32]byte) bool {
	switch {
	case !slices.Equal(r.payload, payload[:]):
		return false
	case o.Ingress == ledger.IngressKafka:
		return r.raw == rawRecord{uuid.UUID(o.Topic), o.Partition, o.Offset}
	case o.Ingress == ledger.IngressImport && o.Client == ledger.ReleaseClient:
		return r.release && r.first.Equal(at)
	}
	return r.registered == at.UnixMicro()
}

// mark notes on an event that it was rejected, or that the rejection explains it or matters for its review.
func (r *rejection) mark(x *ledger.RecordEvent) {
	content := cmp.Or(x.CanonicalSHA256, x.PayloadSHA256)
	equal := slices.Equal(r.version, content[:]) || slices.Equal(r.payload, x.PayloadSHA256[:])
	ofRow := r.key == x.RowKey && r.first.Equal(x.RowFirstSeenAt)
	isItem := equal && x.Reason == ledger.ReasonRejected && x.SeenAt.Equal(r.By.At)

	isRejectedDelivery := !x.DeliveredAt().IsZero() && r.names(&x.Origin, x.SeenAt, x.PayloadSHA256)
	if isItem || isRejectedDelivery {
		x.Rejected = r.By.Reason
		x.Rejection = &r.Rejection
		return
	}

	passedAfterwards := x.Reason == ledger.ReasonCorrection && ofRow && r.By.At.Before(x.SeenAt)
	repeats := equal && (x.Reason == ledger.ReasonRejected || passedAfterwards)
	switch {
	case repeats:
		x.AfterRejection = r.By.Reason
		x.Repeats = &r.Rejection
	case x.Repeats == nil && ofRow && x.State != "" && x.Reason != ledger.ReasonOtherDocument:
		x.AfterRejection = r.By.Reason
	}
}

// markRejected adds the rejections to rows and events.
func markRejected(ctx context.Context, q snapshot, rows []*ledger.Found, events []*ledger.RecordEvent) error {
	var scopes, keys []string
	for _, f := range rows {
		scopes, keys = append(scopes, f.Scope), append(keys, cmp.Or(f.AliasOf, f.Key))
	}
	for _, x := range events {
		for _, key := range append(strings.Fields(x.Aliases), x.RowKey, x.Key) { // a released copy may have a row of its own
			scopes, keys = append(scopes, x.Scope), append(keys, key)
		}
	}
	if len(keys) == 0 {
		return nil
	}

	all, err := collectWithKeptPlan(ctx, q, readRejection, rejectionsSQL, scopes, keys)
	if err != nil || len(all) == 0 {
		return err
	}
	for _, r := range all {
		for _, f := range rows {
			if r.scope == f.Scope && r.names(&f.Origin, f.FirstSeenAt, f.PayloadSHA256) {
				f.Rejected = r.By.Reason
				f.Rejection = &r.Rejection
			}
		}
		for _, x := range events {
			if r.scope == x.Scope {
				r.mark(x)
			}
		}
	}
	return markSentAgain(ctx, q, all)
}

func markSentAgain(ctx context.Context, q snapshot, all []*rejection) error {
	var scopes, keys []string
	var firsts []time.Time
	all = slices.DeleteFunc(all, func(r *rejection) bool { return r.Item == ledger.ActOpen }) // sending it closes its item
	for _, r := range all {
		scopes, keys, firsts = append(scopes, r.scope), append(keys, r.key), append(firsts, r.first)
	}

	standing, err := collect(ctx, q, pgx.RowToStructByPos[rawRecord], standingSQL, scopes, keys, firsts)
	for _, r := range all {
		r.SentAgain = slices.Contains(standing, r.raw)
	}
	return err
}
