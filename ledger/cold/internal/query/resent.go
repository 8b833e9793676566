package query

import (
	"context"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"

	"dedupledger/ledger"
)

// A resend that will close a review item, and cannot be taken back.
const underWay = `(r.state = 'queued' or r.state = 'sent' and not r.reviewed)`

// Queued is true if a release or redrive of the event d is under way. A receipt of release
// 0.2.0 has no topic ID.
const Queued = `exists (
    select from dedup_resend r
    where r.doc->>'sha256' = encode(d.payload_sha256, 'hex') and ` + underWay + `
      and (r.doc#>>'{raw,partition}')::integer = d.origin_partition and (r.doc#>>'{raw,offset}')::bigint = d.origin_offset
      and (r.doc->>'rawTopicId')::uuid is not distinct from case when r.doc ? 'rawTopicId' then d.origin_topic end offset 0)`

// $1: payload hashes in hex.
const resendsSQL = `
select r.doc->>'sha256', coalesce(r.doc->>'rawTopicId', r.doc#>>'{raw,topic}'), (r.doc#>>'{raw,partition}')::integer, (r.doc#>>'{raw,offset}')::bigint,
       r.state = 'sent' and r.doc->>'kind' = 'release', ` + underWay + `
from dedup_resend r where r.doc->>'sha256' = any($1)`

type resend struct {
	Hash, Topic        string
	Partition          int32
	Offset             int64
	Released, UnderWay bool
}

// markResent adds what events do not show: that a duplicate without a review item was
// released, and that an open item is about to be sent.
func markResent(ctx context.Context, q snapshot, events []*ledger.Sighting) error {
	events = slices.DeleteFunc(slices.Clone(events), func(x *ledger.Sighting) bool {
		return x.Origin.Gate != ledger.IngressKafka || x.State != "" && x.State != ledger.ActOpen
	})
	if len(events) == 0 {
		return nil
	}
	hashes := make([]string, len(events))
	for i, x := range events {
		hashes[i] = fmt.Sprintf("%x", x.PayloadSHA256)
	}
	all, err := collect(ctx, q, pgx.RowToStructByPos[resend], resendsSQL, hashes)
	for i, x := range events {
		for _, r := range all {
			if r.Offset == x.Origin.Offset && r.Partition == x.Origin.Partition && r.Hash == hashes[i] && (r.Topic == x.Topic || r.Topic == x.Origin.Topic.String()) {
				x.Released = x.Released || x.State == "" && r.Released
				x.Queued = x.Queued || x.State == ledger.ActOpen && r.UnderWay
			}
		}
	}
	return err
}
