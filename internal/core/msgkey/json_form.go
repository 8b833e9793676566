package msgkey

import (
	"bufio"
	"bytes"
	"cmp"
	"slices"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"
)

// maxCanonicalJSON is the largest payload that jcs/1 reads.
const maxCanonicalJSON = 4 << 20

// jsonForm writes the JSON Canonicalization Scheme (RFC 8785), but never rounds a number.
func (m Mode) jsonForm(w *bufio.Writer, msg *Message) bool {
	var p payload
	switch {
	case m.version > 1:
		p = bodyPayload(msg.Value)
	case len(msg.Value) <= maxCanonicalJSON:
		p = detect(msg.Value)
	}
	return p.format == FormatJSON && !p.utf16 && writeJSON(w, p.data, msg.kept.memo(), m.ignored, m.version == 1)
}

// writeJSON reads a document twice: to check it and index its members, then to write them
// in order. So it needs no tree. With floats, it gives up on a number that RFC 8785 would
// round. memo may be nil.
func writeJSON(w *bufio.Writer, data []byte, memo *jsonMemo, skip ignored, floats bool) bool {
	if !memo.takes(data) {
		memo = &jsonMemo{}
	}
	if !memo.index(data) {
		return false
	}
	memo.order = slices.Grow(memo.order, len(memo.members))
	f := jsonWriter{Writer: w, data: data, members: memo.members, ignored: skip, floats: floats, order: memo.order}
	return f.write(skip.all(), 0)
}

// jsonWriter writes a valid document. Errors stay in the writer until Flush.
type jsonWriter struct {
	*bufio.Writer
	jsonIndex

	ignored ignored
	floats  bool
	next    uint32   // the first member at or after the position
	order   []uint32 // the members of the open objects, sorted
}

// write consumes the value at the position. paths lead to it.
func (f *jsonWriter) write(paths pathSet, depth int) bool {
	f.skipBlanks()
	start := f.at
	switch f.data[start] {
	case '{':
		return f.object(paths, depth)
	case '[':
		return f.array(paths, depth)
	case '"':
		return f.text()
	case 't', 'f', 'n':
		f.at += literalLength(f.data[start:])
		_, _ = f.Write(f.data[start:f.at])
		return true
	}
	f.at += numberLength(f.data[start:])
	form, ok := appendNumber(f.AvailableBuffer(), f.data[start:f.at], f.floats)
	_, _ = f.Write(form)
	return ok
}

// skip consumes the value at the position.
func (f *jsonWriter) skip() {
	f.skipBlanks()
	f.at += valueEnd(f.data[f.at:])
	for int(f.next) < len(f.members) && int(f.members[f.next].at) < f.at {
		f.next++
	}
}

func (f *jsonWriter) array(paths pathSet, depth int) bool {
	f.at++
	_ = f.WriteByte('[')
	for i, written := int64(0), false; !f.take(']'); i++ {
		f.take(',')
		child, skip := paths, false
		if paths != 0 {
			var index [20]byte
			child, skip = f.ignored.step(paths, depth, strconv.AppendInt(index[:0], i, 10), true)
		}
		if skip {
			f.skip()
			continue
		}
		if f.comma(&written); !f.write(child, depth+1) {
			return false
		}
	}
	_ = f.WriteByte(']')
	return true
}

func (f *jsonWriter) comma(written *bool) {
	if *written {
		_ = f.WriteByte(',')
	}
	*written = true
}

func (f *jsonWriter) object(paths pathSet, depth int) bool {
	f.at++
	_ = f.WriteByte('{')
	outer, written := len(f.order), false
	if !f.take('}') {
		if !f.sortMembers() {
			return false
		}
		end, next := 0, f.next
		for _, i := range f.order[outer:] {
			if !f.member(i, paths, depth, &written) {
				return false
			}
			end, next = max(end, f.at), max(next, f.next)
		}
		f.at, f.next, f.order = end, next, f.order[:outer]
		f.take('}')
	}
	_ = f.WriteByte('}')
	return true
}

// sortMembers appends the members of the open object to order. Parsers differ on a name
// that appears twice, so it refuses one.
func (f *jsonWriter) sortMembers() bool {
	outer := len(f.order)
	for i := f.next; len(f.order) == outer || i != 0; i = f.members[i].sibling {
		f.order = append(f.order, i)
	}
	compare := func(a, b uint32) int { return compareNames(f.data[f.members[a].at+1:], f.data[f.members[b].at+1:]) }
	own := f.order[outer:]
	slices.SortFunc(own, compare)
	for i := 1; i < len(own); i++ {
		if compare(own[i-1], own[i]) == 0 {
			return false
		}
	}
	return true
}

func (f *jsonWriter) member(i uint32, paths pathSet, depth int, written *bool) bool {
	f.at, f.next = int(f.members[i].at), i+1
	if paths != 0 {
		quoted := f.data[f.at : f.at+stringEnd(f.data[f.at:])]
		name, _ := unquote(quoted) // text refuses what it cannot read
		var skip bool
		if paths, skip = f.ignored.step(paths, depth, []byte(name), true); skip {
			f.at += len(quoted)
			f.take(':')
			f.skip()
			return true
		}
	}
	if f.comma(written); !f.text() {
		return false
	}
	f.take(':')
	_ = f.WriteByte(':')
	return f.write(paths, depth+1)
}

// text writes a string with the fewest escapes. It refuses a lone surrogate.
func (f *jsonWriter) text() bool {
	start := f.at
	for f.at++; ; start = f.at {
		if f.at += jsonTextBytes.span(f.data[f.at:]); f.data[f.at] == '"' {
			f.at++
			_, _ = f.Write(f.data[start:f.at])
			return true
		}
		_, _ = f.Write(f.data[start:f.at])
		r, size := escaped(f.data[f.at:])
		if size == 0 {
			return false
		}
		f.at += size
		_, _ = f.Write(appendCharacter(f.AvailableBuffer(), r))
	}
}

func appendCharacter(b []byte, r rune) []byte {
	const short, letters, hex = "\"\\\b\f\n\r\t", `"\bfnrt`, "0123456789abcdef"
	switch i := bytes.IndexRune([]byte(short), r); {
	case i >= 0:
		return append(b, '\\', letters[i])
	case r < ' ':
		return append(b, '\\', 'u', '0', '0', hex[r>>4], hex[r&15])
	}
	return utf8.AppendRune(b, r)
}

// compareNames orders two strings by their UTF-16 code units. Each starts after its quote.
func compareNames(a, b []byte) int {
	for {
		if c, d := a[0], b[0]; c < utf8.RuneSelf && d < utf8.RuneSelf && jsonTextBytes[c] && jsonTextBytes[d] {
			if c != d {
				return cmp.Compare(c, d)
			}
			a, b = a[1:], b[1:]
			continue
		}
		x, m := sortKey(a)
		y, n := sortKey(b)
		if x != y || m == 0 {
			return cmp.Compare(x, y)
		}
		a, b = a[m:], b[n:]
	}
}

// sortKey returns the code units of a character as one number, or -1 at the string's end.
func sortKey(text []byte) (key int64, size int) {
	r, size := utf8.DecodeRune(text)
	switch r {
	case '\\':
		r, size = escaped(text)
	case '"':
		size = 0
	}
	if size == 0 {
		return -1, 0
	}
	if high, low := utf16.EncodeRune(r); high != utf8.RuneError {
		return int64(high)<<16 | int64(low), size
	}
	return int64(r) << 16, size
}
