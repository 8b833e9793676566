package query

import (
	"cmp"
	"context"
	"encoding/hex"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/review"
	"dedupledger/ledger"
)

// feedItemSQL is true if the event d is an equal or empty file of a feed.
const feedItemSQL = `(d.feed is not null and d.reason in ('` + ledger.ReasonEqualFile + `', 'empty_payload'))`

// sectionSQL names the section of the item d. The item of a rejected delivery has no hash mode.
const sectionSQL = `case when ` + feedItemSQL + ` then '` + review.SectionFeeds + `'
    when d.status = 'INVALID' or d.reason = '` + ledger.ReasonEqualFile + `'
         or d.reason = '` + ledger.ReasonRejected + `' and d.hash_mode is null then '` + review.SectionOthers + `'
    else '` + review.SectionChanges + `' end`

// $8: ItemArg; $9, $10: the tenant and feed of the cursor; $11: limit. The item of an API request cannot be
// released, so that of a Kafka record stands for its feed. A recovery gives all its events one time.
var waitingFeedsSQL = sightingColumns + `, d.copies
from (select distinct on (split_part(d.scope, ':', 1), d.feed) d.*,
             count(*) over (partition by split_part(d.scope, ':', 1), d.feed) as copies
      from dedup_sighting d
      where d.state = 'open' and ` + feedItemSQL + ` is true and ` + MatchesFilter + ` and ` + IsItem("$8") + `
        and (split_part(d.scope, ':', 1), d.feed) > ($9, $10)
      order by split_part(d.scope, ':', 1), d.feed, d.origin_gate, d.seen_at desc, d.origin_offset desc
      limit $11) d`

// WaitingFeeds lists the newest open item of each feed, by tenant and feed.
func (r *Reader) WaitingFeeds(ctx context.Context, q *review.ItemsQuery) (*review.WaitingFeeds, error) {
	g, err := newPager(q.Page, 2, "waiting feeds", q.Flow, q.Partner, q.Reason, q.Verdict, ItemArg(&q.Filter))
	if err != nil {
		return nil, err
	}

	page := &review.WaitingFeeds{Copies: map[string]int64{}}
	read := func(row pgx.CollectableRow) (seen, error) {
		var copies int64
		x, err := scanSeen(row, &copies)
		page.Copies[x.Feed] = copies
		return x, err
	}
	return page, r.filtered(ctx, "listing feeds", &q.Filter, func(ctx context.Context, s snapshot) error {
		g.span(q.Span, s.now, 0)
		args, err := filterArgs(ctx, s, &q.Filter, micro(g.Since), micro(g.Till))
		if err == nil {
			err = skipSettledMonths(ctx, s, &q.Filter, args)
		}
		if err != nil {
			return err
		}

		rows, err := collect(ctx, s, read, waitingFeedsSQL, append(args, ItemArg(&q.Filter), g.key(0), g.key(1), g.limit+1)...)
		if err != nil {
			return err
		}
		rows, page.Next = cut(g, rows, func(last *seen) string { return g.next(last.SeenAt, ledger.Tenant(last.Scope), last.Feed) })
		page.Items, err = finishSeen(ctx, s, rows)
		return err
	})
}

// $1: feed; $2: tenants, null is all; $3: limit. A released copy is shown by its event, and a retry not at all.
const (
	ofFeedSQL = ` d.feed = $1 and ($2::text[] is null or split_part(d.scope, ':', 1) = any($2)) `

	feedRowsSQL = rowColumns + ` from dedup_ledger d
where` + ofFeedSQL + `and (d.origin_gate, d.origin_client) is distinct from (3, '` + ledger.ReleaseClient + `')
order by d.first_seen_at desc, d.origin_offset desc limit $3`

	feedEventsSQL = sightingColumns + ` from dedup_sighting d
where` + ofFeedSQL + `and (d.status <> 'SEEN' or d.reason = '` + ledger.ReasonFeedRepeats + `')
order by d.seen_at desc, d.origin_offset desc limit $3`

	// The cursor: $4 the time, $5 the tie.
	heldFilesSQL = sightingColumns + ` from dedup_sighting d
where` + ofFeedSQL + `and (d.reason = '` + ledger.ReasonFeedRepeats + `' or ` + feedItemSQL + ` and d.state = 'dismissed')
  and ($4::timestamptz is null or d.seen_at <= $4 and (d.seen_at, ` + tie + `) < ($4, $5))
order by d.seen_at desc, ` + tie + ` desc limit $3`
)

// FeedFiles returns a feed's newest files.
func (r *Reader) FeedFiles(ctx context.Context, tenants ledger.Tenants, feed string) (*review.FeedFiles, error) {
	files := &review.FeedFiles{}
	filter := &review.Filter{Tenants: tenants, Feed: feed}
	return files, r.filtered(ctx, "listing a feed's files", filter, func(ctx context.Context, s snapshot) error {
		names, err := tenantNames(ctx, s, tenants)
		if err != nil {
			return err
		}

		var found ledger.At
		err = readAt(ctx, s, &found, feedRowsSQL, nil, feedEventsSQL, []any{feed, names, review.RecentFiles + 1})
		files.Delivered = found.Rows[:min(len(found.Rows), review.RecentFiles)]
		files.Others = found.Events[:min(len(found.Events), review.RecentFiles)]
		files.More = max(len(found.Rows), len(found.Events)) > review.RecentFiles
		return err
	})
}

// HeldFiles lists the files of a feed that an answer has held or a person has dismissed.
func (r *Reader) HeldFiles(ctx context.Context, q *review.HeldQuery) (*ledger.RecordEvents, error) {
	g, err := newPager(q.Page, 1, "held files", q.Feed)
	if err != nil {
		return nil, err
	}
	var at *time.Time
	if g.begun {
		at = new(micro(g.At))
	}

	page := &ledger.RecordEvents{}
	filter := &review.Filter{Tenants: q.Tenants, Feed: q.Feed}
	return page, r.filtered(ctx, "listing a feed's held files", filter, func(ctx context.Context, s snapshot) error {
		names, err := tenantNames(ctx, s, q.Tenants)
		if err != nil {
			return err
		}

		rows, err := collect(ctx, s, readSeen, heldFilesSQL, q.Feed, names, g.limit+1, at, g.key(0))
		if err != nil {
			return err
		}
		rows, page.Next = cut(g, rows, func(last *seen) string { return g.next(last.SeenAt, last.tie) })
		page.Items, err = finishSeen(ctx, s, rows)
		return err
	})
}

// followsCopySQL says, like review.LoopCopies, whether another upload of the content came at most a loop's pause
// before the event x. A copy that the answer has held since does not count: it may be held because of x.
const followsCopySQL = `(
    exists (select from dedup_sighting s
            where s.feed = x.feed and s.seen_at >= least(x.arrived, x.seen) - dedup_loop_pause() - interval '1 hour'
              and s.row_key is null and dedup_is_upload(s.reason)
              and coalesce(s.canonical_sha256 = d.canonical_sha256, s.key = x.key)
              and (s.reason is distinct from '` + ledger.ReasonFeedRepeats + `' or s.seen_at < x.seen)
              and coalesce(s.record_time, s.seen_at) between x.arrived - dedup_loop_pause() and x.arrived
              and (coalesce(s.record_time, s.seen_at) < x.arrived or s.state = 'open' and s.origin_offset < x.o))
    or exists (select from dedup_ledger r
               where r.feed = x.feed and r.canonical_sha256 = d.canonical_sha256
                 and r.first_seen_at >= least(x.arrived, x.seen) - dedup_loop_pause() - interval '1 hour'
                 and coalesce(r.record_time, r.first_seen_at) between x.arrived - dedup_loop_pause() and x.arrived))`

// The first copy of each equal file: its hash, and its sender if that is another. The last column says whether an
// open file is the first after a pause, although its content has the answer repeats.
const firstCopiesSQL = `
select x.i - 1, coalesce(d.canonical_sha256, d.payload_sha256),
       case when dedup_other_sender(x.flow, nullif(x.sender, ''), x.id, d.flow, d.sent_by, d.envelope)
            then dedup_sender(d.sent_by, d.envelope) else '' end,
       case when x.waits and exists (
                select
                from dedup_content_answer(split_part(x.scope, ':', 1) || ':' || x.flow, x.feed, d.canonical_sha256) a
                where a.answer = 'repeats')
            then not ` + followsCopySQL + ` else false end
from unnest($1::text[], $2::text[], $3::timestamptz[], $4::text[], $5::text[], $6::text[], $7::text[],
            $8::boolean[], $9::timestamptz[], $10::timestamptz[], $11::bigint[]) with ordinality
     x (scope, key, first, flow, sender, id, feed, waits, arrived, seen, o, i),
     lateral (select d.* from dedup_ledger d
              where d.ctid = any(dedup_places(x.scope, x.key, x.first, null)) and d.first_seen_at = x.first limit 1) d`

// markEqualFiles compares the equal files among some events with their first copies. The event of a file that an
// answer holds has no hash, and gets that of its first copy.
func markEqualFiles(ctx context.Context, q snapshot, events []*ledger.RecordEvent) error {
	var files []*ledger.RecordEvent
	var scopes, keys, flows, senders, ids, feeds []string
	var firsts, arrivals, seen []time.Time
	var waiting []bool
	var offsets []int64
	for _, x := range events {
		if isHeld := x.Reason == ledger.ReasonFeedRepeats && x.Key != ""; !isHeld && x.Reason != ledger.ReasonEqualFile {
			continue
		}
		files = append(files, x)
		scopes = append(scopes, x.Scope)
		keys = append(keys, x.RowKey)
		firsts = append(firsts, x.RowFirstSeenAt)
		flows = append(flows, x.Flow)
		senders = append(senders, x.Sender)
		ids = append(ids, x.Envelope)
		feeds = append(feeds, x.Feed)
		waiting = append(waiting, x.State == stateOpen)
		arrivals = append(arrivals, cmp.Or(x.RecordTime, x.SeenAt))
		seen = append(seen, x.SeenAt)
		offsets = append(offsets, x.Origin.Offset)
	}
	if len(files) == 0 {
		return nil
	}

	type firstCopy struct {
		Of          int
		Hash        []byte
		OtherSender string
		AfterPause  bool
	}
	copies, err := collect(ctx, q, pgx.RowToStructByPos[firstCopy], firstCopiesSQL,
		scopes, keys, firsts, flows, senders, ids, feeds, waiting, arrivals, seen, offsets)
	for _, first := range copies {
		x := files[first.Of]
		contents := first.Hash
		if x.Matched != "" { // the row is a package's, or has the other last line end; see dedup_same_contents
			contents, _ = hex.DecodeString(strings.TrimPrefix(x.Key, docalias.FilePrefix))
		}
		if x.Reason == ledger.ReasonFeedRepeats {
			copy(x.CanonicalSHA256[:], contents)
			continue
		}
		x.OtherSender = first.OtherSender
		x.Changed = x.CanonicalSHA256 != [32]byte{} && string(x.CanonicalSHA256[:]) != string(contents)
		takesAnswers := x.Kind != docalias.OnceFile && !x.Changed
		x.AfterPause = first.AfterPause && takesAnswers
	}
	return err
}
