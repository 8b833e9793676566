package msgkey

import (
	"bufio"
	"bytes"
)

// Octets of the canonical form of EDI, whatever the interchange itself uses.
const (
	formTerminator = 0x1C
	formElement    = 0x1D
	formRepetition = 0x1E
	formComponent  = 0x1F
	formEscape     = 0x10 // before one of these octets that is data
	formDecimal    = '.'  // behind an escape: the decimal mark of a number
)

// maxNumber is longer than any number of EDI (n..35, sign and mark).
const maxNumber = 40

// ediForm writes an interchange with fixed separators and without what a file
// may gain on its way: line ends, wrapping, blanks between segments, a mark of
// end of file. Values stay as they are, stamps of time too. Only a decimal mark
// is mapped, in what looks like a number: other text with a comma is another
// text.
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

// formWriter writes components; most are a few octets long.
type formWriter struct {
	*bufio.Writer

	value []byte // of the component in work, as far as it is not written yet
	long  bool   // its begin is written: it is no number
}

func (w *formWriter) octet(c byte) {
	if w.value = append(w.value, c); len(w.value) > maxNumber {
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

// data writes octets of a value. Errors stay in the writer until Flush.
func (w *formWriter) data(value []byte) {
	for _, c := range value {
		if c >= formTerminator && c <= formComponent || c == formEscape {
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

// edifactForm writes the segments from UNB on; UNA says nothing more once they
// are read. It gives up on a second interchange, whose service characters may
// be others, on a package of binary data (UNO), and on a last segment without
// its terminator.
func edifactForm(b *bufio.Writer, data []byte) bool {
	s, rest, code := readUNA(data)
	if code != "" {
		return false
	}
	decimal, repetition := byte('.'), byte('*')
	if s.Advised {
		decimal, repetition = data[5], data[7]
	}
	if rest, code = s.openUNB(rest); code != "" {
		return false
	}
	f := edifactWriter{formWriter: formWriter{Writer: b}, service: s, decimal: decimal, repetition: repetition, first: true, element: unbSyntax}
	_, _ = b.WriteString("edifact\x00UNB")
	_ = b.WriteByte(formElement)
	return f.write(rest)
}

type edifactWriter struct {
	formWriter
	service

	decimal, repetition byte
	repeats             bool // version 4: repetition separates
	first               bool // in UNB
	element, position   int  // of the component in work; element 0 is the tag
}

func (f *edifactWriter) write(data []byte) bool {
	for i := 0; i < len(data); i++ {
		c := data[i]
		switch {
		case f.Dropped(c):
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
			if !f.closeTag() {
				return false
			}
			f.close(formElement)
			f.element, f.position = f.element+1, 0
		case c == f.Terminator:
			if !f.closeTag() {
				return false
			}
			f.close(formTerminator)
			f.first, f.element, f.position = false, 0, 0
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

// close ends a component. That of S001 which tells the version decides whether
// there are repetitions (ISO 9735-1, version 4).
func (f *edifactWriter) close(separator byte) {
	if f.first && f.element == unbSyntax && f.position == 1 {
		f.repeats = string(f.value) == "4" && f.repetition != ' '
	}
	f.end(separator, f.decimal)
}

// closeTag refuses the segments that the form does not know how to read.
func (f *edifactWriter) closeTag() bool {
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
	isaRepetition   = 82 // ISA11
	isaVersion      = 84 // ISA12, to 88
	firstRepeating  = "00402"
	binElements     = 2 // separators before the raw octets of BIN
	bdsElements     = 3
	formSeparatorOf = 'r' // behind an escape: ISA11 is the repetition separator
)

// x12Form writes ISA and the segments behind it. Raw octets of BIN and BDS are
// written as they are, but not where line breaks were taken out of the file:
// some of them may have been data. It gives up on a second interchange, and on a
// last segment that does not end: blanks behind it might be data.
func x12Form(b *bufio.Writer, data []byte) bool {
	whole := unwrap(data)
	h, body, code := readISA(whole)
	if code != "" {
		return false
	}
	f := x12Writer{formWriter: formWriter{Writer: b}, isa: &h, component: whole[isaComponent], wrapped: len(whole) != len(data)}
	f.repetition, f.repeats = whole[isaRepetition], string(whole[isaVersion:isaVersion+5]) >= firstRepeating &&
		!alphanumeric(whole[isaRepetition]) && whole[isaRepetition] != ' '
	_, _ = b.WriteString("x12\x00")
	f.header(whole)
	return f.body(body)
}

type x12Writer struct {
	formWriter

	isa                   *isa
	component, repetition byte
	repeats, wrapped      bool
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
		raw := f.isa.binaryEnd(data)
		if raw > 0 && f.wrapped {
			return false
		}
		segment, behind := f.isa.cut(data)
		switch { // as in x12.go, IEA may lack its terminator, and no other
		case f.isa.is(segment, "IEA"): // a blank behind it may stand before a terminator
			segment = bytes.TrimRight(segment, trailingBlanks)
		case behind == nil:
			return false
		}
		f.segment(segment, raw)
		data = behind
	}
}

// segment writes one; octets before raw are data once the separators before
// them are past.
func (f *x12Writer) segment(segment []byte, raw int) {
	separators := binElements
	if f.isa.is(segment, "BDS") {
		separators = bdsElements
	}
	for i, c := range segment {
		if i < raw && separators == 0 {
			f.octet(c)
			continue
		}
		switch {
		case c == f.isa.element:
			separators--
			f.end(formElement, 0)
		case c == f.component:
			f.end(formComponent, 0)
		case f.repeats && c == f.repetition:
			f.end(formRepetition, 0)
		default:
			f.octet(c)
		}
	}
	f.end(formTerminator, 0)
}
