package query

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"dedupledger/ledger"
)

// $1, $2: scopes and keys. dedup_give_back_1 describes the facts.
const rejectionsSQL = `
select a.scope, a.reason, (a.detail->>'firstSeenAt')::timestamptz, a.key, a.at, decode(f.sha256, 'hex'), decode(f.version, 'hex'), f.released,
       coalesce(f.topic, ''), coalesce(f.partition, 0), coalesce(f."offset", 0),
       case when f.topic is null and not f.released then (split_part(f.delivery, '/', 1)::numeric * 1e6)::bigint else 0 end
from (select distinct * from unnest($1::text[], $2::text[]) k (scope, key)) k,
     lateral (select a.* from dedup_action a where a.scope = k.scope and a.key = k.key and a.kind = 'reject' and a.detail ? 'rejected' offset 0) a,
     jsonb_to_record(a.detail->'rejected') f (delivery text, sha256 text, version text, released boolean, topic text, partition integer, "offset" bigint)
order by a.at`

// rejection is a delivery that its consumer has given back.
type rejection struct {
	Scope, Reason    string
	First            time.Time // of its row
	Key              string
	At               time.Time
	Payload, Version []byte
	Released         bool
	Topic            string
	Partition        int32
	Offset           int64
	Requested        int64 // of an API request, in Unix microseconds
}

// names reports whether the rejected delivery is a given copy.
func (r *rejection) names(o *ledger.Origin, at time.Time, payload [32]byte) bool {
	switch {
	case !slices.Equal(r.Payload, payload[:]):
		return false
	case o.Gate == ledger.IngressKafka:
		return r.Topic == o.Topic.String() && r.Partition == o.Partition && r.Offset == o.Offset
	case o.Gate == ledger.IngressAPI:
		return r.Requested == at.UnixMicro()
	}
	return r.Released && o.Client == ledger.ReleaseClient && r.First.Equal(at)
}

// concerns reports whether a rejection explains a DRIFT, or matters for its review.
func (r *rejection) concerns(x *ledger.Sighting) bool {
	content := cmp.Or(x.CanonicalSHA256, x.PayloadSHA256)
	equal, ofRow := slices.Equal(r.Version, content[:]) || slices.Equal(r.Payload, x.PayloadSHA256[:]), r.Key == x.RowKey && r.First.Equal(x.RowFirstSeenAt)
	switch x.Reason {
	case ledger.ReasonRejected:
		return equal
	case ledger.ReasonCorrection:
		return equal && ofRow && r.At.Before(x.SeenAt)
	}
	return ofRow && x.State != "" && x.Reason != ledger.ReasonOtherDocument
}

// markRejected adds the reasons of rejections to rows and events.
func markRejected(ctx context.Context, q snapshot, rows []*ledger.Found, events []*ledger.Sighting) error {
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
	all, err := collect(ctx, q, pgx.RowToAddrOfStructByPos[rejection], rejectionsSQL, scopes, keys)
	for _, r := range all {
		for _, f := range rows {
			if r.Scope == f.Scope && r.names(&f.Origin, f.FirstSeenAt, f.PayloadSHA256) {
				f.Rejected = r.Reason
			}
		}
		for _, x := range events {
			switch {
			case r.Scope != x.Scope:
			case !x.DeliveredAt().IsZero() && r.names(&x.Origin, x.SeenAt, x.PayloadSHA256):
				x.Rejected = r.Reason
			case r.concerns(x):
				x.AfterRejection = r.Reason
			}
		}
	}
	return err
}
