package msgkey

import (
	"bufio"
	"bytes"
)

// The canonical form of EDI has these separators, whichever the interchange itself uses.
const (
	formTerminator = 0x1C
	formElement    = 0x1D
	formRepetition = 0x1E
	formComponent  = 0x1F
	formEscape     = 0x10 // precedes one of these bytes where it occurs in a value
	formDecimal    = '.'  // after formEscape: the decimal mark of a number
)

// maxNumber is longer than any number of EDI (n..35, sign and mark).
const maxNumber = 40

// ediForm writes the canonical form of an interchange, which is hashed, and reports whether it has
// one. The form has fixed separators, and lacks what transport may add: line breaks, blanks between
// segments and an end-of-file mark. Values stay as they are, including timestamps. Only the decimal
// mark of an EDIFACT number is normalized: under their own UNA, 1,5 equals 1.5, but A,B never equals A.B.
func ediForm(w *bufio.Writer, _ *Message, p payload) bool {
	switch {
	case p.utf16:
		return false
	case p.format == FormatEDIFACT:
		return edifactForm(w, p.data)
	case p.format == FormatX12:
		return x12Form(w, p.data)
	}
	return false
}

// formWriter buffers one component at a time, because only its end shows whether it is a number.
type formWriter struct {
	*bufio.Writer

	value []byte // the unwritten bytes of the current component
	long  bool   // it is too long for a number, and its start is written already
}

// octet adds a byte to the current component.
func (w *formWriter) octet(c byte) {
	w.value = append(w.value, c)
	if len(w.value) > maxNumber {
		w.data(w.value)
		w.value, w.long = w.value[:0], true
	}
}

// end closes the component with a separator of the form.
func (w *formWriter) end(separator, decimal byte) {
	rest := w.value
	if mark := bytes.IndexByte(rest, decimal); mark >= 0 && !w.long && isNumber(rest, mark) {
		w.data(rest[:mark])
		_ = w.WriteByte(formEscape)
		_ = w.WriteByte(formDecimal)
		rest = rest[mark+1:]
	}
	w.data(rest)
	_ = w.WriteByte(separator)
	w.value, w.long = w.value[:0], false
}

// data writes bytes of a value, escaped. Errors stay in the writer until Flush.
func (w *formWriter) data(value []byte) {
	for _, c := range value {
		isSeparator := c >= formTerminator && c <= formComponent
		if isSeparator || c == formEscape {
			_ = w.WriteByte(formEscape)
		}
		_ = w.WriteByte(c)
	}
}

// isNumber reports digits around a decimal mark, with or without a sign.
func isNumber(value []byte, mark int) bool {
	whole, fraction := value[:mark], value[mark+1:]
	if len(whole) > 0 && (whole[0] == '-' || whole[0] == '+') {
		whole = whole[1:]
	}
	return len(fraction) > 0 && digits(whole) && digits(fraction)
}

// Offsets in the service string advice, such as UNA:+.?*'.
const (
	unaDecimalMark = 5
	unaRepetition  = 7
)

// edifactForm writes the segments from UNB on. UNA is left out, because it only names the
// separators. There is no form for a file with a second interchange, whose separators may differ,
// with binary data (UNO), or with an unterminated last segment.
func edifactForm(b *bufio.Writer, data []byte) bool {
	s, rest, code := readUNA(data)
	if code != "" {
		return false
	}
	decimal, repetition := byte('.'), byte('*')
	if s.Advised {
		decimal, repetition = data[unaDecimalMark], data[unaRepetition]
	}
	if rest, code = s.openUNB(rest); code != "" {
		return false
	}
	f := edifactWriter{Writer: b, service: s, decimal: decimal, repetition: repetition, inUNB: true, element: unbSyntax}
	_, _ = b.WriteString("edifact\x00UNB")
	_ = b.WriteByte(formElement)
	return f.write(rest)
}

type edifactWriter struct {
	formWriter
	service

	decimal, repetition byte
	repeats             bool // repetition is a separator, as it is from syntax version 4
	inUNB               bool
	element, position   int // of the current component in its segment; element 0 is the tag
}

func (f *edifactWriter) write(data []byte) bool {
	for i := 0; i < len(data); i++ {
		c := data[i]
		switch {
		case f.Dropped(c): // a line break
		case f.Releases && c == f.Release:
			if i = f.skipDropped(data, i+1); i < len(data) {
				f.octet(data[i])
			}
		case c == f.Component:
			f.close(formComponent)
			f.position++
		case f.repeats && c == f.repetition:
			f.close(formRepetition)
			f.position = 0
		case c == f.service.Element:
			if !f.segmentAllowed() {
				return false
			}
			f.close(formElement)
			f.element, f.position = f.element+1, 0
		case c == f.Terminator:
			if !f.segmentAllowed() {
				return false
			}
			f.close(formTerminator)
			f.inUNB = false
			f.element = 0
			f.position = 0
			rest := f.SkipBlanks(data[i+1:])
			i = len(data) - len(rest) - 1
			if len(bytes.TrimLeft(rest, trailingBlanks)) == 0 {
				return true
			}
		default:
			f.octet(c)
		}
	}
	return false
}

func (f *edifactWriter) skipDropped(data []byte, i int) int {
	for i < len(data) && f.Dropped(data[i]) {
		i++
	}
	return i
}

// close ends a component. The syntax version, such as the 4 of UNB+UNOC:4, decides whether
// there are repetitions (ISO 9735-1).
func (f *edifactWriter) close(separator byte) {
	isSyntaxVersion := f.inUNB && f.element == unbSyntax && f.position == 1
	if isSyntaxVersion {
		f.repeats = string(f.value) == "4" && f.repetition != ' '
	}
	f.end(separator, f.decimal)
}

// segmentAllowed returns false if the current component is the tag of a segment that has no form.
func (f *edifactWriter) segmentAllowed() bool {
	if f.element > 0 || f.position > 0 || len(f.value) != 3 {
		return true
	}
	switch tag := [3]byte(f.value); string(tag[:]) {
	case "UNO":
		return false
	default:
		return !opensInterchange(tag)
	}
}

const (
	isaRepetition   = 82      // the offset of ISA11
	isaVersion      = 84      // the offset of ISA12
	firstRepeating  = "00402" // the first version in which ISA11 is the repetition separator
	binElements     = 2       // separators before the binary data of BIN
	bdsElements     = 3       // and of BDS
	formSeparatorOf = 'r'     // after formEscape: ISA11 is the repetition separator

	noDecimalMark = 0 // X12 always writes a point, so there is nothing to normalize
)

// x12Form writes ISA and the segments after it, with the binary data of BIN and BDS as it is. There
// is no form for binary data in a file whose line breaks were removed, because some may have been
// data. Nor is there one for a second interchange, or an unterminated last segment other than IEA.
func x12Form(b *bufio.Writer, data []byte) bool {
	whole := unwrap(data)
	h, body, code := readISA(whole)
	if code != "" {
		return false
	}
	f := x12Writer{Writer: b, isa: &h, component: whole[isaComponent], wrapped: len(whole) != len(data)}
	f.repetition = whole[isaRepetition]
	version := whole[isaVersion : isaVersion+len(firstRepeating)]
	f.repeats = string(version) >= firstRepeating && !alphanumeric(f.repetition) && f.repetition != ' '
	_, _ = b.WriteString("x12\x00")
	f.header(whole)
	return f.body(body)
}

type x12Writer struct {
	formWriter

	isa                   *isa
	component, repetition byte
	repeats               bool // repetition is a separator
	wrapped               bool // the file had a fixed line length, and its line breaks were removed
}

// header writes ISA. Its separators are no data.
func (f *x12Writer) header(data []byte) {
	for i, c := range data[:isaComponent] {
		switch {
		case i == isaRepetition && f.repeats:
			_, _ = f.Write([]byte{formEscape, formSeparatorOf})
		case c == f.isa.element:
			_ = f.WriteByte(formElement)
		default:
			f.data([]byte{c})
		}
	}
	_ = f.WriteByte(formTerminator)
}

func (f *x12Writer) body(data []byte) bool {
	for {
		data = bytes.TrimLeft(data, " \t\r\n")
		if len(bytes.TrimLeft(data, trailingBlanks)) == 0 {
			return true
		}
		if bytes.HasPrefix(data, []byte("ISA")) {
			return false
		}
		binaryEnd := f.isa.binaryEnd(data)
		if binaryEnd > 0 && f.wrapped {
			return false
		}
		segment, rest := f.isa.cut(data)
		switch {
		case f.isa.is(segment, "IEA"): // as in x12.go, it alone may lack its terminator
			segment = bytes.TrimRight(segment, trailingBlanks)
		case rest == nil:
			return false
		}
		f.segment(segment, binaryEnd)
		data = rest
	}
}

// segment writes one segment. In BIN and BDS, everything from the last element's start up to
// binaryEnd is data, even what looks like a separator.
func (f *x12Writer) segment(segment []byte, binaryEnd int) {
	separatorsLeft := binElements
	if f.isa.is(segment, "BDS") {
		separatorsLeft = bdsElements
	}
	for i, c := range segment {
		if i < binaryEnd && separatorsLeft == 0 {
			f.octet(c)
			continue
		}
		switch {
		case c == f.isa.element:
			separatorsLeft--
			f.end(formElement, noDecimalMark)
		case c == f.component:
			f.end(formComponent, noDecimalMark)
		case f.repeats && c == f.repetition:
			f.end(formRepetition, noDecimalMark)
		default:
			f.octet(c)
		}
	}
	f.end(formTerminator, noDecimalMark)
}
