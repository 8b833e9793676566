package query

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"dedupledger/ledger"
)

// Event kinds, in their order at equal timestamps.
const (
	kindRow      = 1
	kindSighting = 2
	kindAudit    = 3
)

// event is a history item with its sort key.
type event struct {
	at   time.Time
	kind int
	tie  string
	row  *found
	seen *seen
	act  *ledger.AuditEvent
}

func (e *event) compare(f *event) int {
	return cmp.Or(e.at.Compare(f.at), cmp.Compare(e.kind, f.kind), cmp.Compare(e.tie, f.tie))
}

// $1: digest, $2: scope, $3: key, $4, $5: time range. Cursor: $6 time, $7 whether to
// include events at that time, $8 tie-breaker.
const historyRowsSQL = rowColumns + `
from dedup_ledger d where d.h = $1 and d.scope = $2 and d.key = $3 and d.first_seen_at >= $4 and d.first_seen_at < $5
  and ($6::timestamptz is null or d.first_seen_at > $6 or d.first_seen_at = $6 and $7 and ` + tie + ` > $8)
order by d.first_seen_at, ` + tie + ` limit $9`

// Both the sightings of the key and those of other keys that were compared with its row.
var historySightingsSQL = sightingColumns + `
from (
    select d.* from dedup_key_events($1, $2, $3) d where d.seen_at < $4
    union all
    select d.* from dedup_sighting d where d.scope = $1 and d.row_key = $2 and d.key <> $2 and ` + seenSince("$3") + ` and d.seen_at < $4) d
where $5::timestamptz is null or d.seen_at > $5 or d.seen_at = $5 and $6 and ` + tie + ` > $7
order by d.seen_at, ` + tie + ` limit $8`

const historyAuditSQL = auditColumns + `
where d.scope = $1 and d.key = $2 and d.at >= $3 and d.at < $4
  and ($5::timestamptz is null or d.at > $5 or d.at = $5 and $6 and lpad(d.id::text, 19, '0') > $7)
order by d.at, d.id limit $8`

// History lists the events of a key.
func (r *Reader) History(ctx context.Context, q *ledger.HistoryQuery) (*ledger.History, error) {
	if q.Scope == "" || q.Key == "" {
		return nil, fmt.Errorf("%w: a history requires a scope and a key", ledger.ErrQuery)
	}
	if err := Authorize(q.Tenants, q.Scope, q.Key); err != nil {
		return nil, err
	}
	g, err := newPager(q.Page, 2, "history", q.Scope, q.Key)
	if err != nil {
		return nil, err
	}
	answer := &ledger.History{}
	err = r.read(ctx, r.Timeout, "reading a key's history", func(ctx context.Context, s snapshot) error {
		g.span(q.Span, s.now, 0)
		events, err := eventsOf(ctx, s, q, g, answer)
		if err != nil {
			return err
		}
		if len(events) > g.limit && !answer.Nearby {
			events = events[:g.limit]
			last := &events[g.limit-1]
			answer.Next = g.next(last.at, strconv.Itoa(last.kind), last.tie)
		}
		answer.Events, err = finishEvents(ctx, s, events)
		return err
	})
	if err != nil {
		return nil, err
	}
	return answer, nil
}

// eventsOf reads a page from each table and merges them.
func eventsOf(ctx context.Context, s snapshot, q *ledger.HistoryQuery, g *pager, answer *ledger.History) (all []event, err error) {
	from, till := micro(max(g.Since, g.At)), micro(g.Till)
	page := func(kind int) []any { return afterCursor(g, kind) }
	h := ledger.Key{Scope: q.Scope, Key: q.Key}.Digest()
	rows, sightings, err := nearbyEvents(ctx, s, q, g.limit)
	if answer.Nearby = len(rows) > 0; err == nil && !answer.Nearby {
		if rows, err = collect(ctx, s, readFound, historyRowsSQL, append([]any{h, q.Scope, q.Key, from, till}, page(kindRow)...)...); err != nil {
			return nil, err
		}
		sightings, err = collect(ctx, s, readSeen, historySightingsSQL, append([]any{q.Scope, q.Key, from, till}, page(kindSighting)...)...)
	}
	if err != nil {
		return nil, err
	}
	acts, err := collect(ctx, s, readAuditEvent, historyAuditSQL, append([]any{q.Scope, q.Key, from, till}, page(kindAudit)...)...)
	if err != nil {
		return nil, err
	}
	for i := range rows {
		all = append(all, event{at: rows[i].FirstSeenAt, kind: kindRow, tie: rows[i].tie, row: &rows[i]})
	}
	for i := range sightings {
		all = append(all, event{at: sightings[i].SeenAt, kind: kindSighting, tie: sightings[i].tie, seen: &sightings[i]})
	}
	for i := range acts {
		all = append(all, event{at: acts[i].At, kind: kindAudit, tie: fmt.Sprintf("%019d", acts[i].ID), act: &acts[i]})
	}
	slices.SortFunc(all, func(a, b event) int { return a.compare(&b) })
	return all, nil
}

// afterCursor returns the cursor arguments for one event kind: time, whether to include
// that time, tie-breaker and limit.
func afterCursor(g *pager, kind int) []any {
	if !g.begun {
		return []any{nil, false, "", g.limit + 1}
	}
	last, err := strconv.Atoi(g.key(0))
	switch {
	case err != nil || kind < last:
		return []any{micro(g.At), false, "", g.limit + 1}
	case kind == last:
		return []any{micro(g.At), true, g.key(1), g.limit + 1}
	}
	return []any{micro(g.At), true, "", g.limit + 1}
}

func finishEvents(ctx context.Context, s snapshot, events []event) ([]ledger.Event, error) {
	var rows []found
	var sightings []seen
	for _, e := range events {
		if e.row != nil {
			rows = append(rows, *e.row)
		}
		if e.seen != nil {
			sightings = append(sightings, *e.seen)
		}
	}
	founds, err := finish(ctx, s, rows)
	if err != nil {
		return nil, err
	}
	seens, err := finishSeen(ctx, s, sightings)
	if err != nil {
		return nil, err
	}
	all := make([]ledger.Event, 0, len(events))
	for _, e := range events {
		told := ledger.Event{At: e.at, Audit: e.act}
		switch e.kind {
		case kindRow:
			told.Row, founds = &founds[0], founds[1:]
		case kindSighting:
			told.Record = &seens[0]
			seens = seens[1:]
		}
		all = append(all, told)
	}
	return all, nil
}
