package cold

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5/pgtype"

	"dedupledger/ledger"
)

const samePayloadSQL = `
select distinct x.i
from unnest($1::integer[], $2::bigint[], $3::text[], $4::text[], $5::bytea[], $6::text[], $7::bytea[],
            $8::text[], $9::uuid[], $10::integer[], $11::integer[], $12::bigint[], $13::timestamptz[], $14::boolean[], $15::boolean[],
            $16::boolean[], $17::text[], $18::boolean[])
         x(i, h, scope, key, payload, mode, canonical, primary_key, topic, part, epoch, o, stamp, any_issuer, own_key, any_payload, observed, observes)
join dedup_scope s on s.scope = x.scope,
lateral (select from dedup_ledger d
         where d.h = x.h and d.scope = x.scope
           and case when x.any_issuer then dedup_same_document_1(d.key, x.key) and (d.origin_gate, d.hash_mode) <> (2, 'raw') else d.key = x.key end
           -- With and without the preset, one text can be the key of rows whose hashes cannot be compared.
           and ((d.document_kind is not null) = x.own_key or x.own_key and d.origin_gate = 3 or x.any_payload and not x.any_issuer)
           and d.first_seen_at >= dedup_window_start_1(x.stamp, now()) - make_interval(secs => s.max_window) - interval '1 hour'
           and case when (d.origin_topic, d.origin_partition, d.origin_epoch, d.origin_offset) = (x.topic, x.part, x.epoch, x.o)
                    then coalesce(d.alias_of, d.key) = x.primary_key
                    else d.closed_at is null and case when x.stamp is null then d.expires_at
                         else coalesce(d.window_end, dedup_window_end_1(d.record_time, d.first_seen_at, d.expires_at)) end
                         > dedup_window_start_1(x.stamp, now()) end
           and (x.any_payload or (d.payload_sha256 = x.payload or d.hash_mode = x.mode and d.canonical_sha256 = x.canonical)
                   -- Another row of the document may have delivered what was rejected here.
                   and not (x.own_key and exists (select from dedup_rejections_1(d.scope, d.key, d.first_seen_at) r where r.payload = d.payload_sha256))
                or exists (select from dedup_delivered_1(d.scope, coalesce(d.alias_of, d.key), d.first_seen_at, x.payload, x.mode, x.canonical)))
           and case when x.observed = '' then true
                    -- An observed copy must not change what an enforced channel has delivered.
                    when x.observes then d.flow = any(string_to_array(x.observed, ' ')) or d.drift_count = 0 and d.canonical_sha256 = x.canonical
                    else d.flow <> all(string_to_array(x.observed, ' ')) or exists (
                        select from dedup_row_events_1(d.scope, coalesce(d.alias_of, d.key), d.first_seen_at) e
                        where (e.event).flow <> all(string_to_array(x.observed, ' '))) end
         limit 1) live`

// SamePayload returns the indexes of the registrations that have a live key with an equal
// payload, or whose payload has reached clean as a correction or release of that key. It
// writes and locks nothing.
//
// A redelivered record must keep the keys it first registered, or a rejection would close
// the wrong rows. So its own row counts even if closed, but only under the same primary key.
func (l *Ledger) SamePayload(ctx context.Context, regs []ledger.Registration) ([]int, error) {
	var (
		indexes              []int
		digests              []int64
		scopes, keys, modes  []string
		payloads, canonicals [][]byte
		primaries            []string
		topics               [][16]byte
		partitions, epochs   []int32
		offsets              []int64
		anyPayload, observes []bool
		observed             []string // "" unless OtherMode
		anyIssuer, ownKey    []bool
		stamps               []pgtype.Timestamptz // null on the ledger's clock
	)
	for i := range regs {
		r := &regs[i]
		asked, channels := r.Keys, ""
		if r.AnyPayload {
			asked = r.Keys[len(r.Keys)-1:]
		}
		if r.OtherMode {
			channels = r.Document.Observed
		}
		for _, k := range asked {
			indexes, digests = append(indexes, i), append(digests, k.Digest())
			scopes, keys, modes = append(scopes, k.Scope), append(keys, k.Key), append(modes, r.HashMode)
			payloads, canonicals = append(payloads, r.PayloadSHA256[:]), append(canonicals, r.CanonicalSHA256[:])
			primaries, topics = append(primaries, r.Keys[0].Key), append(topics, r.Origin.Topic)
			partitions, epochs, offsets = append(partitions, r.Origin.Partition), append(epochs, r.Origin.Epoch), append(offsets, r.Origin.Offset)
			anyIssuer, ownKey = append(anyIssuer, r.AnyIssuer), append(ownKey, r.Document.Kind != "")
			anyPayload, observed, observes = append(anyPayload, r.AnyPayload), append(observed, channels), append(observes, r.Observe && k.Scope != ledger.ObservedScope(k.Scope))
			stamps = append(stamps, pgtype.Timestamptz{Time: storable(r.RecordTime), Valid: r.RecordClock})
		}
	}
	return column[int](ctx, l, "looking up keys of replaced rules", samePayloadSQL, indexes, digests, scopes, keys, payloads, modes, canonicals,
		primaries, topics, partitions, epochs, offsets, stamps, anyIssuer, ownKey, anyPayload, observed, observes)
}

// LatestExpiry returns a time by which all current rows have expired.
func (l *Ledger) LatestExpiry(ctx context.Context) (time.Time, error) {
	_, expiry, err := latestExpiry(ctx, l.pool)
	if err != nil {
		return expiry, l.failed(ctx, "reading the scopes' windows", err)
	}
	return expiry, nil
}

func latestExpiry(ctx context.Context, from Querier) (now, expiry time.Time, err error) {
	var seconds int64
	err = from.QueryRow(ctx, `select clock_timestamp(), coalesce(max(max_window), 0) from dedup_scope`).Scan(&now, &seconds)
	return now.UTC(), now.UTC().Add(time.Duration(seconds) * time.Second), err
}
