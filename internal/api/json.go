package api

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"unicode/utf8"

	"dedupledger/client"
)

// object reads the members of one JSON object, each by its own name and kind, and
// notes what is wrong with it: nothing is guessed and nothing is passed over. The
// standard decoder would take "Scope" for scope, and U+FFFD for whatever is no
// Unicode, so that two keys became one.
type object struct {
	at      string // body, body.items[3]
	members map[string]json.RawMessage
	code    string // of the first fault
	faults  []client.FieldError
}

var errUnicode = errors.New("no Unicode: bytes that are not UTF-8, or half of a surrogate pair")

// readObject takes a whole JSON text. It is an object whose members are all read, or
// holds the fault that it is none.
func readObject(raw []byte, at string) *object {
	o := readEnvelope(raw, at)
	if o.members != nil && (!utf8.Valid(raw) || halfPair(raw)) {
		o.refuse(client.CodeJSONMalformed, errUnicode.Error())
	}
	return o
}

// readEnvelope takes an object of which no text is read, but what lies in it is read as
// objects of their own: one that is no Unicode harms no other.
func readEnvelope(raw []byte, at string) *object {
	o := &object{at: at}
	switch {
	case !json.Valid(raw):
		o.fault(client.CodeJSONMalformed, "", "no JSON", nil)
	case bytes.TrimLeft(raw, " \t\r\n")[0] != '{':
		o.fault(client.CodeJSONMalformed, "", "an object is asked for", nil)
	default:
		o.readMembers(raw)
	}
	return o
}

// maxMembers is far above what any object here has. Each unknown member is named in
// the answer, which must not grow with the body.
const maxMembers = 64

// readMembers takes a valid object. Of two members of one name some readers take the
// first and some the last (RFC 8259 §4), so that a proxy may have let another one pass.
func (o *object) readMembers(raw []byte) {
	o.members = map[string]json.RawMessage{}
	for quoted, value := range elements(raw) {
		name := unquote(quoted)
		if _, twice := o.members[name]; twice {
			o.refuse(client.CodeJSONMalformed, "has a member twice")
			return
		}
		if len(o.members) == maxMembers {
			o.refuse(client.CodeUnknownMember, fmt.Sprintf("has more than %d members; /openapi.json names the known ones", maxMembers))
			return
		}
		o.members[name] = value
	}
}

// refuse notes a fault of the whole object, of which nothing is read then.
func (o *object) refuse(code, message string) {
	o.members = nil
	o.fault(code, "", message, nil)
}

// fault notes that a member is wrong; "" is the object itself. The first one gives
// the problem its code.
func (o *object) fault(code, member, message string, value any) {
	if o.code == "" {
		o.code = code
	}
	o.faults = append(o.faults, client.FieldError{Location: o.place(member), Message: message, Value: value})
}

func (o *object) place(member string) string {
	if member == "" {
		return o.at
	}
	return o.at + "." + member
}

// problem is what is wrong with the object, or nil.
func (o *object) problem() *Problem {
	if o.code == "" {
		return nil
	}
	said := make([]string, len(o.faults))
	for i, f := range o.faults {
		said[i] = f.Location + ": " + f.Message
	}
	return newProblem(o.code, strings.Join(said, "; "), o.faults...)
}

// known refuses members of other names. A name that was mistyped must not be passed
// over: ttlSecond would be a window that nobody asked for.
func (o *object) known(names ...string) {
	for _, name := range slices.Sorted(maps.Keys(o.members)) {
		if !slices.Contains(names, name) {
			o.fault(client.CodeUnknownMember, shown(name), "is not known; known are "+strings.Join(names, ", "), nil)
		}
	}
}

// given is a member that is there and not null.
func (o *object) given(member string) (json.RawMessage, bool) {
	raw, there := o.members[member]
	return raw, there && string(raw) != "null"
}

// text is a member that is a string, or "" where it is not given.
func (o *object) text(member string) (text string, given bool) {
	raw, given := o.given(member)
	if !given {
		return "", false
	}
	if raw[0] != '"' {
		o.fault(client.CodeJSONMalformed, member, "a string is asked for", nil)
		return "", false
	}
	return unquote(raw), true
}

// yes is a member that is true or false.
func (o *object) yes(member string) (yes bool) {
	raw, given := o.given(member)
	if !given {
		return false
	}
	if err := json.Unmarshal(raw, &yes); err != nil {
		o.fault(client.CodeJSONMalformed, member, "true or false is asked for", nil)
	}
	return yes
}

// whole is a member that is a whole number, however it is spelled: 60, 60.0, 6e1. One
// outside the numbers that JSON readers agree on is the nearest of them.
func (o *object) whole(member string) (n int64, given bool) {
	raw, given := o.given(member)
	if !given {
		return 0, false
	}
	var number float64
	if err := json.Unmarshal(raw, &number); err != nil && !isRange(raw) {
		o.fault(client.CodeJSONMalformed, member, "a whole number is asked for", nil)
		return 0, false
	} else if err != nil {
		return 1<<53 - 1, true
	}
	if number != math.Trunc(number) {
		o.fault(client.CodeJSONMalformed, member, "a whole number is asked for", nil)
		return 0, false
	}
	return int64(max(-1<<53, min(1<<53-1, number))), true
}

// isRange tells a number that a float64 cannot hold from what is none.
func isRange(raw json.RawMessage) bool { return raw[0] == '-' || raw[0] >= '0' && raw[0] <= '9' }

// list is a member that is an array: how many elements it has, and the first most of
// them, raw.
func (o *object) list(member string, most int) (items []json.RawMessage, n int) {
	raw, given := o.given(member)
	switch {
	case !given:
		o.fault(client.CodeJSONMalformed, member, "is missing", nil)
	case raw[0] != '[':
		o.fault(client.CodeJSONMalformed, member, "an array is asked for", nil)
	default:
		for _, value := range elements(raw) {
			if n++; n <= most {
				items = append(items, value)
			}
		}
	}
	return items, n
}

// printable refuses a text of a name that is to be stored and shown: 1 to most
// characters, none of them a control character.
func printable(text string, most int) error {
	if n := utf8.RuneCountInString(text); n < 1 || n > most {
		return fmt.Errorf("has %d characters; write 1 to %d", n, most)
	}
	if !utf8.ValidString(text) || strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r == 0x7f }) {
		return errors.New("has control characters")
	}
	return nil
}
