package importer

import (
	"encoding/hex"
	"fmt"
	"strings"
	"time"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// Terms holds the settings for parsing lines.
type Terms struct {
	Name    string // of the file, in messages
	Rules   *rules.Set
	Topic   string        // the raw topic whose records have these keys; may be ""
	Window  time.Duration // for lines without a window; 0 uses the rules
	Longest time.Duration // maximum window, at most rules.MaxWindow
}

// fieldError describes an invalid field.
type fieldError struct{ column, value, why string }

// line validates the fields. zoneless reports a time of day without a zone.
func (t *Terms) line(f *fields) (l ledger.ImportLine, zoneless bool, bad *fieldError) {
	name := strings.TrimSpace(f.Scope)
	scope, err := topics.ParseScope(name)
	if err != nil {
		return l, false, &fieldError{columnScope, f.Scope, "write tenant:flow, each 1 to 40 of letters, digits, . _ -"}
	}
	flow, known := t.Rules.FlowOn(t.Topic, name)
	if !known {
		return l, false, &fieldError{columnScope, f.Scope, "no rule matches this flow and builtin_rules is false: its records are INVALID " + rules.FlowUnknown}
	}
	full, code := t.Rules.Version().FullExplicit([]byte(f.Key))
	if code != "" {
		return l, false, &fieldError{columnKey, "", fmt.Sprintf("%s: write 1 to %d bytes", code, msgkey.MaxExplicit)}
	}
	if isBare := full != strings.TrimSpace(f.Key); isBare {
		full = flow.WithScheme(full)
	}
	l = ledger.ImportLine{Key: flow.Imported(full), Flow: scope.Flow}
	if bad = t.window(f.Window, &l.Key.Window); bad != nil {
		return l, false, bad
	}
	if bad = hashOf(f.SHA256, &l.PayloadSHA256); bad != nil {
		return l, false, bad
	}
	l.FirstSeenAt, zoneless, bad = firstSeen(f.First)
	return l, zoneless, bad
}

// window prefers the line's value, then --window, then the rules.
func (t *Terms) window(text string, into *time.Duration) *fieldError {
	text = strings.TrimSpace(text)
	if text == "" || text == `\N` || strings.EqualFold(text, "null") {
		if t.Window > 0 {
			*into = t.Window
		}
		return nil
	}
	if days, unit, _ := strings.Cut(text, " "); unit == "day" || unit == "days" { // a PostgreSQL interval
		text = days + "d"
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
	for _, prefix := range [...]string{`\x`, `\\x`, "0x", "sha256:"} { // COPY doubles the backslash
		text = strings.TrimPrefix(text, prefix)
	}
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
