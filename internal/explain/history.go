package explain

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"slices"
	"strconv"
	"time"

	"dedupledger/internal/rules"
	"dedupledger/internal/setting"
	"dedupledger/ledger"
)

// Sentence is one thing that happened to a key, in words.
type Sentence struct {
	At    time.Time
	Words string
}

// Windows names where the window of a row is written, as dedup.yaml:93, or "" where
// the rules do not give it.
type Windows func(row *ledger.Found) string

// WindowsOf asks the rules in force. They may have changed since the row was made, and
// a caller may have asked for less: a rule that gives another window is not named.
func WindowsOf(set *rules.Set) Windows {
	return func(row *ledger.Found) string {
		flow, known := OfFlow(set, ledger.Tenant(row.Scope)+":"+row.Flow, row.Key)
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
			return "" // the first that fits the key decides
		}
		return ""
	}
}

func windowOf(row *ledger.Found) time.Duration { return row.ExpiresAt.Sub(row.FirstSeenAt) }

// History says in words why each copy of a key got its verdict. The events are in order
// of time, as ledger.History has them.
func History(events []ledger.Event, now time.Time, windows Windows) []Sentence {
	var all []Sentence
	for i := range events {
		e := &events[i]
		switch {
		case e.Row != nil:
			all = append(all, Sentence{At: e.At, Words: accepted(e.Row, events[:i], now, windows)})
			if !e.Row.ClosedAt.IsZero() && e.Row.ClosedBy != ledger.ClosedDoubled {
				all = append(all, Sentence{At: e.Row.ClosedAt, Words: closed(e.Row)})
			}
		case e.Sighting != nil:
			all = append(all, Sentence{At: e.At, Words: sighted(e.Sighting, events[:i])})
		case e.Act != nil:
			all = append(all, Sentence{At: e.At, Words: acted(e.Act)})
		}
	}
	// A closing may have come after later events.
	slices.SortStableFunc(all, func(a, b Sentence) int { return a.At.Compare(b.At) })
	return all
}

// Next says what the next copy of the key will be, were it to come now.
func Next(events []ledger.Event, now time.Time) string {
	var last *ledger.Found
	for i := range events {
		if events[i].Row != nil && events[i].Row.ClosedBy != ledger.ClosedDoubled {
			last = events[i].Row
		}
	}
	switch {
	case last == nil:
		return "The next copy is NEW: no copy was accepted under this key."
	case !last.ClosedAt.IsZero():
		return "The next copy is NEW: the window was closed by " + last.ClosedBy + " at " + stamp(last.ClosedAt) + "."
	case !last.Live(now):
		return "The next copy is NEW: the window ended at " + stamp(last.ExpiresAt) + "."
	}
	if last.Forwarded == ledger.ForwardedNever {
		return "The next copy is NEW: what was registered at " + stamp(last.FirstSeenAt) + " got no clean record and gets none."
	}
	return "The next copy is a repeat of " + origin(&last.Origin, last.Topic) + ", until the window ends at " + stamp(last.ExpiresAt) +
		": SEEN with the same payload, DRIFT with another."
}

func accepted(row *ledger.Found, before []ledger.Event, now time.Time, windows Windows) string {
	if row.ClosedBy == ledger.ClosedDoubled {
		return doubled(row)
	}
	text := "NEW: " + whyNew(row, before) + "; " + origin(&row.Origin, row.Topic) + " registered it at " + stamp(row.FirstSeenAt)
	if row.AliasOf != "" {
		text += " as a further key of " + row.AliasOf
	}
	text += "; its window of " + setting.FormatDuration(windowOf(row))
	if from := windows(row); from != "" {
		text += " (" + from + ")"
	}
	switch {
	case !row.ClosedAt.IsZero():
		text += " was to end at "
	case row.Live(now):
		text += " ends at "
	default:
		text += " ended at "
	}
	text += stamp(row.ExpiresAt)
	if row.RetryCount > 0 {
		text += fmt.Sprintf("; repeats so far: %d, of which DRIFT: %d", row.RetryCount, row.DriftCount)
	}
	return text + "."
}

// whyNew looks at the registration before this one.
func whyNew(row *ledger.Found, before []ledger.Event) string {
	for _, e := range slices.Backward(before) {
		switch last := e.Row; {
		case last == nil, last.ClosedBy == ledger.ClosedDoubled:
			continue
		case !last.ClosedAt.IsZero() && !last.ClosedAt.After(row.FirstSeenAt):
			return "the registration before it in " + row.Scope + " was closed by " + last.ClosedBy + " at " + stamp(last.ClosedAt)
		case last.ExpiresAt.After(row.FirstSeenAt):
			return "the registration before it in " + row.Scope + " is of " + stamp(last.FirstSeenAt)
		default:
			return "the window of the registration before it in " + row.Scope + " ended at " + stamp(last.ExpiresAt)
		}
	}
	return "the ledger has no registration of this key in " + row.Scope + " before it"
}

func doubled(row *ledger.Found) string {
	return "NEW a second time: Redis did not know the key, and the flow has durability: fast, so " + origin(&row.Origin, row.Topic) +
		" was told NEW at " + stamp(row.FirstSeenAt) + ". The window is that of the other registration."
}

func closed(row *ledger.Found) string {
	return "Closed by " + row.ClosedBy + " at " + stamp(row.ClosedAt) + ": the window of " + origin(&row.Origin, row.Topic) +
		" is no more, and the first copy after that is NEW."
}

func sighted(x *ledger.Sighting, before []ledger.Event) string {
	from := origin(&x.Origin, x.Topic)
	if x.Verdict == ledger.Invalid {
		return "INVALID " + x.Reason + ": " + from + " was not accepted" + review(x) + "."
	}
	text := x.Verdict.String() + ": " + from + " is a repeat of "
	row := comparedWith(x, before)
	if row == nil {
		text += "what was registered under " + x.RowKey + " at " + stamp(x.RowFirstSeenAt) + "; its payload is " + short(&x.PayloadSHA256)
	} else {
		text += origin(&row.Origin, row.Topic) + " of " + stamp(row.FirstSeenAt) + ", " + payloads(x, row)
	}
	if x.Matched != "" {
		text += "; found by the key " + x.Matched
	}
	return text + review(x) + "."
}

func comparedWith(x *ledger.Sighting, before []ledger.Event) *ledger.Found {
	for i := range before {
		if row := before[i].Row; row != nil && row.Key == x.RowKey && row.FirstSeenAt.Equal(x.RowFirstSeenAt) {
			return row
		}
	}
	return nil
}

func payloads(x *ledger.Sighting, row *ledger.Found) string {
	switch same := bytes.Equal(x.PayloadSHA256[:], row.PayloadSHA256[:]); {
	case same:
		return "same payload " + short(&x.PayloadSHA256)
	case x.Verdict == ledger.Drift:
		return "same key, payload " + short(&x.PayloadSHA256) + " differs from " + short(&row.PayloadSHA256) + " of the first"
	}
	return "payload " + short(&x.PayloadSHA256) + " counts as " + short(&row.PayloadSHA256) + " of the first (hash " + row.HashMode + ")"
}

func review(x *ledger.Sighting) string {
	switch {
	case x.State == "":
		return ""
	case x.Action != 0:
		return "; " + x.State + " by act " + strconv.FormatInt(x.Action, 10)
	}
	return "; " + x.State
}

func acted(a *ledger.Act) string {
	text := a.Actor + " did " + a.Kind
	if a.Place != "" {
		text += " at " + a.Place
	}
	return text + ": " + a.Reason
}

func origin(o *ledger.Origin, topic string) string {
	switch o.Gate {
	case ledger.GateKafka:
		if topic == "" {
			topic = o.Topic.String()
		}
		return fmt.Sprintf("%s/%d/%d (epoch %d)", topic, o.Partition, o.Offset, o.Epoch)
	case ledger.GateAPI:
		return "the call " + o.Client + "/" + o.Attempt
	default:
		return "the import " + o.Client
	}
}

func stamp(t time.Time) string { return t.UTC().Format("2006-01-02T15:04:05.000Z") }

func short(sum *[32]byte) string { return hex.EncodeToString(sum[:4]) + "…" }
