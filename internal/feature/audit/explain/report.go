package explain

import (
	"strings"
	"time"

	"dedupledger/client"
	"dedupledger/internal/keys/split"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// Report is everything known about one record.
type Report struct {
	Origin ledger.Origin
	Topic  string // the origin's topic name
	// Row is set for a NEW and Sighting for other verdicts. Both are nil if nothing is recorded.
	Row        *ledger.Found
	Sighting   *ledger.RecordEvent
	Events     []ledger.Event       // the key's events, oldest first
	Scope, Key string               // whose history covers the record; Key may be empty
	History    *ledger.History      // first page; nil without a key
	Copy       *client.OutputRecord // set if an output record was requested
	Unread     string               // why the raw record was not read, or ""
	Today      *Evaluation          // nil without the payload
	Source     *split.Source        // set for a part of a batch
	// Searched is the range scanned without an index.
	Searched   ledger.Span
	Unfinished bool
}

// Evaluation is the record's verdict under the current rules.
type Evaluation struct {
	ScopeError   string // what the record had in place of a valid scope, or ""
	Registration *ledger.Registration
	Verdict      ledger.Verdict
	Reason       string
	Key          string
	Tried        []client.Extraction
	ByCopy       bool // evaluated from the output record, which may lack the sender's dedup- headers
	Against      bool // a row was available for comparison
	RowGone      bool // the original's row was removed, so payloads were not compared
}

// Verdict returns the recorded verdict and reason, or zero values.
func (p *Report) Verdict() (ledger.Verdict, string) {
	switch {
	case p.Sighting != nil:
		return p.Sighting.Verdict, p.Sighting.Reason
	case p.Row != nil && p.Row.ByAnswer:
		return ledger.New, ledger.ReasonFeedCounts
	case p.Row != nil:
		return ledger.New, ""
	}
	return 0, ""
}

// Differs reports whether the current rules disagree with the recorded result.
func (p *Report) Differs() bool {
	recorded, reason := p.Verdict()
	if p.Today == nil || recorded == 0 {
		return false
	}
	return recorded != p.Today.Verdict || recorded == ledger.Invalid && reason != p.Today.Reason || p.key() != "" && p.Today.Key != "" && p.key() != p.Today.Key
}

// key returns the recorded primary key.
func (p *Report) key() string {
	switch {
	case p.Sighting != nil:
		return p.Sighting.Key
	case p.Row != nil && p.Row.AliasOf != "":
		return p.Row.AliasOf
	case p.Row != nil:
		return p.Row.Key
	}
	return ""
}

// Words returns the explanation as sentences, verdict first.
func (p *Report) Words(now time.Time, windows Windows) []string {
	words := []string{p.verdict(now, windows)}
	const expected = "; expected tenant:flow, such as acme:as4."
	if p.Today != nil && p.Today.ScopeError != "" {
		words = append(words, p.Today.ScopeError+expected)
	} else if _, reason := p.Verdict(); reason == topics.CodeScopeMalformed {
		words = append(words, "The record's scope was malformed"+expected)
	}
	if p.Row != nil {
		words = append(words, forwarded(p.Row.Forwarded)...)
	}
	if p.Source != nil {
		words = append(words, "It is "+p.Source.String()+".")
	}
	if p.Copy != nil {
		text := "Its copy is " + p.Copy.Place
		if p.Copy.Payload != "" {
			text += ", without the payload (" + p.Copy.Payload + ")"
		}
		words = append(words, text+".")
	}
	if p.History != nil && p.History.Nearby {
		words = append(words, "The history shows the windows around this record and the newest; explain the key for all of them.")
	}
	if p.Unread != "" {
		words = append(words, "The raw record was not read: "+p.Unread+".")
	}
	if p.Today != nil {
		words = append(words, p.today()...)
	}
	return words
}

func (p *Report) verdict(now time.Time, windows Windows) string {
	switch {
	case p.Sighting != nil:
		return describeSighting(p.Sighting, p.Events)
	case p.Row != nil:
		return describeNew(p.Row, p.before(), now, windows)
	case p.Today != nil && p.Today.Reason == ledger.ReasonTombstone:
		return origin(&p.Origin, p.Topic, false) + " is a tombstone: it goes to the clean topic as NEW and changes no row."
	case p.Today != nil && p.Today.Reason == ledger.ReasonHeldTombstone:
		return origin(&p.Origin, p.Topic, false) + " is a tombstone of a change stream, and no row names it: it is held as SEEN, unless it is not decided yet or its row was purged."
	}
	text := "The ledger has no entry for " + origin(&p.Origin, p.Topic, false) +
		": it is not decided yet, it was only counted (sightings.keep_per_key), or it lies in a gap"
	if !p.Searched.Since.IsZero() {
		text += "; the search covered " + formatTime(p.Searched.Since) + " to " + formatTime(p.Searched.Until)
		if p.Unfinished {
			text += ", but timed out: narrow since and until"
		}
	}
	return text + "."
}

// before returns the events that precede the row.
func (p *Report) before() []ledger.Event {
	for i := range p.Events {
		if r := p.Events[i].Row; r != nil && r.Origin == p.Row.Origin && r.FirstSeenAt.Equal(p.Row.FirstSeenAt) {
			return p.Events[:i]
		}
	}
	return p.Events
}

func forwarded(f ledger.Forwarded) []string {
	switch f {
	case ledger.ForwardedCommitted:
		return []string{"Its clean record is committed."}
	case ledger.ForwardedPending:
		return []string{"The ledger has not confirmed yet that its clean record is committed."}
	case ledger.ForwardedNever:
		return []string{"It will never reach the clean topic: it is in a gap, or an output topic rejected it."}
	case ledger.ForwardedUnknown, ledger.ForwardedNone:
	}
	return nil
}

// today compares the current rules' result with the recorded one.
func (p *Report) today() []string {
	t := p.Today
	now := t.Verdict.String()
	if t.Reason != "" {
		now += " " + t.Reason
	}
	if t.Key != "" {
		now += ", with the key " + t.Key
	}
	recorded, _ := p.Verdict()
	by := "Under the current rules it is "
	switch {
	case recorded == 0 && !t.Against && t.Verdict == ledger.New:
		by = "Under the current rules, with no live row, it would be "
	case recorded == 0:
		by = "Under the current rules it would be "
	}
	text := by + now
	switch {
	case p.Differs():
		text += ", which is not what is recorded: the rules or extractors have changed"
	case recorded != 0:
		text += ", as recorded"
	}
	if t.RowGone {
		text += " (the original's row was removed, so payloads were not compared again)"
	}
	if t.ByCopy {
		text += " (evaluated from the output record)"
	}
	words := []string{text + "."}
	recordedInvalid := recorded == ledger.Invalid
	if !recordedInvalid && t.Verdict != ledger.Invalid {
		return words
	}
	var results []string
	for _, tried := range t.Tried {
		one := tried.Extractor + ": " + tried.Code
		if tried.Code == "" {
			one = tried.Extractor + ": " + tried.Key
		}
		results = append(results, one)
	}
	if len(results) > 0 {
		words = append(words, "Extractor results: "+strings.Join(results, "; ")+".")
	}
	if advice := Advice(t.Reason); advice != "" {
		words = append(words, advice)
	}
	return words
}
