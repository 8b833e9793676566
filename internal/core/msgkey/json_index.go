package msgkey

import (
	"bytes"
	"encoding/json"
	"math"
	"unicode/utf8"
)

// jsonTextBytes stand for themselves in a JSON string.
var jsonTextBytes = classOf(func(c byte) bool { return c >= ' ' && c != '"' && c != '\\' })

// jsonIndex checks a JSON document and lists the members of its objects.
type jsonIndex struct {
	data    []byte
	at      int
	members []jsonMember // in the document's order; nil if it only checks
}

type jsonMember struct {
	at      uint32 // the quote before its name
	sibling uint32 // the object's next member; 0 after the last
}

// read reports whether the data is one value in UTF-8 of at most maxDepth levels.
func (x *jsonIndex) read() bool {
	if uint64(len(x.data)) > math.MaxUint32 || !utf8.Valid(x.data) {
		return false
	}
	const shortest = len(`"":0,`)
	if most := min(bytes.Count(x.data, []byte(":")), len(x.data)/shortest) + 1; cap(x.members) < most {
		x.members = make([]jsonMember, 0, most)
	}
	x.at, x.members = 0, x.members[:0]
	return x.document()
}

// jsonMemo keeps the index of a Message's value.
type jsonMemo struct {
	jsonIndex

	ok    bool     // what read reported
	order []uint32 // see jsonWriter
}

// maxMemo limits the documents whose buffers a Message keeps.
const maxMemo = 64 << 10

func (m *jsonMemo) takes(data []byte) bool { return m != nil && len(data) > 0 && len(data) <= maxMemo }

// index checks and indexes data like read, unless it has just done so for the same slice.
func (m *jsonMemo) index(data []byte) bool {
	if len(data) == 0 || len(data) != len(m.data) || &data[0] != &m.data[0] {
		m.data = data
		m.ok = m.read()
	}
	return m.ok
}

// valid is validJSON. m may be nil.
func (m *jsonMemo) valid(data []byte) bool {
	indexed := m.takes(data) && m.index(data)
	return indexed || validJSON(data)
}

// validJSON is json.Valid, which is slower and so judges only what jsonIndex refuses.
func validJSON(data []byte) bool {
	return (&jsonIndex{data: data}).document() || json.Valid(data)
}

func (x *jsonIndex) document() bool {
	ok := x.value(0)
	x.skipBlanks()
	return ok && x.at == len(x.data)
}

func (x *jsonIndex) skipBlanks() {
	for x.at < len(x.data) && x.data[x.at] <= ' ' && blank(x.data[x.at]) {
		x.at++
	}
}

// take consumes blanks, and c if it follows.
func (x *jsonIndex) take(c byte) bool {
	if x.skipBlanks(); x.at == len(x.data) || x.data[x.at] != c {
		return false
	}
	x.at++
	return true
}

func (x *jsonIndex) value(depth int) bool {
	if x.skipBlanks(); x.at == len(x.data) {
		return false
	}
	n := 0
	switch x.data[x.at] {
	case '{':
		x.at++
		return depth < maxDepth && (x.take('}') || x.readMembers(depth+1))
	case '[':
		x.at++
		return depth < maxDepth && (x.take(']') || x.readItems(depth+1))
	case '"':
		x.at++
		return x.readText()
	case 't', 'f', 'n':
		n = literalLength(x.data[x.at:])
	default:
		n = numberLength(x.data[x.at:])
	}
	x.at += n
	return n > 0
}

func (x *jsonIndex) readItems(depth int) bool {
	for x.value(depth) {
		if !x.take(',') {
			return x.take(']')
		}
	}
	return false
}

//nolint:gosec // read bounds the offsets
func (x *jsonIndex) readMembers(depth int) bool {
	for x.take('"') {
		own := len(x.members)
		if x.members != nil {
			x.members = append(x.members, jsonMember{at: uint32(x.at - 1)})
		}
		if !x.readText() || !x.take(':') || !x.value(depth) {
			return false
		}
		if !x.take(',') {
			return x.take('}')
		}
		if x.members != nil {
			x.members[own].sibling = uint32(len(x.members))
		}
	}
	return false
}

// readText consumes a string after its first quote.
func (x *jsonIndex) readText() bool {
	for {
		x.at += jsonTextBytes.span(x.data[x.at:])
		switch rest := x.data[x.at:]; {
		case hasPrefix(rest, `"`):
			x.at++
			return true
		case len(rest) < 2 || rest[0] != '\\':
			return false
		case rest[1] == 'u' && len(rest) >= 6 && all(rest[2:6], func(c byte) bool { return digit(c) < 16 }):
			x.at += 6
		case bytes.IndexByte([]byte(`"\/bfnrt`), rest[1]) >= 0:
			x.at += 2
		default:
			return false
		}
	}
}

// literalLength is the length of true, false or null at the start of data, or 0.
func literalLength(data []byte) int {
	for _, word := range [...]string{"true", "false", "null"} {
		if hasPrefix(data, word) {
			return len(word)
		}
	}
	return 0
}
