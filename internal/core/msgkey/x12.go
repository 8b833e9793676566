package msgkey

import (
	"bytes"
	"iter"
	"strings"
	"unicode/utf8"
)

// fromX12 is the extractor "x12": x12:{05}:{06}/{07}:{08}/{13} of ISA, and /T
// or /I when the usage indicator ISA15 is not P. X12.5 §5.1.2: qualifiers, ids
// and the control number "shall by themselves be unique within a reasonably
// extended time frame". Those are the sender, the receiver and the control number, as in
// x12:ZZ:ACME/ZZ:SHOP/000000077.
func fromX12(_ *Message, p payload, with *settings) (Found, Code, bool) {
	f, code := x12(p.data, with)
	return f, code, true
}

func x12(data []byte, with *settings) (Found, Code) {
	h, body, code := openISA(data, with.Lenient)
	if code != "" {
		return Found{}, code
	}
	// Strict: a truncated file must not occupy the key of the complete one.
	if code = h.checkTrailer(body, with.Lenient); code != "" {
		return Found{}, code
	}
	var stack [256]byte
	var date [32]byte
	key := h.key(stack[:0])
	sets := 0
	if with.X12Level != X12Interchange {
		for segment := range h.levels(body, with.X12Level) {
			if h.is(segment, "GS") {
				key = h.appendElements(key, segment, 1, 2, 3, 6) // X12.6 §3.9.1 identifies a group by them
			} else {
				key = h.appendElements(key, segment, 1, 2)
				sets++
			}
		}
	}
	found := newInterchange(key, h.suffix(), appendPart(date[:0], h.date))
	found.Batch = sets > 1
	return found, ""
}

// key appends both parties with their qualifiers, and the control number. An ID has no blanks on
// either side, because some senders right-justify it. Inner blanks and case are kept.
func (h *isa) key(b []byte) []byte {
	b = append(b, "x12:"...)
	b = append(appendPart(b, h.senderQualifier), ':')
	b = append(appendPart(b, h.sender), '/')
	b = append(appendPart(b, h.receiverQualifier), ':')
	b = append(appendPart(b, h.receiver), '/')
	return appendPart(b, h.control)
}

// suffix returns the key's field for the usage indicator. Even an unknown indicator gets one, so
// that only production interchanges share their control numbers.
func (h *isa) suffix() string {
	switch h.usage {
	case 'P':
		return ""
	case 'T':
		return "/T"
	case 'I':
		return "/I"
	}
	return "/" + string(appendPart(nil, []byte{h.usage}))
}

// unwrap returns a copy without line breaks if the file was wrapped, as at 80 columns. That shows
// as a break inside the ISA, before its terminator. Any other file is returned as it is.
func unwrap(data []byte) []byte {
	if !bytes.ContainsAny(data[:min(len(data), isaTerminator)], "\r\n") {
		return data
	}
	out := make([]byte, 0, len(data))
	for _, c := range data {
		if c != '\r' && c != '\n' {
			out = append(out, c)
		}
	}
	return out
}

// Offsets in the fixed-width ISA segment.
const (
	isaElement    = 3 // first element separator
	isaComponent  = 104
	isaTerminator = 105
	isaLength     = 106
)

// isa is what is read of an ISA segment. The slices point into the data.
type isa struct {
	element    byte
	terminator []byte // one byte, or a whole UTF-8 character

	senderQualifier, sender     []byte // ISA05, ISA06
	receiverQualifier, receiver []byte // ISA07, ISA08
	date                        []byte // ISA09
	control                     []byte // ISA13
	usage                       byte   // ISA15
}

// readISA reads the segment by position; body is what follows its terminator.
func readISA(data []byte) (h isa, body []byte, code Code) {
	if len(data) <= isaElement {
		return isa{}, nil, X12ISATruncated
	}
	if c := data[isaElement]; alphanumeric(c) || c == ' ' || c == '\r' || c == '\n' {
		return isa{}, nil, X12BadSeparators
	}
	data = unwrap(data)
	if len(data) < isaLength {
		return isa{}, nil, X12ISATruncated
	}
	if !isaFits(data) {
		return isa{}, nil, X12ISALayout
	}
	h = isa{
		element:           data[isaElement],
		terminator:        terminatorAt(data),
		senderQualifier:   trimmed(data[32:34]),
		sender:            trimmed(data[35:50]),
		receiverQualifier: trimmed(data[51:53]),
		receiver:          trimmed(data[54:69]),
		date:              trimmed(data[70:76]),
		control:           data[90:99],
		usage:             data[102],
	}
	return h, data[isaTerminator+len(h.terminator):], h.check(data[isaComponent])
}

func trimmed(field []byte) []byte { return bytes.Trim(field, " ") }

// isaFits checks that the element separator is at its 16 offsets and
// nowhere else in the segment.
func isaFits(data []byte) bool {
	places := [...]int{3, 6, 17, 20, 31, 34, 50, 53, 69, 76, 81, 83, 89, 99, 101, 103}
	for _, i := range places {
		if data[i] != data[isaElement] {
			return false
		}
	}
	return bytes.Count(data[isaElement:isaComponent], data[isaElement:isaElement+1]) == len(places)
}

// terminatorAt returns a whole UTF-8 character, because some senders end segments with U+2026.
func terminatorAt(data []byte) []byte {
	_, size := utf8.DecodeRune(data[isaTerminator:])
	return data[isaTerminator : isaTerminator+size]
}

func (h *isa) check(component byte) Code {
	first := h.terminator[0]
	switch {
	case h.element == component, h.element == first, component == first, alphanumeric(first):
		return X12BadSeparators
	case len(h.sender) == 0:
		return X12MissingSender
	case len(h.receiver) == 0:
		return X12MissingReceiver
	}
	for _, c := range h.control {
		if c < '0' || c > '9' {
			return X12BadControlNumber
		}
	}
	return ""
}

// Bounds of an ISA that is not padded.
const (
	looseElements = 15 // before ISA16
	looseLength   = 20 // the longest element, in bytes
	controlDigits = 9  // of ISA13
)

// openISA is readISA, but in lenient mode it also accepts elements that lack their fixed width.
// It pads the control number with zeros to nine digits, so that the key is that of a strict ISA.
// The reason codes are those of readISA.
func openISA(data []byte, lenient bool) (h isa, body []byte, code Code) {
	if !lenient || len(data) <= isaElement {
		return readISA(data)
	}
	h, body, component, ok := splitISA(data)
	if !ok { // wrapped at 80 columns
		if h, body, component, ok = splitISA(unwrap(data)); !ok {
			return readISA(data)
		}
	}
	if c := h.element; alphanumeric(c) || c == ' ' || c == '\r' || c == '\n' {
		return isa{}, nil, X12BadSeparators
	}
	if n := len(h.control); n == 0 || n > controlDigits {
		return isa{}, nil, X12BadControlNumber
	}
	h.control = append(bytes.Repeat([]byte("0"), controlDigits-len(h.control)), h.control...)
	return h, body, h.check(component)
}

// splitISA reads an ISA by counting separators. ISA16, the component separator, is one byte, and
// the terminator follows it.
func splitISA(data []byte) (h isa, body []byte, component byte, ok bool) {
	if len(data) <= isaElement { // a file of "ISA" and line breaks, unwrapped
		return isa{}, nil, 0, false
	}
	var e [looseElements + 1][]byte // by their number; e[0] is the tag
	at := isaElement + 1
	for i := 1; i <= looseElements; i++ {
		n := bytes.IndexByte(data[min(at, len(data)):min(at+looseLength+1, len(data))], data[isaElement])
		if n < 0 || bytes.ContainsAny(data[at:at+n], "\r\n") {
			return isa{}, nil, 0, false
		}
		e[i] = trimmed(data[at : at+n])
		at += n + 1
	}
	if at+1 >= len(data) || data[at] == '\r' || data[at] == '\n' || len(e[15]) > 1 {
		return isa{}, nil, 0, false
	}
	_, size := utf8.DecodeRune(data[at+1:])
	h = isa{
		element: data[isaElement], terminator: data[at+1 : at+1+size],
		senderQualifier: e[5], sender: e[6], receiverQualifier: e[7], receiver: e[8],
		date: e[9], control: e[13], usage: ' ',
	}
	if len(e[15]) == 1 {
		h.usage = e[15][0]
	}
	return h, data[at+1+size:], data[at], true
}

// levels yields every group header (GS), and for X12Transactions every transaction set header (ST).
func (h *isa) levels(data []byte, level X12Level) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for len(data) > 0 {
			var segment []byte
			segment, data = h.cut(skipBlanks(h.skipUserSegments(data)))
			wanted := h.is(segment, "GS") || (h.is(segment, "ST") && level == X12Transactions)
			if wanted && !yield(segment) {
				return
			}
		}
	}
}

// appendElements adds a field of a segment's elements, by their numbers in
// rising order.
func (h *isa) appendElements(key, segment []byte, numbers ...int) []byte {
	key = append(key, '/')
	start := len(key)
	for number := 0; len(numbers) > 0; number++ {
		value, rest, more := bytes.Cut(segment, []byte{h.element})
		if number == numbers[0] {
			key = append(appendPart(key, trimmed(value)), ':')
			numbers = numbers[1:]
		}
		if !more {
			break
		}
		segment = rest
	}
	return endField(key, start)
}

// checkTrailer requires that the data after ISA ends with one IEA that repeats the control number.
// In lenient mode only a second interchange is refused.
func (h *isa) checkTrailer(data []byte, lenient bool) Code {
	blanks := " \t\r\n" // indented files exist
	if lenient {
		blanks = trailingBlanks // as after an IEA, which is a segment like any other
	}
	for {
		data = bytes.TrimLeft(h.skipUserSegments(data), blanks)
		switch {
		case len(data) == 0 && lenient:
			return ""
		case len(data) == 0:
			return X12NoIEA
		}
		if bytes.HasPrefix(data, []byte("ISA")) {
			return X12MultipleInterchanges
		}
		segment, after := h.cut(data)
		if h.is(segment, "IEA") && !lenient {
			return h.checkIEA(segment, after)
		}
		data = after
	}
}

func (h *isa) checkIEA(segment, after []byte) Code {
	elements := segment[len("IEA*"):]
	if after == nil { // the last segment may lack its terminator
		elements = bytes.TrimRight(elements, trailingBlanks)
	}
	_, control, _ := bytes.Cut(elements, []byte{h.element})
	control, _, _ = bytes.Cut(control, []byte{h.element})
	if !bytes.Equal(trimmed(control), h.control) {
		return X12IEAMismatch
	}
	for len(after) > 0 {
		switch {
		case bytes.HasPrefix(after, h.terminator):
			after = after[len(h.terminator):]
		case strings.IndexByte(trailingBlanks, after[0]) >= 0:
			after = after[1:]
		case bytes.HasPrefix(after, []byte("ISA")):
			return X12MultipleInterchanges
		default:
			return X12NoIEA
		}
	}
	return ""
}
