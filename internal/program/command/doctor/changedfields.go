package doctor

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"dedupledger/internal/config/clients"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/feature/audit/records"
	"dedupledger/internal/keys/changed"
	"dedupledger/internal/keys/rules"
	"dedupledger/topics"
)

// Bounds of the sample of changed copies.
const (
	fewestChanged = 5 // a flow with fewer open items needs no setting
	changedBytes  = 16 << 20
	changedTime   = 10 * time.Second
)

// changedItemsSQL returns the newest 50 changed copies of each of the five flows with most open items, and
// their first copies.
const changedItemsSQL = `
with items as (
    select split_part(scope, ':', 1) || ':' || flow as account, * from dedup_sighting
    where state = 'open' and status = 'DRIFT' and origin_gate = 1 and (reason is null or reason like 'hash.%')
    order by seen_at desc limit 10000
), flows as (
    select account from items group by 1 having count(*) >= $1 order by count(*) desc, 1 limit 5
), names as (select distinct topic_id, topic::text from dedup_position)
select f.account, own.topic, s.origin_partition, s.origin_offset, s.payload_sha256,
       firsts.topic, d.origin_partition, d.origin_offset, d.payload_sha256
from flows f
cross join lateral (select * from items i where i.account = f.account order by i.seen_at desc limit 50) s
cross join lateral (
    select d.* from dedup_ledger d
    where d.h = dedup_digest(s.scope, coalesce(s.row_key, s.key)) and d.first_seen_at = s.row_first_seen_at
      and d.scope = s.scope limit 1) d
join names own on own.topic_id = s.origin_topic
join names firsts on firsts.topic_id = d.origin_topic
order by 1, 2, 3, 4`

// changedItem is an open item and its first copy.
type changedItem struct {
	scope       string
	copy, first storedRecord
}

type storedRecord struct {
	topics.RecordAddress
	sha256 []byte
}

func askChangedItems(ctx context.Context, q Querier) ([]changedItem, error) {
	rows, _ := q.Query(ctx, changedItemsSQL, fewestChanged) // CollectRows returns the error
	items, err := pgx.CollectRows(rows, func(r pgx.CollectableRow) (x changedItem, err error) {
		err = r.Scan(&x.scope, &x.copy.Topic, &x.copy.Partition, &x.copy.Offset, &x.copy.sha256,
			&x.first.Topic, &x.first.Partition, &x.first.Offset, &x.first.sha256)
		return x, err
	})
	if err != nil {
		return nil, fmt.Errorf("sampling the changed copies: %w", err)
	}
	return items, nil
}

// readPairs returns the payloads by scope. It leaves out those that raw no longer has, and ignores
// errors, which other checks report.
func (p *checker) readPairs(ctx context.Context, set *rules.Set, items []changedItem) map[string][]changed.Pair {
	if p.adm == nil || len(items) == 0 {
		return nil
	}
	valueOf, err := p.tiers.Values(set)
	if err != nil {
		return nil
	}
	reader := records.New(records.Config{Client: p.clientOptions(), Router: p.router, Principal: clients.Principal(p.Config.Kafka)})
	defer reader.Close()
	ctx, cancel := context.WithTimeout(records.KeepBatches(ctx), changedTime)
	defer cancel()

	size := 0
	read := func(stored storedRecord) []byte {
		if size > changedBytes {
			return nil
		}
		rec, err := reader.Read(ctx, stored.RecordAddress)
		records.EndTurn(ctx)
		if err != nil || !stored.has(rec.Value) {
			return nil
		}
		size += len(rec.Value)
		return valueOf(rec.Record)
	}

	pairs := map[string][]changed.Pair{}
	for _, x := range items {
		flow, known := set.FlowOn(x.copy.Topic, x.scope)
		if !known {
			continue
		}
		pair := changed.Pair{Scope: x.scope, Ignored: flow.HashIgnore, First: read(x.first), Copy: read(x.copy)}
		if pair.First != nil && pair.Copy != nil {
			pairs[x.scope] = append(pairs[x.scope], pair)
		}
	}
	return pairs
}

// has tells the record from that of a recreated topic.
func (s storedRecord) has(value []byte) bool {
	sum := msgkey.PayloadSHA256(value)
	return slices.Equal(sum[:], s.sha256)
}
