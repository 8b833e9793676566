package api

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"unicode/utf8"

	"dedupledger/client"
)

// object reads a JSON object strictly and collects its errors. encoding/json would accept
// "Scope" for "scope" and replace invalid Unicode with U+FFFD, which could merge two keys.
type object struct {
	at          string // body, body.items[3]
	members     map[string]json.RawMessage
	code        string // code of the first error
	fieldErrors []client.FieldError
}

var errUnicode = errors.New("invalid Unicode: malformed UTF-8 or an unpaired surrogate")

// readObject parses raw. If it is not a valid object, members is nil and an error is
// recorded.
func readObject(raw []byte, at string) *object {
	o := readEnvelope(raw, at)
	o.checkUnicode(raw)
	return o
}

func (o *object) checkUnicode(raw []byte) {
	if o.members != nil && !isUnicode(bytes.TrimPrefix(raw, []byte(byteOrderMark))) {
		o.reject(client.CodeJSONMalformed, errUnicode.Error())
	}
}

// readEnvelope skips the Unicode check, so that one bad nested item does not fail the others.
func readEnvelope(raw []byte, at string) *object {
	o := &object{at: at}
	raw = bytes.TrimPrefix(raw, []byte(byteOrderMark))
	if isJSON(raw) {
		o.readMembers(raw)
	} else {
		o.reject(client.CodeJSONMalformed, "is not valid JSON")
	}
	return o
}

// maxMembers bounds the error response, which names every unknown member.
const maxMembers = 64

// readMembers rejects duplicate names. Parsers disagree on which one wins (RFC 8259 §4), so a
// proxy may have checked the other.
func (o *object) readMembers(raw []byte) {
	if bytes.TrimSpace(raw)[0] != '{' {
		o.reject(client.CodeJSONMalformed, "must be an object")
		return
	}
	if clear(o.members); o.members == nil {
		o.members = map[string]json.RawMessage{}
	}
	for quoted, value := range elements(raw) {
		name := unquote(quoted)
		if _, twice := o.members[name]; twice {
			o.reject(client.CodeJSONMalformed, "has a duplicate member")
			return
		}
		if len(o.members) == maxMembers {
			o.reject(client.CodeUnknownMember, fmt.Sprintf("has more than %d members; /openapi.json names the known ones", maxMembers))
			return
		}
		o.members[name] = value
	}
}

// reject records an error for the whole object and discards its members.
func (o *object) reject(code, message string) {
	o.members = nil
	o.addError(code, "", message, nil)
}

// addError records an error; member "" means the object. The first error sets the problem's
// code.
func (o *object) addError(code, member, message string, value any) {
	o.code = cmp.Or(o.code, code)
	o.fieldErrors = append(o.fieldErrors, client.FieldError{Location: o.location(member), Message: message, Value: value})
}

func (o *object) location(member string) string {
	if member == "" {
		return o.at
	}
	return o.at + "." + member
}

// problem returns the collected errors, or nil.
func (o *object) problem() *Problem {
	if o.code == "" {
		return nil
	}
	messages := make([]string, len(o.fieldErrors))
	for i, f := range o.fieldErrors {
		messages[i] = f.Location + ": " + f.Message
	}
	return newProblem(o.code, strings.Join(messages, "; "), o.fieldErrors...)
}

// allowOnly rejects other members, so that a typo such as ttlSecond is not silently ignored.
func (o *object) allowOnly(names ...string) {
	var unknown []string
	for name := range o.members {
		if !slices.Contains(names, name) {
			unknown = append(unknown, name)
		}
	}
	slices.Sort(unknown)
	for _, name := range unknown {
		o.addError(client.CodeUnknownMember, excerpt(name), "is unknown; allowed members are "+strings.Join(names, ", "), nil)
	}
}

// given returns a member that is present and not null.
func (o *object) given(member string) (json.RawMessage, bool) {
	raw, there := o.members[member]
	return raw, there && string(raw) != "null"
}

// text reads an optional string.
func (o *object) text(member string) (text string, given bool) {
	raw, given := o.given(member)
	if !given {
		return "", false
	}
	if raw[0] != '"' {
		o.addError(client.CodeJSONMalformed, member, "must be a string", nil)
		return "", false
	}
	return unquote(raw), true
}

// boolean reads an optional boolean.
func (o *object) boolean(member string) (value bool) {
	raw, given := o.given(member)
	if !given {
		return false
	}
	if err := json.Unmarshal(raw, &value); err != nil {
		o.addError(client.CodeJSONMalformed, member, "must be true or false", nil)
	}
	return value
}

// integer reads an integer in any notation (60, 60.0, 6e1), clamped to ±2^53.
func (o *object) integer(member string) (n int64, given bool) {
	raw, given := o.given(member)
	if !given {
		return 0, false
	}
	var number float64
	if err := json.Unmarshal(raw, &number); err != nil && !isNumber(raw) {
		o.addError(client.CodeJSONMalformed, member, "must be an integer", nil)
		return 0, false
	} else if err != nil {
		return 1<<53 - 1, true
	}
	if number != math.Trunc(number) {
		o.addError(client.CodeJSONMalformed, member, "must be an integer", nil)
		return 0, false
	}
	return int64(max(-1<<53, min(1<<53-1, number))), true
}

// isNumber distinguishes a number that overflows float64 from a non-number.
func isNumber(raw json.RawMessage) bool { return raw[0] == '-' || raw[0] >= '0' && raw[0] <= '9' }

// list returns up to limit elements of an array, and its full length.
func (o *object) list(member string, limit int) (items []json.RawMessage, n int) {
	raw, given := o.given(member)
	switch {
	case !given:
		o.addError(client.CodeJSONMalformed, member, "is missing", nil)
	case raw[0] != '[':
		o.addError(client.CodeJSONMalformed, member, "must be an array", nil)
	default:
		for _, value := range elements(raw) {
			if n++; n <= limit {
				items = append(items, value)
			}
		}
	}
	return items, n
}

// printable requires 1 to limit characters and no control characters.
func printable(text string, limit int) error {
	if n := utf8.RuneCountInString(text); n < 1 || n > limit {
		return fmt.Errorf("has %d characters; must have 1 to %d", n, limit)
	}
	if !utf8.ValidString(text) || strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r == 0x7f }) {
		return errors.New("has control characters")
	}
	return nil
}
