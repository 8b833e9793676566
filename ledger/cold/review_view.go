package cold

import (
	"context"
	"encoding/json"
	"time"

	"dedupledger/internal/core/review"
	"dedupledger/ledger"
)

// Now returns the time by the clock that dates decisions.
func (s ReviewStore) Now(ctx context.Context) (now time.Time, err error) {
	err = ActionStore{s.Ledger}.read(ctx, "reading the time", `select clock_timestamp()`, nil, &now)
	return now, err
}

// The request r as a decision. It counts from when it was queued, because it cannot be taken back.
const resendAsDecisionSQL = `r.doc->>'kind' as kind, r.doc->>'place' as place, r.doc->>'actor' as actor,
    r.doc->>'reason' as reason, r.queued_at as at`

// Selects the first of the decisions x that the view $1 to $3 misses, as in review.View.
const firstMissedSQL = `x.at > $1 and (x.actor, x.reason) <> ($2::text, $3::text) order by x.at limit 1`

// $4: review.Message as JSON.
const messageDecisionsSQL = `
select json_agg((
    select to_json(x) from (
        select ` + resendAsDecisionSQL + ` from dedup_resend r -- by the index dedup_resend_message
        where (r.doc->>'scope') || ' ' || coalesce(r.doc->>'rowKey', r.doc->>'key') = (m->>'scope') || ' ' || (m->>'rowKey')
          and r.doc->>'kind' = 'release' and r.state <> 'failed'
        union all
        select ` + resendAsDecisionSQL + ` from dedup_resend r
        where r.doc->>'sha256' = m->>'sha256' and (r.doc->>'scope', r.doc->>'key') = (m->>'scope', m->>'key')
          and r.doc->>'kind' = 'release' and r.state <> 'failed'
        union all
        select a.kind, a.place, a.actor, a.reason, a.at from dedup_action a
        where a.scope = m->>'scope' and a.key = m->>'rowKey' and a.kind in ('reject', 'reopen') and a.detail->>'outcome' = 'done') x
    where x.kind = coalesce(m->>'only', x.kind) and ` + firstMissedSQL + `) order by n)
from jsonb_array_elements($4::text::jsonb) with ordinality as messages (m, n)`

// MissedOfMessages returns for each message the first release, rejection or reopen that a view misses, or nil.
// A dismissal changes nothing for the other copies, so it does not count.
func (s ReviewStore) MissedOfMessages(ctx context.Context, v *review.View, messages []review.Message) (missed []*review.Decision, err error) {
	list, err := json.Marshal(messages)
	if err != nil {
		return nil, err
	}

	args := []any{v.At, v.Actor, v.Reason, string(list)}
	err = ActionStore{s.Ledger}.read(ctx, "looking for newer decisions", messageDecisionsSQL, args, &missed)
	return missed, err
}

// $4: the feed; $5: one content, or ” for all.
const feedDecisionSQL = `
with items as (
    select d.action, d.state, d.origin_topic, d.origin_partition, d.origin_offset from dedup_sighting d
    where d.feed = $4 and d.state is not null and ($5 = '' or d.canonical_sha256 = decode($5, 'hex')))
select to_json(x) from (
    select a.kind, a.place, a.actor, a.reason, a.at from items i join dedup_action a on a.id = i.action
    union all
    select ` + resendAsDecisionSQL + ` from dedup_resend r
    where (r.state = 'queued' or r.state = 'sent' and not r.reviewed)
      and ((r.doc->>'rawTopicId')::uuid, (r.doc#>>'{raw,partition}')::integer, (r.doc#>>'{raw,offset}')::bigint)
          in (select i.origin_topic, i.origin_partition, i.origin_offset from items i where i.state = 'open')) x
where ` + firstMissedSQL

// MissedOfFeed returns the first decision that a view misses about the items which an answer covers, or nil.
func (s ReviewStore) MissedOfFeed(ctx context.Context, v *review.View, a *review.Answer) (missed *review.Decision, err error) {
	args := []any{v.At, v.Actor, v.Reason, a.Feed, a.Contents}
	err = ActionStore{s.Ledger}.read(ctx, "looking for newer decisions", feedDecisionSQL, args, &missed)
	return missed, err
}

// The first test spares most messages the listing.
const revisionsSQL = `
select array(
    select case when dedup_may_have_versions(m.scope, m.key, m.first, null)
                then (select count(*) filter (where v.how <> 'original' and not v.queued) + count(*) filter (where v.rejected)
                      from dedup_versions(m.scope, m.key, m.first) v)
                else 0 end
    from unnest($1::text[], $2::text[], $3::timestamptz[]) with ordinality as m (scope, key, first, n)
    order by m.n)`

// Revisions returns a number for each item that grows whenever another version of its message is delivered or
// rejected. So a comparison with the delivered version holds for as long as that number.
func (s ReviewStore) Revisions(ctx context.Context, items []ledger.RecordEvent) (revisions []int64, err error) {
	scopes := make([]string, len(items))
	keys := make([]string, len(items))
	firsts := make([]time.Time, len(items))
	for i := range items {
		x := &items[i]
		if x.Reason == ledger.ReasonEqualFile { // it is compared with nothing, and a loop has thousands
			continue
		}
		scopes[i] = x.Scope
		keys[i] = x.RowKey
		firsts[i] = x.RowFirstSeenAt
	}

	err = ActionStore{s.Ledger}.read(ctx, "counting delivered versions", revisionsSQL, []any{scopes, keys, firsts}, &revisions)
	return revisions, err
}
