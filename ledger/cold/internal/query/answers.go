package query

import (
	"context"

	"github.com/jackc/pgx/v5"

	"dedupledger/internal/core/review"
	"dedupledger/ledger"
)

// byAnswerSQL is true if an answer has delivered the row d. The other copies with a row are releases.
const byAnswerSQL = `(d.document_kind is not distinct from 'file.copy' and d.origin_gate <> 3)`

// The last decision under each key, with the answer that it gave or took back.
// $1: tenants, $2: flow, $3: feed, $4: key, each null for any.
const lastAnswersSQL = `
select distinct on (1, 2, 3) r.doc->>'scope' as scope, split_part(r.doc->>'key', ':', 2) as feed,
       split_part(r.doc->>'key', ':', 3) as contents, (r.doc->>'at')::timestamptz as at, r.doc,
       r.doc->>'place' = '` + review.NoAnswer + `' as forgotten,
       coalesce(nullif(r.doc->>'place', '` + review.NoAnswer + `'), lag(r.doc->>'place') over by_time) as answer
from dedup_decision r
where r.kind = 'feed.answer' and r.doc is not null
  and ($1::text[] is null or split_part(r.doc->>'scope', ':', 1) = any($1))
  and ($2::text is null or split_part(r.doc->>'scope', ':', 2) = $2)
  and ($3::text is null or split_part(r.doc->>'key', ':', 2) = $3)
  and ($4::text is null or r.doc->>'key' = $4)
window by_time as (partition by r.doc->>'scope', r.doc->>'key' order by (r.doc->>'at')::timestamptz)
order by 1, 2, 3, 4 desc`

// The files of the feed that were decided as the answer a says, since it was given: their hash, and when.
// A held copy's event has no hash, so that of its row is read, once.
const decidedFilesSQL = `
select d.canonical_sha256 as contents, array_agg(d.first_seen_at) as times
from dedup_ledger d
where a.answer = 'counts' and d.feed = a.feed and d.first_seen_at >= a.at and ` + byAnswerSQL + `
group by 1
union all
select (select d.canonical_sha256 from dedup_ledger d
        where d.ctid = any(dedup_places(s.scope, s.key, s.row_first_seen_at, null))
          and d.first_seen_at = s.row_first_seen_at limit 1),
       array_agg(s.seen_at)
from dedup_sighting s
where a.answer = 'repeats' and s.feed = a.feed and s.seen_at >= a.at and s.reason = '` + ledger.ReasonFeedRepeats + `'
group by s.scope, s.key, s.row_first_seen_at`

// The files that waited for the answer a, and that its author then closed for the same reason: their hash, and when.
// A redriven file is decided anew, so decidedFilesSQL has it.
const settledFilesSQL = `
select s.canonical_sha256 as contents, x.at
from dedup_sighting s, lateral (select x.* from dedup_action x where x.id = s.action offset 0) x
where s.feed = a.feed and s.seen_at < a.at and s.state in ('dismissed', 'released')
  and x.at >= a.at and (x.actor, x.reason) = (a.doc->>'actor', a.doc->>'reason')`

// When the files f got an answer of their own that says the same as the wide answer a, or else infinity.
const outrankedSQL = `
select coalesce((
    select case when r.doc->>'place' = a.answer then (r.doc->>'at')::timestamptz end
    from dedup_decision r
    where a.contents = '' and r.doc->>'key' like 'content:%'
      and r.doc->>'key' = 'content:' || a.feed || ':' || encode(f.contents, 'hex')
    order by (r.doc->>'at')::timestamptz desc limit 1), 'infinity') as since
offset 0`

// $5: only wide answers; $6: the forgotten ones; $7 to $9: the cursor; $10: limit.
// The columns are the fields of review.Answer.
const answersSQL = `
select a.feed, a.scope, a.contents, coalesce(a.doc#>>'{feed,sender}', ''), coalesce(a.doc#>>'{feed,name}', ''),
       a.doc#>>'{feed,empty}' is not null, a.answer, a.doc->>'actor', a.doc->>'reason', a.at, a.forgotten,
       decided.files, decided.last, settled.files
from (select * from (` + lastAnswersSQL + `) a
      where a.answer <> '` + review.NoAnswer + `' and (a.contents = '' or not $5) and a.forgotten = $6
        and (a.scope, a.feed, a.contents) > ($7, $8, $9)
      order by a.scope, a.feed, a.contents limit $10) a,
     lateral (select count(*) as files, max(t) as last
              from (` + decidedFilesSQL + `) f, lateral (` + outrankedSQL + `) outranked, unnest(f.times) t
              where not a.forgotten and a.contents in ('', encode(f.contents, 'hex')) and t < outranked.since) decided,
     lateral (select count(*) as files
              from (` + settledFilesSQL + `) f, lateral (` + outrankedSQL + `) outranked
              where not a.forgotten and a.contents in ('', encode(f.contents, 'hex')) and f.at < outranked.since) settled
order by a.scope, a.feed, a.contents`

// Answers lists answers by scope, feed and contents.
func (r *Reader) Answers(ctx context.Context, q *review.AnswersQuery) (*review.Answers, error) {
	g, err := newPager(q.Page, 3, "answers", q.Flow, q.Feed, q.Key, q.WideOnly, q.Forgotten)
	if err != nil {
		return nil, err
	}

	page := &review.Answers{}
	after := func(last *review.Answer) string { return g.next(last.At, last.Scope, last.Feed, last.Contents) }
	filter := &review.Filter{Tenants: q.Tenants, Flow: q.Flow, Feed: q.Feed, Key: q.Key}
	return page, r.filtered(ctx, "listing answers", filter, func(ctx context.Context, s snapshot) error {
		names, err := tenantNames(ctx, s, q.Tenants)
		if err != nil {
			return err
		}

		rows, err := collect(ctx, s, pgx.RowToStructByPos[review.Answer], answersSQL,
			names, OrNull(q.Flow), OrNull(q.Feed), OrNull(q.Key), q.WideOnly, q.Forgotten, g.key(0), g.key(1), g.key(2), g.limit+1)
		page.Items, page.Next = cut(g, rows, after)
		return err
	})
}
