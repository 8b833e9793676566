package importer

import (
	"encoding/hex"
	"fmt"
	"strconv"
	"strings"
	"time"

	"dedupledger/internal/rules"
	"dedupledger/internal/setting"
	"dedupledger/ledger"
	"dedupledger/topics"
	"dedupledger/topics/msgkey"
)

// Terms holds the settings for parsing lines.
type Terms struct {
	Name    string // of the file, in messages
	Rules   *rules.Set
	Window  time.Duration // for lines without a window; 0 uses the rules
	Longest time.Duration // maximum window, at most rules.MaxWindow
}

// fieldError describes an invalid field.
type fieldError struct{ column, value, why string }

// line validates the fields. opaque reports that the key has no known format.
func (t *Terms) line(f *fields) (l ledger.ImportLine, opaque bool, bad *fieldError) {
	name := strings.TrimSpace(f.Scope)
	scope, err := topics.ParseScope(name)
	if err != nil {
		return l, false, &fieldError{columnScope, f.Scope, "write tenant:flow, each 1 to 40 of letters, digits, . _ -"}
	}
	flow, known := t.Rules.Flow(name)
	if !known {
		return l, false, &fieldError{columnScope, f.Scope, "no rule matches this flow and builtin_rules is false: its records are INVALID " + rules.FlowUnknown}
	}
	key, code := msgkey.Explicit([]byte(f.Key))
	if code != "" {
		return l, false, &fieldError{columnKey, "", fmt.Sprintf("%s: write 1 to %d bytes", code, msgkey.MaxExplicit)}
	}
	d := flow.Decide(key)
	l = ledger.ImportLine{Key: ledger.Key{Scope: d.LedgerScope, Key: key, Window: d.Window}, Flow: scope.Flow}
	if bad = t.window(f.Window, &l.Key.Window); bad != nil {
		return l, false, bad
	}
	if bad = hashOf(f.SHA256, &l.PayloadSHA256); bad != nil {
		return l, false, bad
	}
	l.FirstSeenAt, bad = firstSeen(f.First)
	return l, key != strings.Trim(f.Key, " \t\r\n"), bad
}

// window prefers the line's value, then --window, then the rules.
func (t *Terms) window(text string, into *time.Duration) *fieldError {
	text = strings.TrimSpace(text)
	if text == "" {
		if t.Window > 0 {
			*into = t.Window
		}
		return nil
	}
	w, err := setting.DurationWithin(text, rules.MinWindow, t.Longest)
	switch {
	case err != nil:
		return &fieldError{columnWindow, text, err.Error()}
	case w%time.Second != 0:
		return &fieldError{columnWindow, text, "write whole seconds"}
	}
	*into = w
	return nil
}

func hashOf(text string, into *[32]byte) *fieldError {
	text = strings.TrimSpace(text)
	if len(text) != hex.EncodedLen(len(into)) {
		return badHash(text)
	}
	if _, err := hex.Decode(into[:], []byte(text)); err != nil {
		return badHash(text)
	}
	return nil
}

// badHash rejects the line: the hash is required to tell SEEN from DRIFT.
func badHash(text string) *fieldError {
	return &fieldError{columnHash, text, "write the SHA-256 of the payload, 64 hex digits; it is needed to tell SEEN from DRIFT"}
}

const layoutDate = "2006-01-02"

func firstSeen(text string) (time.Time, *fieldError) {
	text = strings.TrimSpace(text)
	var at time.Time
	var err error
	switch {
	case len(text) == len(layoutDate):
		at, err = time.Parse(layoutDate, text)
	case len(text) > len(layoutDate) && text[len(layoutDate)] == ' ': // RFC 3339 §5.6 lets a blank stand for the T
		at, err = time.Parse(time.RFC3339Nano, text[:len(layoutDate)]+"T"+text[len(layoutDate)+1:])
	default:
		at, err = time.Parse(time.RFC3339Nano, text)
	}
	if at = at.UTC(); err != nil || at.Year() < 1970 || at.Year() > 9999 {
		return time.Time{}, &fieldError{columnFirst, text, "write an RFC 3339 time, as in 2026-11-02T09:30:00Z, or a date (midnight UTC)" + epochGuess(text)}
	}
	return time.UnixMicro(at.UnixMicro()).UTC(), nil // PostgreSQL's own precision
}

// epochGuess suggests the RFC 3339 form of a Unix time in seconds or milliseconds.
func epochGuess(text string) string {
	const seconds, milliseconds = 10, 13 // digits, from the years 2001 to 2286
	n, err := strconv.ParseInt(text, 10, 64)
	switch {
	case err != nil || n < 0:
		return ""
	case len(text) == seconds:
		return "; " + text + " seconds since 1970 are " + time.Unix(n, 0).UTC().Format(time.RFC3339)
	case len(text) == milliseconds:
		return "; " + text + " milliseconds since 1970 are " + time.UnixMilli(n).UTC().Format(time.RFC3339Nano)
	}
	return ""
}
