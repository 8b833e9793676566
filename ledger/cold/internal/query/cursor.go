package query

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"hash/fnv"
	"time"

	"dedupledger/ledger"
)

// cursor marks the end of a page. Clients can forge it, so access is checked on every page.
type cursor struct {
	Of          uint64   // query ID
	Since, Till int64    // microseconds since 1970: the span is that of the first page
	Now         int64    // of the first page
	At          int64    // microseconds: the time of the last row
	Keys        []string // remaining sort keys
}

const maxCursor = 4096

// queryID hashes a query, to detect another query's cursor.
func queryID(parts ...any) uint64 {
	h := fnv.New64a()
	fmt.Fprintf(h, "%q", parts)
	return h.Sum64()
}

func (c *cursor) String() string {
	text, err := json.Marshal(c)
	if err != nil {
		return "" // unreachable: strings and numbers always encode
	}
	return base64.RawURLEncoding.EncodeToString(text)
}

// pager holds the pagination state of a query.
type pager struct {
	cursor
	limit int
	begun bool // not the first page
}

// newPager parses the cursor, which must have the given number of sort keys.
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

// clockSlack allows rows dated in the future, because a replica's clock may lag the primary's.
const clockSlack = time.Hour

// span fixes the time range on the first page.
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

// searched returns the time range to report.
func (g *pager) searched() ledger.Span {
	return ledger.Span{Since: micro(g.Since), Until: micro(min(g.Till, max(g.Now, g.Since)))}
}

// next returns the cursor after a row.
func (g *pager) next(at time.Time, keys ...string) string {
	c := g.cursor
	c.At, c.Keys = at.UnixMicro(), keys
	return c.String()
}

// cut returns the rows of one page and, if there are more, the cursor after its last.
func cut[T any](g *pager, rows []T, after func(last *T) string) (page []T, next string) {
	if len(rows) <= g.limit {
		return rows, ""
	}
	return rows[:g.limit], after(&rows[g.limit-1])
}

// key is one of the cursor's Keys, or "".
func (g *pager) key(i int) string {
	if i < len(g.Keys) {
		return g.Keys[i]
	}
	return ""
}
