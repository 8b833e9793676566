package msgkey

import (
	"bytes"
	"encoding/binary"
	"slices"

	"dedupledger/internal/core/edi"
)

// The hash mode body hashes an interchange's form: its segments with the fixed separators of
// ediForm, and without the envelope's control numbers and times. So a document has the same hash in
// every transmission. The code is written for speed, and copies most bytes through a table.

// translation maps the bytes of an interchange to those of its form. formEscape marks the bytes
// that need more than a lookup.
type translation [256]byte

// asData is the translation in which no byte is a separator. It is never changed.
var asData = func() (t translation) {
	for c := range 256 {
		t[c] = byte(c)
	}
	for c := formTerminator; c <= formComponent; c++ {
		t[c] = formEscape
	}
	return t
}()

// run appends the translation of data up to its first marked byte.
func (t *translation) run(form, data []byte) (longer, rest []byte) {
	form = slices.Grow(form, len(data))
	room := form[len(form):][:len(data)]
	for i, c := range data {
		c = t[c]
		if c == formEscape {
			return form[:len(form)+i], data[i:]
		}
		room[i] = c
	}
	return form[:len(form)+len(data)], nil
}

// all appends the translation of data. Marked bytes are data.
func (t *translation) all(form, data []byte) []byte {
	for {
		form, data = t.run(form, data)
		if len(data) == 0 {
			return form
		}
		form, data = appendData(form, data[0]), data[1:]
	}
}

// appendData escapes a byte so that a separator in a form is never data.
func appendData(form []byte, c byte) []byte {
	if asData[c] == formEscape {
		return append(form, formEscape, c+'@')
	}
	return append(form, c)
}

// interchange rewrites the segments of EDIFACT or TRADACOMS one at a time.
type interchange struct {
	service

	table      translation
	tradacoms  bool
	comma      bool // is the decimal mark
	repetition byte
	begun      bool // the first segment has ended
	content    bool // the interchange holds something

	header    [256]byte // the start of the UNB, which the form does not keep
	headerLen int

	check edifactCheck
}

func edifactBody(form, data []byte) ([]byte, remarks, bool) {
	s, rest, code := readUNA(data)
	if code != "" {
		return nil, nil, false
	}
	if _, code = s.openUNB(rest); code != "" {
		return nil, nil, false
	}
	x := interchange{service: s, repetition: '*'}
	if s.Advised {
		x.comma, x.repetition = data[unaDecimalMark] == ',', data[unaRepetition]
	}
	start := len(form)
	form, ok := x.rewrite(form, rest)
	if !ok {
		return nil, nil, false
	}
	x.check.repertoire(form[start:])
	if !onlyASCII(form) {
		form = x.appendCharset(form)
	}
	return form, x.check.finish(), true
}

func (x *interchange) unb() []byte { return x.header[:x.headerLen] }

// appendCharset adds the UNB's syntax identifier and encoding. The byte A3 is £ in UNOC and Ł in UNOD.
func (x *interchange) appendCharset(form []byte) []byte {
	const encoding = 3
	s001 := elementOf(x.unb(), unbSyntax)
	_, idEnd := elementBounds(s001, formComponent, 0)
	start, end := elementBounds(s001, formComponent, encoding)
	return append(append(form, s001[:idEnd]...), s001[start:end]...)
}

func onlyASCII(data []byte) bool {
	var all uint64
	for ; len(data) >= 16; data = data[16:] {
		all |= binary.LittleEndian.Uint64(data) | binary.LittleEndian.Uint64(data[8:])
	}
	for _, c := range data {
		all |= uint64(c)
	}
	return all&0x8080808080808080 == 0
}

func tradacomsBody(form, data []byte) ([]byte, remarks, bool) {
	x := interchange{service: service{edi.LevelA()}, tradacoms: true}
	form, ok := x.rewrite(form, data)
	return form, x.check.finish(), ok
}

// compile fills the table with the interchange's separators.
func (x *interchange) compile() {
	x.table = asData
	x.table['\r'], x.table['\n'], x.table[x.Terminator] = formEscape, formEscape, formEscape
	if x.Releases {
		x.table[x.Release] = formEscape
	}
	x.table[x.Element], x.table[x.Component] = formElement, formComponent
}

// rewrite appends the form of data, and reports whether it has one.
func (x *interchange) rewrite(form, data []byte) ([]byte, bool) {
	x.compile()
	start, ok := len(form), true // the current segment is form[start:]
	for ok {
		form, data = x.table.run(form, data)
		if len(data) == 0 {
			return x.finish(form, start)
		}
		c := data[0]
		data = data[1:]
		switch {
		case c == x.Terminator:
			form, ok = x.endSegment(form, start)
			form, data = x.ordinary(form, x.SkipBlanks(data))
			start = len(form)
		case x.Dropped(c): // a line break
		case x.Releases && c == x.Release:
			data = x.Skip(data, "\r\n")
			if len(data) == 0 {
				return nil, false
			}
			form, data = appendData(form, data[0]), data[1:]
		default:
			form = appendData(form, c)
		}
	}
	return nil, false
}

// ordinary is a shortcut for rewrite. It appends whole segments as long as they are no
// envelope or BGM and need only the table, as nearly all do.
func (x *interchange) ordinary(form, data []byte) (longer, rest []byte) {
	if x.tradacoms || x.comma || !startsOrdinary(data, x.Terminator) {
		return form, data
	}
	form = slices.Grow(form, len(data))
	room, table, terminator := form[len(form):][:len(data)], &x.table, x.Terminator
	done := 0 // the bytes of whole segments
	for i, c := range data {
		room[i] = table[c]
		if room[i] != formEscape {
			continue
		}
		if c != terminator {
			break
		}
		room[i], done = formTerminator, i+1
		x.check.segments++
		if !startsOrdinary(data[done:], terminator) || data[done] <= ' ' {
			break
		}
	}
	x.content = x.content || done > 0
	return form[:len(form)+done], x.SkipBlanks(data[done:])
}

// startsOrdinary is false if the next segment is missing or empty, or may be an envelope (UN…) or BGM.
func startsOrdinary(data []byte, terminator byte) bool {
	return len(data) > 0 && data[0] != 'U' && data[0] != 'B' && data[0] != terminator
}

// finish accepts a last segment without its terminator only if it is the trailer. The remarks
// then report the trailer as missing.
func (x *interchange) finish(form []byte, start int) ([]byte, bool) {
	if last := bytes.TrimRight(form[start:], trailingBlanks); len(last) > 0 {
		isTrailer := hasPrefix(last, "UNZ\x1D") || hasPrefix(last, "END=")
		if !isTrailer || !fits(last, 2) {
			return nil, false
		}
	}
	return form[:start], x.content
}

// endSegment closes the segment at form[start:]. It gives up on a second interchange,
// whose service characters may be others, and on binary data (UNO).
func (x *interchange) endSegment(form []byte, start int) ([]byte, bool) {
	segment := form[start:]
	kept := segment
	x.check.segments++
	switch {
	case x.tradacoms:
		x.check.tradacoms(segment)
		kept = tradacomsContent(segment)
	case hasPrefix(segment, "BGM\x1D"):
		kept = bgmContent(segment)
	case len(segment) < 3 || segment[0] != 'U': // the document's own segments are kept whole
	case !x.begun: // UNB
		x.check.edifact(segment, nil)
		x.readSyntax(elementOf(segment, unbSyntax))
		x.headerLen = copy(x.header[:], segment)
		kept = edifactContent(segment, nil)
	case opensInterchange([3]byte(segment)), hasPrefix(segment, "UNO"):
		return nil, false
	default:
		x.check.edifact(segment, x.unb())
		kept = edifactContent(segment, x.unb())
	}
	if x.comma {
		swapDecimalMarks(kept)
	}
	if !x.content {
		x.content = x.begun && len(kept) > 0 && !hasPrefix(kept, "UNG")
	}
	x.begun = true
	return closeSegment(form, start, kept), true
}

// closeSegment ends a segment that was shortened in place.
func closeSegment(form []byte, start int, kept []byte) []byte {
	if len(kept) == 0 {
		return form[:start]
	}
	return append(form[:start+len(kept)], formTerminator)
}

// readSyntax enables repetitions, which came with version 4 (ISO 9735-1).
func (x *interchange) readSyntax(s001 []byte) {
	version := s001[bytes.IndexByte(s001, formComponent)+1:]
	if hasPrefix(version, "4") && x.repetition != ' ' && !alphanumeric(x.repetition) && !x.Active(x.repetition) {
		x.table[x.repetition] = formRepetition
	}
}

// swapDecimalMarks writes the numbers of an interchange that declares a comma as if it
// declared a point. Both marks change places, so that 1.500 and 1,500 stay different.
func swapDecimalMarks(segment []byte) {
	start := 0
	for end := 0; end <= len(segment); end++ {
		valueEnds := end == len(segment) || (segment[end] >= formElement && segment[end] <= formComponent)
		if !valueEnds {
			continue
		}
		value := segment[start:end]
		if mark := bytes.IndexAny(value, ".,"); mark >= 0 && isNumber(value, mark) {
			value[mark] ^= '.' ^ ','
		}
		start = end + 1
	}
}
