package evidence

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"

	"dedupledger/client"
	"dedupledger/internal/feature/audit/explain"
	"dedupledger/internal/keys/diff"
	"dedupledger/internal/keys/split"
	"dedupledger/ledger"
)

// arrival is a row of the table of copies.
type arrival struct {
	Number              int
	Received, Processed string
	Through             string // the service that delivered it
	Came                string // its channel and name
	Result, Detail      string
	Version             *version
	File                *split.Source

	event    *ledger.Event
	original *arrival // the accepted copy, or nil
	before   *arrival // the delivered copy to compare it with, or nil
	redriven bool     // a later row of the table is the same arrival
	foreign  bool     // it is another document than the page's
}

// version is the content of all copies with one hash.
type version struct {
	Name, SHA256 string

	first    *explain.Arrival
	read     bool
	document *diff.Document
	why      string // the payload is missing
}

// closedTakenOver marks an API registration that its own Kafka record replaced.
const closedTakenOver = "taken_over"

func (p *page) listCopies(s *Source) {
	var accepted []*arrival
	isOther := s.otherDocuments()
	for _, e := range copiesIn(s.Events) {
		a := explain.ArrivalOf(e)
		c := &arrival{Number: len(p.Copies) + 1, Received: formatTime(a.RecordTime), Processed: formatTime(a.DecidedAt), Version: p.versionOf(a), event: e}
		c.original = originalOf(a, accepted)
		if e.Row != nil {
			c.Through, accepted = e.Row.SourceService, append(accepted, c)
			c.Came = explain.Came(e.Row.Scope, e.Row.Flow, e.Row.SourceName)
			c.Result, c.Detail = describeAccepted(e.Row, s.Now)
		} else {
			c.Through = e.Record.SourceService
			c.Came = explain.Came(s.Scope, e.Record.Flow, e.Record.SourceName)
			c.Result, c.Detail = describeRepeat(e.Record, c.original)
		}
		c.before = c.original
		if e.Record != nil && e.Record.Verdict == ledger.Drift {
			c.before = cmp.Or(p.copyOf(explain.Predecessor(a, s.Events)), c.original)
		}
		if isOther(e.Record) {
			c.describeOther(s)
		}
		p.linkRedrive(s, c, a.Origin)
		p.Copies, p.flows = append(p.Copies, c), append(p.flows, a.Scope.Flow)
	}
	p.summarize(s)
	for _, c := range p.Copies {
		r := c.event.Row
		x := c.event.Record
		if r != nil && r.Rejected != "" || x != nil && x.Rejected != "" && !c.foreign && c.Result != heldResult {
			p.Summary += fmt.Sprintf(" The receiver rejected copy %d.", c.Number)
		}
	}
	if slices.ContainsFunc(p.Copies, func(c *arrival) bool { return c.Received == "" }) {
		p.Unknown = append(p.Unknown, "Where the time of receipt is unknown, the copy was reported by another system, or checked before this time was recorded.")
	}
}

func (p *page) copyOf(e *ledger.Event) *arrival {
	if i := slices.IndexFunc(p.Copies, func(c *arrival) bool { return c.event == e }); i >= 0 {
		return p.Copies[i]
	}
	return nil
}

// linkRedrive gives a redriven record the time at which its file arrived. Its own timestamp is that of the redrive.
func (p *page) linkRedrive(s *Source, c *arrival, o ledger.Origin) {
	for i := range s.Trail.Redrives {
		r := &s.Trail.Redrives[i]
		for _, first := range p.Copies {
			if x := first.event.Record; r.As == o && x != nil && x.Origin == r.Rejected.Origin {
				first.redriven, c.Received = true, first.Received
				c.Detail = fmt.Sprintf("This is copy %d, checked again. %s", first.Number, c.Detail)
			}
		}
	}
}

// copiesIn orders the duplicates that were checked together by their time of receipt.
func copiesIn(events []ledger.Event) (copies []*ledger.Event) {
	for i := range events {
		if events[i].Audit == nil {
			copies = append(copies, &events[i])
		}
	}
	received := func(e *ledger.Event) time.Time {
		if e.Record == nil {
			return time.Time{} // an original precedes its duplicates
		}
		return e.Record.RecordTime
	}
	slices.SortStableFunc(copies, func(a, b *ledger.Event) int { return cmp.Or(a.At.Compare(b.At), received(a).Compare(received(b))) })
	return copies
}

func (p *page) versionOf(a *explain.Arrival) *version {
	if i := slices.IndexFunc(p.Versions, func(v *version) bool { return v.first.SHA256 == a.SHA256 }); i >= 0 {
		return p.Versions[i]
	}
	n := len(p.Versions)
	name := string(rune('A' + n%26))
	if n >= 26 {
		name += fmt.Sprint(n/26 + 1)
	}
	p.Versions = append(p.Versions, &version{Name: name, SHA256: hex.EncodeToString(a.SHA256[:]), first: a})
	return p.Versions[n]
}

// originalOf returns the copy that a duplicate was compared with. For other copies it returns the
// latest accepted one.
func originalOf(a *explain.Arrival, accepted []*arrival) *arrival {
	for _, c := range slices.Backward(accepted) {
		if a.OriginalAt.IsZero() || c.event.Row.FirstSeenAt.Equal(a.OriginalAt) {
			return c
		}
	}
	return nil
}

// summarize takes the number of duplicates from the rows, because only the first are stored.
func (p *page) summarize(s *Source) {
	var sent, versions, accepted, resent, held, rejected, redriven, foreign, unlisted int64
	var last time.Time
	for _, c := range p.Copies {
		r := c.event.Row
		x := c.event.Record
		switch {
		case r != nil:
			if delivered(r) {
				sent++
			} else if r.ClosedBy != closedTakenOver {
				accepted++
			}
			unlisted, last = unlisted+max(0, r.RetryCount-p.listedFor(c)), r.LastSeenAt // a row's counts can lag its events
		case c.foreign:
			foreign++
		case c.Result == heldResult && x.Outcome() == client.OutcomeReleased: // the row of its release counts
		case c.redriven:
			redriven++
		case x.Outcome() == client.OutcomeCorrection && !explain.RepeatsRejected(x):
			sent, versions = sent+1, versions+1
		case x.Outcome() == client.OutcomeCorrection, x.Outcome() == client.OutcomeReleased, x.Outcome() == client.OutcomeObserved:
			sent++
		case x.Outcome() == client.OutcomeLost:
			accepted++
		case x.Verdict == ledger.Invalid:
			rejected++
		case ledger.OutcomeOf(x.Verdict, x.Reason) == ledger.OutcomeReview:
			held++
		default:
			resent++
		}
	}
	asVersions := ""
	if versions > 0 {
		asVersions = " (" + count(versions, "new version", "new versions") + ")"
	}
	var parts []string
	var total int64
	for _, part := range []struct {
		n    int64
		what string
	}{{sent, "delivered" + asVersions}, {accepted, "accepted"}, {resent, "resent and held"}, {held, "held for review"}, {rejected, "unreadable"}, {unlisted, "not listed"}} {
		if total += part.n; part.n > 0 {
			parts = append(parts, fmt.Sprint(part.n, " ", part.what))
		}
	}
	atLeast := ""
	if s.Truncated || len(s.Unsearched) > 0 || !s.PurgedUntil.IsZero() {
		atLeast = "at least "
	}
	p.Summary = "No copy of this message is on record."
	if len(parts) > 0 {
		p.Summary = "This message arrived " + atLeast + count(total, "time", "times") + ": " + strings.Join(parts, ", ") + "."
	}
	if redriven > 0 {
		p.Summary += " It was rejected " + count(redriven, "time", "times") + " and checked again."
	}
	if foreign > 0 {
		p.Summary += " Its transmission number was used " + count(foreign, "more time", "more times") + " for another document."
	}
	if unlisted > 0 && !s.Truncated {
		p.Unknown = append(p.Unknown, fmt.Sprintf("%s only counted. The last copy was checked at %s.", count(unlisted, "further copy was", "further copies were"), formatTime(last)))
	}
}

func (p *page) listedFor(original *arrival) (duplicates int64) {
	for _, c := range p.Copies {
		if x := c.event.Record; x != nil && x.Verdict != ledger.Invalid && c.original == original {
			duplicates++
		}
	}
	return duplicates
}

// nameFiles reads one record per copy, so it stops after the first few.
func (p *page) nameFiles(s *Source) {
	const most = 20
	for i := 0; s.File != nil && i < min(len(p.Copies), most); i++ {
		p.Copies[i].File = s.File(p.Copies[i].event)
	}
}
