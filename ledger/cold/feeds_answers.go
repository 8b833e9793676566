package cold

import (
	"context"
	"encoding/json"
	"errors"

	"github.com/jackc/pgx/v5"

	"dedupledger/internal/core/review"
	"dedupledger/internal/core/state"
	"dedupledger/ledger"
)

// FeedStore keeps the answers for feeds.
type FeedStore struct{ Ledger *Ledger }

// Waiting lists the newest open item of each feed.
func (s FeedStore) Waiting(ctx context.Context, q *review.ItemsQuery) (*review.WaitingFeeds, error) {
	return s.Ledger.search.WaitingFeeds(ctx, q)
}

// Answers lists answers.
func (s FeedStore) Answers(ctx context.Context, q *review.AnswersQuery) (*review.Answers, error) {
	if q.Feed != "" { // a decision may follow, and a replica can lag
		return s.Ledger.primary.Answers(ctx, q)
	}
	return s.Ledger.search.Answers(ctx, q)
}

// Files returns a feed's newest files.
func (s FeedStore) Files(ctx context.Context, tenants ledger.Tenants, feed string) (*review.FeedFiles, error) {
	return s.Ledger.search.FeedFiles(ctx, tenants, feed)
}

// Held lists the files of a feed that were held or dismissed.
func (s FeedStore) Held(ctx context.Context, q *review.HeldQuery) (*ledger.RecordEvents, error) {
	return s.Ledger.search.HeldFiles(ctx, q)
}

// The scope lock waits for a chunk that has read no answer, so the items that it opens are there to be
// dismissed. It also waits for another clerk's answer, which the next statement then sees.
const lockAnswersSQL = `select from dedup_scope s where s.scope = $1 for no key update`

// The trigger dedup_decided makes the audit event a decision, which verdicts read.
const answerSQL = `
insert into dedup_action (actor, kind, scope, key, place, reason, detail)
select $1, '` + state.KindAnswer + `', $2::text, $3::text, $4::text, $5, jsonb_build_object('outcome', 'done', 'feed', $6::text::jsonb)
where $7::text = '' or not exists (
    select from (select a.place, a.at from dedup_action a
                 where a.scope = $2::text and a.key = $3::text and a.kind = '` + state.KindAnswer + `'
                 order by a.id + 0 desc limit 1) latest
    where latest.place not in ($4::text, $7::text, '` + review.NoAnswer + `') and latest.at > now() - interval '1 minute')
returning at`

// Answer stores an answer, or forgets one, and sets its time. ledgerScope is that of the feed's items, if it is known.
func (s FeedStore) Answer(ctx context.Context, a *review.Answer, ledgerScope string) error {
	feed, err := json.Marshal(state.Feed{Sender: a.Sender, Name: a.Name, Empty: a.Empty})
	if err != nil {
		return err
	}

	// The outcome of a cancelled commit is unknown.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), s.Ledger.config.StatementTimeout)
	defer cancel()
	var batch pgx.Batch // one transaction and one round trip
	batch.Queue(lockAnswersSQL, ledgerScope)
	batch.Queue(answerSQL, a.Actor, a.Scope, a.Key(), a.Answer, a.Reason, string(feed), a.Replaces).QueryRow(func(row pgx.Row) error {
		return row.Scan(&a.At)
	})
	switch err := s.Ledger.pool.SendBatch(ctx, &batch).Close(); {
	case errors.Is(err, pgx.ErrNoRows):
		return review.ErrAnswered
	case err != nil:
		return s.Ledger.failed(ctx, "storing an answer", err)
	}
	return nil
}

// A feed's waiting contents, and whether the first copy of each is another sender's or differs.
const waitingContentsSQL = `
select coalesce(s.key, ''), count(*), bool_or(exists (
    select from dedup_ledger d
    where d.ctid = any(dedup_places(s.scope, coalesce(s.row_key, s.key), s.row_first_seen_at, null))
      and d.first_seen_at = s.row_first_seen_at
      and (dedup_other_sender(s.flow, s.sent_by, s.envelope, d.flow, d.sent_by, d.envelope)
           or case when s.matched is null then d.canonical_sha256 <> s.canonical_sha256
                   else s.key <> 'file:sha256:' || encode(s.canonical_sha256, 'hex') end)))
from dedup_sighting s
where s.feed = $1 and s.state = 'open' and s.reason in ('` + ledger.ReasonEqualFile + `', 'empty_payload')
group by 1`

// WaitingContents counts a feed's open items by their key.
func (s FeedStore) WaitingContents(ctx context.Context, feed string) (all []review.Contents, err error) {
	const sql = `select json_agg(json_build_object('key', c.key, 'items', c.items, 'doubtful', c.doubtful))
from (` + waitingContentsSQL + `) c (key, items, doubtful)`
	err = ActionStore{s.Ledger}.read(ctx, "counting a feed's items", sql, []any{feed}, &all)
	return all, err
}

// The arrivals of the content $2 in the feed $1, from a day before the oldest that waits.
const copiesSQL = `
with waiting as (
    select d.seen_at, d.key, coalesce(d.record_time, d.seen_at) as arrived, ` + auditedOriginSQL + ` as origin
    from dedup_sighting d
    where d.feed = $1 and d.state = 'open' and d.reason = '` + ledger.ReasonEqualFile + `'
      and d.canonical_sha256 = decode($2, 'hex'))
select json_agg(json_build_object('arrived', c.arrived, 'registered', c.registered, 'origin', c.origin)
                order by c.tie, c.origin)
from (select coalesce(d.record_time, d.first_seen_at) as arrived, d.first_seen_at as registered, '' as origin, 1 as tie
      from dedup_ledger d
      where d.feed = $1 and d.canonical_sha256 = decode($2, 'hex')
        and d.first_seen_at >= (select min(w.seen_at) - interval '1 day' from waiting w)
      union all
      select w.arrived, w.seen_at, w.origin, 2 from waiting w
      union all
      select coalesce(d.record_time, d.seen_at), d.seen_at, '', 3 from dedup_sighting d
      where d.feed = $1 and d.state is distinct from 'open'
        and (d.reason in ('drift.equal_file', 'feed.repeats') or d.row_key is null and dedup_is_upload(d.reason))
        and coalesce(d.canonical_sha256 = decode($2, 'hex'), d.key in (select w.key from waiting w))
        and d.seen_at >= (select min(w.seen_at) - interval '1 day' from waiting w)) c`

// Copies returns the open items with one content of a feed, and its other uploads around them. Deliveries come
// first and closed copies last, so that an equal timestamp never takes an open item from the start of its loop.
func (s FeedStore) Copies(ctx context.Context, feed, contents string) (all []review.Copy, err error) {
	err = ActionStore{s.Ledger}.read(ctx, "listing a file's copies", copiesSQL, []any{feed, contents}, &all)
	return all, err
}

// answerOf returns the reason code that a look-up of an answer asks for, or "".
func answerOf(by ledger.LookupKind) string {
	switch by {
	case ledger.ByDeliverAnswer:
		return ledger.ReasonFeedCounts
	case ledger.ByHoldAnswer:
		return ledger.ReasonFeedRepeats
	default:
		return ""
	}
}

// lookUpAnswers is SamePayload for the look-ups of answers.
func (l *Ledger) lookUpAnswers(ctx context.Context, lookups []ledger.Lookup) ([]int, error) {
	var indexes []int
	var answers, accounts, feeds, scopes, keys, topics []string
	var partitions []int32
	var offsets []int64
	for i := range lookups {
		r := &lookups[i]
		if answerOf(r.By) == "" {
			continue
		}
		indexes = append(indexes, i)
		answers = append(answers, answerOf(r.By))
		accounts = append(accounts, r.TenantFlow)
		feeds = append(feeds, r.Document.Feed)
		scopes = append(scopes, r.Keys[0].Scope)
		keys = append(keys, r.Keys[0].Key)
		topics = append(topics, r.Origin.Topic.String())
		partitions = append(partitions, r.Origin.Partition)
		offsets = append(offsets, r.Origin.Offset)
	}
	if len(indexes) == 0 {
		return nil, nil
	}

	const sql = `select * from dedup_look_up_answers($1, $2, $3, $4, $5, $6, $7::text[]::uuid[], $8, $9)`
	return column[int](ctx, l, "looking up answers", sql, indexes, answers, accounts, feeds, scopes, keys, topics, partitions, offsets)
}
