// Package evidence writes the history of one message as a self-contained HTML page, for readers
// who know invoices but not Kafka.
package evidence

import (
	"bytes"
	_ "embed"
	"fmt"
	"html/template"
	"strings"
	"time"

	"dedupledger/internal/base/visible"
	"dedupledger/internal/core/review"
	"dedupledger/internal/feature/audit/explain"
	"dedupledger/internal/keys/diff"
	"dedupledger/internal/keys/rules"
	"dedupledger/internal/keys/split"
	"dedupledger/ledger"
)

// Policy is the page's Content-Security-Policy. The page repeats it, for when it is a file.
const Policy = "default-src 'none'; style-src 'unsafe-inline'; base-uri 'none'; form-action 'none'"

// Source is what is known about a message.
type Source struct {
	Scope, Key string              // Key is "" for a record that was rejected without one
	Asked      *ledger.RecordEvent // the copy that the reader named, or nil
	Events     []ledger.Event      // oldest first
	Truncated  bool                // later events exist
	Unsearched []string            // archived months, such as 2026-11
	Trail      review.Trail        // its rejected copies are among Events
	// SeesReplays shows who ran a replay, and why. One may concern several tenants.
	SeesReplays bool
	// PurgedUntil is zero if the flow was never purged.
	PurgedUntil time.Time
	// File returns the batch that a copy was cut from, or nil. It is optional.
	File func(*ledger.Event) *split.Source
	// Content returns a payload, or a plain reason why it is missing. It is called once per hash.
	// The payload is dropped before the next call.
	Content func(*explain.Arrival) (payload []byte, why string)
	Avro    diff.Avro
	Rules   *rules.Set // for the accounts of declared types; it may be nil
	Reader  string     // who asked
	Now     time.Time
}

// page is the template's data.
type page struct {
	Title, Summary string
	Warnings       []string
	Facts          []fact
	Copies         []*arrival
	Versions       []*version
	Comparisons    []comparison
	Decisions      []decision
	// Missing is what the page should show but cannot. Unknown was never recorded.
	Missing, Unknown []string
	Reader, Now      string
	flows            []string // of the copies
}

type fact struct{ Name, Value string }

//go:embed page.html
var pageHTML string

var pageTemplate = template.Must(template.New("").Funcs(template.FuncMap{
	"text":   visible.Text,
	"odd":    func(i int) bool { return i%2 == 1 },
	"policy": func() string { return Policy },
}).Parse(pageHTML))

// Write returns the page. It is incomplete if it lacks events, decisions or differences.
func Write(s *Source) (html []byte, complete bool, err error) {
	p := &page{Reader: s.Reader, Now: formatTime(s.Now)}
	p.listCopies(s)
	p.describe(s)
	p.compare(s)
	p.nameFiles(s)
	p.listDecisions(s)
	if s.Truncated {
		p.Missing = append(p.Missing, fmt.Sprintf("Only the first %d events are listed. There may be later copies and decisions.", len(s.Events)))
	}
	if !s.PurgedUntil.IsZero() {
		p.Missing = append(p.Missing, "Copies up to "+formatTime(s.PurgedUntil)+" UTC may have been purged from the ledger (purge_after).")
	}
	if len(s.Unsearched) > 0 {
		p.Missing = append(p.Missing, "These archived months were not searched and may hold further copies: "+strings.Join(s.Unsearched, ", ")+".")
	}
	var out bytes.Buffer
	if err := pageTemplate.Execute(&out, p); err != nil {
		return nil, false, fmt.Errorf("writing the evidence: %w", err)
	}
	return out.Bytes(), len(p.Missing) == 0, nil
}

// formatTime returns "" for an unknown time.
func formatTime(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format(time.DateTime)
}

// count gives 1 copy or 2 copies.
func count(n int64, one, several string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprintf("%d %s", n, several)
}
