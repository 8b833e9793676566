package explain

import (
	"strings"
	"time"

	"dedupledger/client"
	"dedupledger/ledger"
)

// Placed is what is known of the record at a place.
type Placed struct {
	Origin ledger.Origin
	Topic  string // of the origin
	// Row is what the record registered, Sighting what was kept of it; both nil: nothing
	// is recorded of it.
	Row        *ledger.Found
	Sighting   *ledger.Sighting
	Events     []ledger.Event       // of the key that it was judged by, in order of time
	Scope, Key string               // whose history covers the record; Key may be empty
	History    *ledger.History      // first page; nil without a key
	Copy       *client.OutputRecord // set if an output record was requested
	Unread     string               // why the record itself was not read; "": it was
	Today      *Today               // nil: there is nothing to judge
	// Searched is what was looked through, where no index could help.
	Searched   ledger.Span
	Unfinished bool
}

// Today is what the rules in force make of the record, and the decision by the row that
// it was compared with, or where nothing is recorded by the live one.
type Today struct {
	Registration *ledger.Registration
	Verdict      ledger.Verdict
	Reason       string
	Key          string
	Tried        []client.Extraction
	ByCopy       bool // the bytes are those of the copy: headers of the sender's that begin with dedup- are not there
	Against      bool // there was a row to decide by
	RowGone      bool // the one that it was compared with is kept no more, so that payloads are not compared again
}

// Verdict is what is recorded, or the zero value.
func (p *Placed) Verdict() (ledger.Verdict, string) {
	switch {
	case p.Sighting != nil:
		return p.Sighting.Verdict, p.Sighting.Reason
	case p.Row != nil:
		return ledger.New, ""
	}
	return 0, ""
}

// Differs reports whether the rules of now say something else than what is recorded.
func (p *Placed) Differs() bool {
	recorded, reason := p.Verdict()
	if p.Today == nil || recorded == 0 {
		return false
	}
	return recorded != p.Today.Verdict || recorded == ledger.Invalid && reason != p.Today.Reason || p.key() != "" && p.Today.Key != "" && p.key() != p.Today.Key
}

// key is the one that is recorded.
func (p *Placed) key() string {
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

// Words tell it, the verdict first.
func (p *Placed) Words(now time.Time, windows Windows) []string {
	words := []string{p.verdict(now, windows)}
	if p.Row != nil {
		words = append(words, forwarded(p.Row.Forwarded)...)
	}
	if p.Copy != nil {
		text := "Its copy is " + p.Copy.Place
		if p.Copy.Payload != "" {
			text += ", without the payload (" + p.Copy.Payload + ")"
		}
		words = append(words, text+".")
	}
	if p.Unread != "" {
		words = append(words, "The raw record was not read: "+p.Unread+".")
	}
	if p.Today != nil {
		words = append(words, p.today()...)
	}
	return words
}

func (p *Placed) verdict(now time.Time, windows Windows) string {
	switch {
	case p.Sighting != nil:
		return sighted(p.Sighting, p.Events)
	case p.Row != nil:
		return accepted(p.Row, p.before(), now, windows)
	}
	text := "Nothing is recorded of " + origin(&p.Origin, p.Topic) +
		": it is not decided yet, it was only counted (sightings.keep_per_key), or it lies in a gap"
	if !p.Searched.Since.IsZero() {
		text += "; what has no index was looked for from " + stamp(p.Searched.Since) + " to " + stamp(p.Searched.Until)
		if p.Unfinished {
			text += ", and not to the end of it: narrow since and until"
		}
	}
	return text + "."
}

// before are the events before the row's own.
func (p *Placed) before() []ledger.Event {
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
		return []string{"Its clean record is written, and the ledger does not know yet that it is committed."}
	case ledger.ForwardedNever:
		return []string{"It has no clean record and gets none: it lies in a gap, or an output refused it."}
	case ledger.ForwardedUnknown, ledger.ForwardedNone:
	}
	return nil
}

// today compares what the rules of now say with what is recorded.
func (p *Placed) today() []string {
	t := p.Today
	now := t.Verdict.String()
	if t.Reason != "" {
		now += " " + t.Reason
	}
	if t.Key != "" {
		now += ", by the key " + t.Key
	}
	recorded, _ := p.Verdict()
	by := "By the rules of now it is "
	switch {
	case recorded == 0 && !t.Against && t.Verdict == ledger.New:
		by = "By the rules of now, and no live row, it would be "
	case recorded == 0:
		by = "By the rules of now it would be "
	}
	text := by + now
	switch {
	case p.Differs():
		text += ", which is not what is recorded: the rules have changed since, or the extractors"
	case recorded != 0:
		text += ", as recorded"
	}
	if t.RowGone {
		text += " (its row is kept no more, so payloads were not compared again)"
	}
	if t.ByCopy {
		text += " (judged by the bytes of its copy)"
	}
	words := []string{text + "."}
	recordedInvalid := recorded == ledger.Invalid
	if !recordedInvalid && t.Verdict != ledger.Invalid {
		return words
	}
	var said []string
	for _, tried := range t.Tried {
		one := tried.Extractor + ": " + tried.Code
		if tried.Code == "" {
			one = tried.Extractor + ": " + tried.Key
		}
		said = append(said, one)
	}
	if len(said) > 0 {
		words = append(words, "The extractors say: "+strings.Join(said, "; ")+".")
	}
	return words
}
