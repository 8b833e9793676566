package explain

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"

	"dedupledger/client"
	"dedupledger/internal/base/setting"
	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/review"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
)

// Sentence describes one event of a key.
type Sentence struct {
	At    time.Time
	Words string
}

// Windows returns the source of a row's window, such as dedup.yaml:93, or "".
type Windows func(row *ledger.Found) string

// WindowsOf names a current rule only if it gives the row's window. The rules may have
// changed, or the caller may have set ttlSeconds.
func WindowsOf(set *rules.Set) Windows {
	return func(row *ledger.Found) string {
		flow, known := OfFlowOn(set, row.Topic, ledger.Tenant(row.Scope)+":"+row.Flow, row.Key)
		if !known {
			return ""
		}
		for _, s := range flow.Settings {
			if s.Name != "window" {
				continue
			}
			if text, is := s.Value.(string); is && text == setting.FormatDuration(windowOf(row)) {
				return s.From
			}
			return "" // only the first matching rule applies
		}
		return ""
	}
}

func windowOf(row *ledger.Found) time.Duration {
	if !row.WindowEnd.IsZero() && row.RecordTime.UnixMilli() > 0 && row.RecordTime.Before(row.FirstSeenAt) {
		return row.WindowEnd.Sub(row.RecordTime).Round(time.Second)
	}
	return endOf(row).Sub(row.FirstSeenAt).Round(time.Second)
}

// endOf returns the end of a row's window on the clock that measures it.
func endOf(row *ledger.Found) time.Time { return cmp.Or(row.WindowEnd, row.ExpiresAt) }

// History explains each event of a key. events must be oldest first.
func History(events []ledger.Event, now time.Time, windows Windows) []Sentence {
	var all []Sentence
	for i := range events {
		e := &events[i]
		switch {
		case e.Row != nil:
			all = append(all, Sentence{At: e.At, Words: describeNew(e.Row, events[:i], now, windows)})
			if !e.Row.ClosedAt.IsZero() && e.Row.ClosedBy != ledger.ClosedDoubled {
				all = append(all, Sentence{At: e.Row.ClosedAt, Words: describeClosed(e.Row)})
			}
		case e.Record != nil:
			all = append(all, Sentence{At: e.At, Words: describeSighting(e.Record, events[:i])})
		case e.Audit != nil:
			all = append(all, Sentence{At: e.At, Words: describeAction(e.Audit)})
		}
	}
	// A row may have been closed after later events.
	slices.SortStableFunc(all, func(a, b Sentence) int { return a.At.Compare(b.At) })
	return all
}

// Next predicts the verdict of a copy that arrives now.
func Next(events []ledger.Event, now time.Time) string {
	var last *ledger.Found
	for i := range events {
		// A backlog's windows can be filtered in any order.
		if row := events[i].Row; row != nil && row.ClosedBy != ledger.ClosedDoubled && (last == nil || row.WindowEnd.IsZero() || !last.Live(now) || row.Live(now)) {
			last = row
		}
	}
	switch {
	case last == nil:
		return "The next copy is NEW: no copy was accepted under this key."
	case !last.ClosedAt.IsZero():
		return "The next copy is NEW: the window was closed by " + last.ClosedBy + " at " + formatTime(last.ClosedAt) + "."
	case !last.Live(now):
		return "The next copy is NEW: the window ended at " + formatTime(endOf(last)) + "."
	}
	if last.Forwarded == ledger.ForwardedNever {
		return "The next copy is NEW: the record registered at " + formatTime(last.FirstSeenAt) + " will never reach the clean topic."
	}
	if docalias.IsFile(last.Key) {
		return "Until " + formatTime(endOf(last)) + ", an equal file under a known transport ID is a resend. " +
			"Any other equal file goes to review, unless its type or the answer for its feed decides." + awaited(deliveries(events, last.FirstSeenAt))
	}
	return "The next copy is compared with " + origin(&last.Origin, last.Topic, last.NameReused) + ", until the window ends at " + formatTime(endOf(last)) +
		": SEEN with the same payload, DRIFT with another." + awaited(deliveries(events, last.FirstSeenAt)) + changeBack(events, last)
}

// changeBack qualifies the prediction once a later version has reached clean.
func changeBack(events []ledger.Event, row *ledger.Found) string {
	for i := range events {
		x := events[i].Record
		if x != nil && stands(x.Rejection) && !RepeatsRejected(x) && x.RowFirstSeenAt.Equal(row.FirstSeenAt) && (ledger.IsCorrection(x.Verdict, x.Reason) || x.Verdict == ledger.Drift && !x.ReleasedAt.IsZero()) {
			return " A later version was delivered. If the first version comes again in a new envelope, it may be a change back, which is DRIFT."
		}
	}
	return ""
}

func describeNew(row *ledger.Found, before []ledger.Event, now time.Time, windows Windows) string {
	if row.ClosedBy == ledger.ClosedDoubled {
		return describeDoubled(row)
	}
	text := "NEW: " + whyNew(row, before) + "; " + origin(&row.Origin, row.Topic, row.NameReused) + " registered it at " + formatTime(row.FirstSeenAt)
	if row.Origin.Ingress == ledger.IngressKafka && row.Forwarded != ledger.ForwardedNever {
		text = lead(ledger.New, "") + text
	}
	if row.AliasOf != "" {
		text += " as an alias of " + row.AliasOf
	}
	if row.Envelope != "" {
		text += ", from the envelope " + row.Envelope
	}
	text += "; its window of " + setting.FormatDuration(windowOf(row))
	if from := windows(row); from != "" {
		text += " (" + from + ")"
	}
	switch {
	case !row.ClosedAt.IsZero():
		text += " would have ended at "
	case row.Live(now):
		text += " ends at "
	default:
		text += " ended at "
	}
	if text += formatTime(endOf(row)); !row.WindowEnd.IsZero() {
		text += " by the records' timestamps"
	}
	if row.RetryCount > 0 {
		text += fmt.Sprintf("; later copies so far: %d, of which DRIFT: %d", row.RetryCount, row.DriftCount)
	}
	if text += "."; row.Rejection != nil {
		text += " " + GivenBack(row.Rejection)
	}
	return text + onlyObserved(row) + Came(row.Scope, row.Flow, row.SourceName) + stamp(&row.Origin, row.RecordTime)
}

// whyNew explains a NEW from the previous registration.
func whyNew(row *ledger.Found, before []ledger.Event) string {
	if row.ByAnswer {
		return "it is empty or equals an earlier file, but " + byAnswer(row.Feed, client.AnswerCounts)
	}

	scope := review.Channel(row.Scope, "")
	for _, e := range slices.Backward(before) {
		switch last := e.Row; {
		case last == nil, last.ClosedBy == ledger.ClosedDoubled:
			continue
		case !last.ClosedAt.IsZero() && !last.ClosedAt.After(row.FirstSeenAt):
			return "the previous registration in " + scope + " was closed by " + last.ClosedBy + " at " + formatTime(last.ClosedAt)
		case !row.WindowEnd.IsZero() && last.WindowEnd.After(row.WindowEnd):
			return "its timestamp is a whole window before that of the previous registration in " + scope
		case last.ExpiresAt.After(row.FirstSeenAt):
			return "the previous registration in " + scope + " dates from " + formatTime(last.FirstSeenAt)
		default:
			return "the window of the previous registration in " + scope + " ended at " + formatTime(endOf(last))
		}
	}
	return "the ledger has no registration of this key in " + scope + " before it"
}

func describeDoubled(row *ledger.Found) string {
	return "NEW a second time: Redis did not know the key, and the flow has durability: fast, so " + origin(&row.Origin, row.Topic, row.NameReused) +
		" got NEW at " + formatTime(row.FirstSeenAt) + ". The other registration's window applies."
}

func describeClosed(row *ledger.Found) string {
	return "Closed by " + row.ClosedBy + " at " + formatTime(row.ClosedAt) + ": the window of " + origin(&row.Origin, row.Topic, row.NameReused) +
		" ended early, and the first copy after that is NEW."
}

func describeSighting(x *ledger.RecordEvent, before []ledger.Event) string {
	from := origin(&x.Origin, x.Topic, x.NameReused)
	if x.Verdict == ledger.Invalid {
		return lead(x.Verdict, x.Reason) + "INVALID " + x.Reason + ": " + from + " was not accepted" + ending(x)
	}
	if review.IsEmptyFile(x) {
		return lead(x.Verdict, x.Reason) + "SEEN: " + from + " is an empty file" + ending(x)
	}
	text := x.Verdict.String() + ": " + from + " is a duplicate of "
	switch {
	case RepeatsRejected(x):
		text = "DRIFT: " + from + " repeats a rejected version of "
	case ledger.IsCorrection(x.Verdict, x.Reason):
		text = "DRIFT: " + from + " is a later version of "
	case x.Reason == ledger.ReasonOtherDocument:
		text = "DRIFT: " + from + " is another document, " + review.DocumentKey(x) + ", under the key of "
	}
	row := comparedWith(x, before)
	if version := repeated(x, before); version != nil {
		text += origin(&version.Origin, version.Topic, version.NameReused) + " of " + formatTime(version.SeenAt) + ", a later version with the same content"
	} else if row == nil {
		text += "the message registered under " + x.RowKey + " at " + formatTime(x.RowFirstSeenAt) + "; its payload is " + shortHash(&x.PayloadSHA256)
	} else {
		text += origin(&row.Origin, row.Topic, row.NameReused) + " of " + formatTime(row.FirstSeenAt) + ", " + payloads(x, row)
	}
	if x.Matched != "" {
		text += "; found by the key " + x.Matched
	}
	if x.Envelope != "" {
		text += "; it came in the envelope " + x.Envelope
	}
	if x.Reason == ledger.ReasonCorrection && RepeatsRejected(x) {
		return "Delivered again, " + text + ending(x)
	}
	return lead(x.Verdict, x.Reason) + text + ending(x)
}

// lead puts the outcome before a verdict.
func lead(v ledger.Verdict, reason string) string {
	word := ledger.OutcomeOf(v, reason).String()
	return strings.ToUpper(word[:1]) + word[1:] + ", "
}

// stamp gives a Kafka record's own time. All other times are those of processing.
func stamp(from *ledger.Origin, at time.Time) string {
	switch {
	case from.Ingress != ledger.IngressKafka:
		return ""
	case at.IsZero():
		return " Its timestamp is unknown."
	}
	return " Its timestamp is " + formatTime(at) + "."
}

// repeated returns the last version or held copy of which x is a resend, or nil.
func repeated(x *ledger.RecordEvent, events []ledger.Event) *ledger.RecordEvent {
	for _, e := range slices.Backward(events) {
		if v := e.Record; x.Reason == ledger.ReasonRepeated && v != nil && v.Verdict == ledger.Drift && v.Reason != x.Reason &&
			v.RowFirstSeenAt.Equal(x.RowFirstSeenAt) && !v.SeenAt.After(x.SeenAt) && contentOf(v) == contentOf(x) {
			return v
		}
	}
	return nil
}

func contentOf(x *ledger.RecordEvent) [32]byte { return cmp.Or(x.CanonicalSHA256, x.PayloadSHA256) }

func comparedWith(x *ledger.RecordEvent, before []ledger.Event) *ledger.Found {
	for i := range before {
		if row := before[i].Row; row != nil && row.Key == x.RowKey && row.FirstSeenAt.Equal(x.RowFirstSeenAt) {
			return row
		}
	}
	return nil
}

func payloads(x *ledger.RecordEvent, row *ledger.Found) string {
	switch same := bytes.Equal(x.PayloadSHA256[:], row.PayloadSHA256[:]); {
	case same:
		return "same payload " + shortHash(&x.PayloadSHA256)
	case x.Reason == ledger.ReasonSameBody, x.CanonicalSHA256 != [32]byte{} && x.CanonicalSHA256 == row.CanonicalSHA256:
		return "payload " + shortHash(&x.PayloadSHA256) + " has the same content in another envelope"
	case x.Reason == ledger.ReasonNotComparable:
		return "same key, payload " + shortHash(&x.PayloadSHA256) + " has other bytes than " + shortHash(&row.PayloadSHA256) +
			" of the first, whose hash (" + row.HashMode + ") has another mode and cannot show them equivalent"
	case x.Verdict == ledger.Drift:
		return "same key, payload " + shortHash(&x.PayloadSHA256) + " differs from " + shortHash(&row.PayloadSHA256) + " of the first"
	}
	return "payload " + shortHash(&x.PayloadSHA256) + " counts as " + shortHash(&row.PayloadSHA256) + " of the first (hash " + row.HashMode + ")"
}

// ending closes the sentence about a copy, and says what became of it.
func ending(x *ledger.RecordEvent) string {
	return strings.TrimSuffix(". "+Fate(x), " ") + heldByObserved(x) + Came(x.Scope, x.Flow, x.SourceName) + stamp(&x.Origin, x.RecordTime)
}

func describeAction(a *ledger.AuditEvent) string {
	if a.Kind == "payload" {
		return a.Actor + " read the payload at " + a.Target
	}
	text := a.Actor + " ran " + a.Kind
	if (&client.Action{Detail: a.Detail}).Outcome() == "failed" {
		text = a.Actor + " failed to run " + a.Kind
	}
	if a.Target != "" {
		text += " at " + a.Target
	}
	return text + ": " + a.Reason
}

func origin(o *ledger.Origin, topic string, nameReused bool) string {
	switch o.Ingress {
	case ledger.IngressKafka:
		if topic == "" || nameReused {
			topic = o.Topic.String()
		}
		return fmt.Sprintf("%s/%d/%d", topic, o.Partition, o.Offset)
	case ledger.IngressAPI:
		return "the call " + o.Client + "/" + o.Attempt
	default:
		if o.Client == ledger.ReleaseClient {
			return "the release of " + o.Attempt
		}
		return "the import " + o.Client
	}
}

func formatTime(t time.Time) string { return t.UTC().Format("2006-01-02T15:04:05.000Z") }

func shortHash(sum *[32]byte) string { return hex.EncodeToString(sum[:4]) + "…" }
