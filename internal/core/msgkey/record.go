package msgkey

import (
	"slices"
	"strings"
)

// HeaderRecordKey is the name under which Message.Header returns the Kafka record key.
const HeaderRecordKey = ":record-key"

// fromRecordKey extracts record_key:{key}. Nothing is trimmed, because the key may be
// binary: the integers 10 and 32 end in a line feed and a space.
func fromRecordKey(m *Message, _ payload, _ *settings) (Found, Code, bool) {
	key, code := m.recordKey(true)
	if code != "" {
		return Found{}, code, true
	}
	var stack [256]byte
	return newFound(string(appendPart(append(stack[:0], RecordKey+":"...), key))), "", true
}

// recordKey returns nothing unless it is wanted.
func (m *Message) recordKey(wanted bool) ([]byte, Code) {
	if !wanted {
		return nil, ""
	}
	switch key, ok := m.header(HeaderRecordKey); {
	case !ok || key == nil:
		return nil, RecordKeyMissing
	case len(key) == 0:
		return nil, RecordKeyEmpty
	case len(key) > MaxExplicit:
		return nil, RecordKeyTooLong
	default:
		return key, ""
	}
}

// fromHeaders extracts headers:{value}/{value}… using KeyHeaders. The values may be
// binary too.
func fromHeaders(m *Message, _ payload, with *settings) (Found, Code, bool) {
	row, code := m.recordKey(with.WithRecordKey)
	if code != "" {
		return Found{}, code, true
	}
	var stack [256]byte
	key := append(stack[:0], Headers...)
	if row != nil {
		key = appendPart(append(key, ':'), row)
	}
	for _, name := range with.keyHeaders {
		value, ok := m.header(name)
		switch {
		case !ok:
			return Found{}, HeadersMissing, true
		case len(value) > MaxExplicit:
			return Found{}, HeadersTooLong, true
		case len(trimBlanks(value)) == 0:
			return Found{}, HeadersEmpty, true
		}
		key = appendPart(append(key, fieldSeparator(len(key)-len(Headers))), value)
	}
	return newFound(string(key)), "", true
}

func (s *settings) compileKeyHeaders() error {
	for _, name := range s.KeyHeaders {
		lower := strings.ToLower(name)
		switch {
		case name == "" || strings.TrimSpace(name) != name:
			return &OptionError{"KeyHeaders", name, "write a header's name without surrounding blanks, as event-id"}
		case slices.Contains(s.keyHeaders, lower):
			return &OptionError{"KeyHeaders", name, "named twice"}
		}
		s.keyHeaders = append(s.keyHeaders, lower)
	}
	return nil
}
