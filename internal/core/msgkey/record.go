package msgkey

import (
	"bytes"
	"slices"
	"strings"
)

// HeaderRecordKey is the name under which Message.Header returns the Kafka record key.
const HeaderRecordKey = ":record-key"

// HeaderExact before a name asks Message.Header for the last header whose name has the same case. A
// source of headers without case finds none.
const HeaderExact = ":exact:"

// fromRecordKey extracts record_key:{key}. Nothing is trimmed, because the key may be
// binary: the integers 10 and 32 end in a line feed and a space.
func fromRecordKey(m *Message, _ payload, _ *settings) (Found, Code, bool) {
	key, code := m.recordKey()
	if code != "" {
		return Found{}, code, true
	}
	var stack [256]byte
	return newFound(string(appendPart(append(stack[:0], RecordKey+":"...), key))), "", true
}

// joinedRecordKey returns the record key if it is a part of the key, and otherwise nil.
func (m *Message) joinedRecordKey(with *settings) ([]byte, Code) {
	if !with.WithRecordKey && !with.AnyRecordKey {
		return nil, ""
	}
	key, code := m.recordKey()
	if with.AnyRecordKey && (code == RecordKeyMissing || code == RecordKeyEmpty) {
		return nil, ""
	}
	return key, code
}

func (m *Message) recordKey() ([]byte, Code) {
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
	row, code := m.joinedRecordKey(with)
	if code != "" {
		return Found{}, code, true
	}
	var stack [256]byte
	key := append(stack[:0], Headers...)
	if row != nil {
		key = appendPart(append(key, ':'), row)
	}
	for i := range with.keyHeaders {
		value, code := m.keyHeader(with, i)
		if code != "" {
			return Found{}, code, true
		}
		key = appendPart(append(key, fieldSeparator(len(key)-len(Headers))), value)
	}
	return newFound(string(key)), "", true
}

// keyHeader returns the value of one of KeyHeaders.
func (m *Message) keyHeader(with *settings, i int) ([]byte, Code) {
	value, ok := m.header(with.keyHeaders[i])
	if _, several := m.headerBack(with.keyHeaders[i], 1); several && with.v9() {
		if exact, found := m.header(HeaderExact + with.KeyHeaders[i]); found && !bytes.Equal(exact, value) {
			value = exact
			m.rekeyed = Version9
		}
	}

	switch {
	case !ok:
		return nil, HeadersMissing
	case len(value) > MaxExplicit:
		return nil, HeadersTooLong
	case len(trimBlanks(value)) == 0:
		return nil, HeadersEmpty
	}
	return value, ""
}

// explicitWithRecordKey returns the key of a dedup-key header under AnyRecordKey. It takes the scheme
// of headers, because no other has room for a further field.
func (m *Message) explicitWithRecordKey(full string, with *settings) (Found, Code) {
	row, code := m.joinedRecordKey(with)
	switch {
	case code != "":
		return Found{}, code
	case row == nil:
		return newFound(full), ""
	}
	key := append(appendPart([]byte(Headers+":"), row), '/')
	if opaque, is := strings.CutPrefix(full, "hdr:"); is {
		return newFound(string(key) + opaque), ""
	}
	return newFound(string(appendPart(key, full))), ""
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
