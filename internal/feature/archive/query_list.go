package archive

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"dedupledger/ledger"
)

// cursorMark distinguishes our cursors from the online ledger's, which are plain base64.
const cursorMark = "a."

var errCursor = fmt.Errorf("%w: the cursor does not belong to this query", ledger.ErrQuery)

// cursor can be forged, so it carries nothing that grants access.
type cursor struct {
	Query string
	Span  ledger.Span `json:",omitzero"`
	From  position    `json:",omitzero"`
	// Of a history: the online page, and how many events of it and of the archive were returned.
	Online             string `json:",omitempty"`
	Returned, Archived uint16 `json:",omitempty"`
}

func queryID(parts ...any) string { return hashOf(fmt.Appendf(nil, "%q", parts))[:16] }

func (c *cursor) String() string {
	text, _ := json.Marshal(c) // its times were read from RFC 3339
	return cursorMark + base64.RawURLEncoding.EncodeToString(text)
}

func parseCursor(text, id string) (*cursor, error) {
	c := &cursor{}
	data, err := base64.RawURLEncoding.DecodeString(strings.TrimPrefix(text, cursorMark))
	if err != nil || json.Unmarshal(data, c) != nil || c.Query != id {
		return nil, errCursor
	}
	if _, err := ParseMonth(string(c.From.Month)); err != nil && c.From.Month != "" {
		return nil, errCursor
	}
	return c, nil
}

func pageLimit(p ledger.Page) int {
	return min(cmp.Or(max(p.Limit, 0), ledger.DefaultPage), ledger.MaxPage)
}

// pastOnline reports whether a listing has reached the archive.
func (v *view) pastOnline(p ledger.Page) bool {
	return v.reads() && strings.HasPrefix(p.Cursor, cursorMark)
}

// widen makes a search that includes the archive cover all time by default.
func (v *view) widen(s *ledger.Span) {
	if v.include && s.Since.IsZero() {
		s.Since = time.Unix(0, 0)
	}
}

// continueListing returns the archived events that follow a listing's online results, and
// updates its cursor and time range.
func (v *view) continueListing(ctx context.Context, q *search, id string, p ledger.Page, next *string, span *ledger.Span) ([]ledger.Event, error) {
	if v.pastOnline(p) {
		c, err := parseCursor(p.Cursor, id)
		if err != nil {
			return nil, err
		}
		*span, q.from = c.Span, c.From
	}
	if !v.reads() {
		// q.span is still the requested range. The default range would hide every archived month.
		return nil, v.skipAll(ctx, q)
	}
	q.span = *span
	if *next != "" {
		return nil, nil
	}
	events, from, err := v.find(ctx, q)
	if from != nil {
		*next = (&cursor{Query: id, Span: *span, From: *from}).String()
	}
	return events, err
}

// Registrations lists the online rows, then the archived ones.
func (v *view) Registrations(ctx context.Context, asked *ledger.RegistrationsQuery) (page *ledger.Registrations, err error) {
	q, page := *asked, &ledger.Registrations{}
	if v.widen(&q.Span); !v.pastOnline(q.Page) {
		if page, err = v.Querier.Registrations(ctx, &q); err != nil {
			return nil, err
		}
	}
	s := registrationSearch(&q)
	s.limit = pageLimit(q.Page) - len(page.Items)
	events, err := v.continueListing(ctx, s, queryID(q.Scope, q.Flow, q.Prefix, s.pattern, s.terms), q.Page, &page.Next, &page.Searched)
	for _, e := range events {
		page.Items = append(page.Items, *e.Row)
	}
	return page, err
}

func registrationSearch(q *ledger.RegistrationsQuery) *search {
	s := &search{tenants: q.Tenants, scope: q.Scope, span: q.Span, kinds: []string{kindLedger}, column: "key", also: "envelope", prefix: q.Prefix}
	matches := func(value string) bool { return slices.Contains(s.terms, value) }
	switch {
	case q.PayloadSHA256 != nil:
		s.column, s.also, s.terms = "payload_sha256", "file_hash", []string{string(q.PayloadSHA256[:]), string(q.PayloadSHA256[:8])}
	case q.Prefix != "":
		matches = func(key string) bool { return strings.HasPrefix(key, q.Prefix) }
	case q.Pattern != nil:
		if matches = q.Pattern.Match; q.Pattern.Regexp == nil {
			s.terms = q.Pattern.Keys
		} else {
			s.pattern = q.Pattern.Regexp.String()
		}
	default:
		s.terms = []string{q.Key}
	}
	s.match = func(r *record) bool {
		return (r.inScope(q.Scope) || q.Pattern != nil && q.Flow != "" && r.is("flow", q.Flow)) &&
			(matches(r.text(s.column)) || r.bytes(s.also) != nil && matches(r.text(s.also)) || s.pattern != "" && (matches(r.text("own_number")) || matches(r.text("source_name")) || matches(r.text("sent_by"))))
	}
	return s
}

// RecordEvents lists the online events, then the archived ones.
func (v *view) RecordEvents(ctx context.Context, asked *ledger.RecordEventsQuery) (page *ledger.RecordEvents, err error) {
	if asked.State == ledger.ActOpen { // a month with open items is never dropped
		return v.Querier.RecordEvents(ctx, asked)
	}
	q := *asked
	page = &ledger.RecordEvents{}
	if v.widen(&q.Span); !v.pastOnline(q.Page) {
		if page, err = v.Querier.RecordEvents(ctx, &q); err != nil {
			return nil, err
		}
	}
	s := sightingSearch(&q)
	s.kinds, s.limit = []string{kindSighting}, pageLimit(q.Page)-len(page.Items)
	id := queryID(q.Scope, q.Flow, q.State, q.Reason, q.Verdict, q.Prefix, s.pattern, s.terms)
	events, err := v.continueListing(ctx, withOriginals(s, &q), id, q.Page, &page.Next, &page.Searched)
	for _, e := range events {
		page.Items = append(page.Items, *e.Record)
	}
	return page, err
}

func sightingSearch(q *ledger.RecordEventsQuery) *search {
	s := &search{tenants: q.Tenants, span: q.Span}
	selects := func(r *record) bool { return r.inScope(q.Scope) && r.is("flow", q.Flow) }
	if q.Key != "" || q.Prefix != "" || q.Pattern != nil || q.PayloadSHA256 != nil {
		s = registrationSearch(&ledger.RegistrationsQuery{
			Tenants: q.Tenants, Span: q.Span, Key: q.Key, Prefix: q.Prefix, Pattern: q.Pattern, PayloadSHA256: q.PayloadSHA256,
		})
		ofMessage := s.match
		selects = func(r *record) bool {
			return (r.is("scope", q.Scope) || q.Flow != "" && r.is("flow", q.Flow)) && ofMessage(r)
		}
	}
	s.scope, s.match = q.Scope, func(r *record) bool {
		return selects(r) && hasState(r, q)
	}
	return s
}

// withOriginals extends s to all copies of the originals whose aliases q.Found lists.
func withOriginals(s *search, q *ledger.RecordEventsQuery) *search {
	if q.Found == nil {
		return s
	}
	aliases := slices.DeleteFunc(slices.Clone(q.Found.Items), func(f ledger.Found) bool { return f.AliasOf == "" })
	wide := *s
	for i := 0; i < len(aliases) && len(s.terms) > 0; i++ {
		wide.terms = append(slices.Clip(wide.terms), aliases[i].AliasOf)
	}
	wide.match = func(r *record) bool {
		return s.match(r) || hasState(r, q) && slices.ContainsFunc(aliases, func(f ledger.Found) bool {
			return r.is("scope", f.Scope) && cmp.Or(r.text("row_key"), r.text("key")) == f.AliasOf && r.time("row_first_seen_at").Equal(f.FirstSeenAt)
		})
	}
	return &wide
}

func hasState(r *record, q *ledger.RecordEventsQuery) bool {
	return r.is("state", q.State) && r.is("reason", q.Reason) && (q.Verdict == 0 || r.is("status", q.Verdict.String()))
}

// Loops does not read the archive, and says so.
func (v *view) Loops(ctx context.Context, q *ledger.LoopsQuery) (*ledger.Loops, error) {
	page, err := v.Querier.Loops(ctx, q)
	if err != nil {
		return nil, err
	}
	return page, v.skipAll(ctx, &search{tenants: q.Tenants, scope: q.Scope, span: page.Searched})
}
