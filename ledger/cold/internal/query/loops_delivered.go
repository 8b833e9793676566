package query

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5"

	"dedupledger/internal/core/docalias"
	"dedupledger/ledger"
)

// DeliveredLoopsSQL selects the contents that "Each one counts" has delivered at least $3 times from $1 to $2.
// Each such copy has a row of its own and no event, so the feeds with that answer lead to them. A content with
// an answer of its own is left out, like an empty file: a person has seen exactly that one.
const DeliveredLoopsSQL = `
select c.*, a.feed
from (select distinct on (1, 2) r.doc->>'scope' as account, substr(r.doc->>'key', 6) as feed, r.doc
      from dedup_decision r where r.doc->>'key' like 'feed:%' and r.kind = 'feed.answer'
      order by 1, 2, (r.doc->>'at')::timestamptz desc) a,
     lateral (
      select d.scope, '` + docalias.FilePrefix + `' || encode(d.canonical_sha256, 'hex') collate "C" as key,
             d.canonical_sha256 as contents, min(d.flow) as flow, coalesce(min(d.sent_by), '') as sender,
             count(*) as copies, min(d.first_seen_at) as first, max(d.first_seen_at) as last,
             (max(d.record_time) - min(d.record_time)) / nullif(count(d.record_time) - 1, 0) as received
      from dedup_ledger d
      where d.feed = a.feed and d.first_seen_at > $1 and d.first_seen_at <= $2 and ` + byAnswerSQL + `
      group by d.scope, d.canonical_sha256 having count(*) >= $3) c
where a.doc->>'place' = 'counts' and a.doc#>>'{feed,empty}' is null
  and not exists (select from dedup_content_answer(a.account, a.feed, c.contents) o where o.answer <> 'none')`

// $4: tenants, $5: scope, each null for any. The cursor: $6 time, $7 scope, $8 key. $9: limit. $10: flow, or null.
// $11: whether the largest come first. The row is the loop's newest copy.
const deliveredLoopsSQL = rowColumns + `, c.key, c.copies, c.first, coalesce(c.received, interval '0')
from (select * from (` + DeliveredLoopsSQL + `) c
      where ($4::text[] is null or split_part(c.scope, ':', 1) = any($4)) and ($5::text is null or c.scope = $5)
        and ($10::text is null or c.flow = $10)
        and ($6::timestamptz is null or c.first < $6 or c.first = $6 and (c.scope, c.key) > ($7, $8))
      order by case when $11 then c.copies end desc, c.first desc, c.scope, c.key limit $9) c,
     lateral (select d.* from dedup_ledger d
              where d.feed = c.feed and d.first_seen_at = c.last and d.canonical_sha256 = c.contents and ` + byAnswerSQL + `
              order by d.origin_offset desc limit 1) d`

// deliveredLoops returns a page of the loops whose copies a wide answer delivers, in any order.
func deliveredLoops(ctx context.Context, s snapshot, q *ledger.LoopsQuery, g *pager) ([]looping, error) {
	names, err := tenantNames(ctx, s, q.Tenants)
	if err != nil {
		return nil, err
	}
	var at *time.Time
	if g.begun {
		at = new(micro(g.At))
	}

	var loops []looping
	read := func(row pgx.CollectableRow) (found, error) {
		var l looping
		newest, err := scanFound(row, &l.Key, &l.Duplicates, &l.FirstSeenAt, &l.ReceivedEvery)
		loops = append(loops, l)
		return newest, err
	}
	rows, err := collect(ctx, s, read, deliveredLoopsSQL,
		micro(g.Since), micro(g.Till), q.MinDuplicates, names, OrNull(q.Scope), at, g.key(0), g.key(1), g.limit+1, OrNull(q.Flow), q.Largest)
	if err != nil || len(rows) == 0 {
		return nil, err
	}

	copies, err := finish(ctx, s, rows)
	for i := range copies {
		loops[i].deliveredAs(&copies[i], s.now)
	}
	return loops, err
}

func (l *looping) deliveredAs(newest *ledger.Found, now time.Time) {
	l.Delivered = newest
	l.Scope = newest.Scope
	l.Flow = newest.Flow
	l.SourceService = newest.SourceService
	l.Sender = newest.Sender
	l.FirstSeenAt = l.FirstSeenAt.UTC()
	l.LastSeenAt = newest.FirstSeenAt
	l.Open = newest.Live(now)
	l.row = true
}
