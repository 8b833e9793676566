package query

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"hash/fnv"
	"time"

	"dedupledger/ledger"
)

// cursor is where the page before ended. It is a client's to keep and to send
// back, so nothing in it gives a right: access is asked for again with each page.
type cursor struct {
	Of          uint64   // the question
	Since, Till int64    // microseconds since 1970: the span is that of the first page
	Now         int64    // of the first page
	At          int64    // microseconds: the time of the last row
	Keys        []string // the rest of its place in the order
}

const maxCursor = 4096

// questionID is a question as a number: a cursor of another one is refused.
func queryID(parts ...any) uint64 {
	h := fnv.New64a()
	fmt.Fprintf(h, "%q", parts)
	return h.Sum64()
}

func (c *cursor) String() string {
	text, err := json.Marshal(c)
	if err != nil {
		return "" // strings and numbers
	}
	return base64.RawURLEncoding.EncodeToString(text)
}

// pager keeps what the pages of one answer have in common.
type pager struct {
	cursor
	limit int
	begun bool // behind a page
}

// newPager reads the cursor. keys is how many Keys one of this question has.
func newPager(p ledger.Page, keys int, of ...any) (*pager, error) {
	g := &pager{limit: p.Limit}
	if g.limit <= 0 {
		g.limit = ledger.DefaultPage
	}
	g.limit = min(g.limit, ledger.MaxPage)
	g.Of = queryID(of...)
	if p.Cursor == "" {
		return g, nil
	}
	var c cursor
	text, err := base64.RawURLEncoding.DecodeString(p.Cursor)
	if err == nil && len(text) <= maxCursor {
		err = json.Unmarshal(text, &c)
	}
	if err != nil || c.Of != g.Of || len(c.Keys) != keys || CheckText(c.Keys...) != nil {
		return nil, fmt.Errorf("%w: the cursor does not belong to this query", ledger.ErrQuery)
	}
	g.cursor, g.begun = c, true
	return g, nil
}

// clockSlack is how far ahead of our clock a row may be dated: a replica's clock is
// not the primary's.
const clockSlack = time.Hour

// span fixes the time that is asked about, with the first page.
func (g *pager) span(s ledger.Span, now time.Time, back time.Duration) {
	if g.begun {
		return
	}
	g.Now = now.UnixMicro()
	g.Till = now.Add(clockSlack).UnixMicro()
	if !s.Until.IsZero() {
		g.Till = s.Until.UnixMicro()
	}
	switch {
	case !s.Since.IsZero():
		g.Since = max(s.Since.UnixMicro(), 0)
	case back > 0:
		g.Since = min(g.Till, g.Now) - back.Microseconds()
	}
}

func micro(at int64) time.Time { return time.UnixMicro(at).UTC() }

// searched is the span as it is told.
func (g *pager) searched() ledger.Span {
	return ledger.Span{Since: micro(g.Since), Until: micro(min(g.Till, max(g.Now, g.Since)))}
}

// next is the cursor behind a row.
func (g *pager) next(at time.Time, keys ...string) string {
	c := g.cursor
	c.At, c.Keys = at.UnixMicro(), keys
	return c.String()
}

// key is one of the cursor's Keys, or "".
func (g *pager) key(i int) string {
	if i < len(g.Keys) {
		return g.Keys[i]
	}
	return ""
}
