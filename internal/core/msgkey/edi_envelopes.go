package msgkey

import (
	"bytes"
	"strings"

	"dedupledger/internal/core/edi"
)

// ServiceSegment is a header, trailer or security segment of EDIFACT or X12.
type ServiceSegment struct {
	Tag string
	// Start and End are its place in the value, with the white space after it. UNB and ISA
	// start with what precedes them, such as UNA or a byte order mark.
	Start, End int
	Separator  byte   // of its elements
	After      int    // other segments since the previous service segment
	Reference  string // the control reference of a header or trailer
	Count      string // the control count of a trailer
	Type       string // of the message that a UNH begins
}

// WalkEnvelopes visits the service segments of each interchange in a value, until visit returns
// false. It checks neither their order nor their counts. It returns KeyNotFound unless the
// value is EDIFACT or X12 in an ASCII-compatible encoding, and the extractor's code where it
// cannot read on. lenient accepts an ISA that is not padded.
func WalkEnvelopes(value []byte, lenient bool, visit func(ServiceSegment) bool) Code {
	p := detect3(value)
	isEDI := p.format == FormatEDIFACT || p.format == FormatX12
	if p.utf16 || !isEDI {
		return KeyNotFound
	}
	if transcoded := &p.data[len(p.data)-1] != &value[len(value)-1]; transcoded {
		return KeyNotFound // offsets into the copy would not fit the value
	}

	w := envelopeWalk{value: value, rest: p.data, lenient: lenient, visit: visit}
	interchange := w.edifact
	if p.format == FormatX12 {
		interchange = w.x12
	}
	for start := 0; ; {
		if code := interchange(start); code != "" || w.stopped || len(w.rest) == 0 {
			return code
		}
		start = w.offset()
		w.rest = bytes.TrimPrefix(w.rest, []byte(utf8ByteOrderMark))
	}
}

// envelopeWalk passes the service segments of a value, such as UNB or ISA, to visit. rest is still unread.
type envelopeWalk struct {
	value, rest      []byte
	lenient, stopped bool
	visit            func(ServiceSegment) bool
	others           int // becomes ServiceSegment.After

	// In wrapped X12, rest is a copy without line breaks. offset maps it back to the value: the last
	// time it did, len(rest) was left, and the result was at.
	wrapped  bool
	at, left int
}

// offset returns where rest begins in the value.
func (w *envelopeWalk) offset() int {
	if !w.wrapped {
		return len(w.value) - len(w.rest)
	}
	for ; w.at < len(w.value); w.at++ {
		if c := w.value[w.at]; c != '\r' && c != '\n' {
			if w.left == len(w.rest) {
				break
			}
			w.left--
		}
	}
	return w.at
}

// emit visits a segment that ends where rest begins.
func (w *envelopeWalk) emit(s ServiceSegment, rest []byte) {
	w.rest = rest
	s.End, s.After, w.others = w.offset(), w.others, 0
	w.stopped = !w.visit(s)
}

// finish visits an interchange's trailer and skips the padding after it.
func (w *envelopeWalk) finish(trailer ServiceSegment, rest, terminator []byte) {
	w.emit(trailer, bytes.TrimPrefix(bytes.TrimPrefix(rest, []byte("\r")), []byte("\n")))
	for more := true; more; {
		w.rest, more = bytes.CutPrefix(bytes.TrimLeft(w.rest, trailingBlanks), terminator)
	}
}

func (w *envelopeWalk) edifact(start int) Code {
	advice, header, ok := edi.ReadWrappedUNA(w.rest)
	if !ok {
		return EDIFACTBadUNA
	}
	s := service{advice}
	data, code := s.openUNB(header)
	var u unb
	if code == "" {
		u, data, code = u.read(&s, data)
	}
	if code != "" {
		return code
	}
	reference := u.key[u.field:]
	w.emit(ServiceSegment{Tag: "UNB", Start: start, Separator: s.Element, Reference: string(reference)}, s.SkipBlanks(data))
	for !w.stopped {
		end, closed := s.SegmentEnd(w.rest)
		var segment, after []byte
		switch {
		case closed:
			segment, after = w.rest[:end+1], w.rest[end+1:]
		case s.isOpenUNZ(w.rest, reference):
			segment = w.rest
		default:
			return EDIFACTNoUNZ
		}
		if segment[0] != 'U' {
			w.others, w.rest = w.others+min(end, 1), s.SkipBlanks(after)
			continue
		}
		found := s.serviceSegment(segment)
		found.Start = w.offset()
		switch found.Tag {
		case "":
			w.others, w.rest = w.others+1, s.SkipBlanks(after)
		case "UNA", "UNB", "UIB":
			return EDIFACTNoUNZ
		case "UNZ":
			if closed && !s.refersTo(segment, reference) {
				return EDIFACTUNZMismatch
			}
			found.Reference = string(reference)
			w.finish(found, after, []byte{s.Terminator})
			return ""
		default:
			w.emit(found, s.SkipBlanks(after))
		}
	}
	return ""
}

// serviceSegment returns no tag for any other segment.
func (s *service) serviceSegment(segment []byte) ServiceSegment {
	found := ServiceSegment{Separator: s.Element}
	tag, _ := s.Tag(segment)
	switch string(tag[:]) {
	case "UNG":
		found.Reference = s.valueAt(segment, unbRef, 0)
	case "UNH":
		found.Reference, found.Type = s.valueAt(segment, 1, 0), s.valueAt(segment, 2, 0)
	case "UNT", "UNE", "UNZ":
		found.Count, found.Reference = s.valueAt(segment, 1, 0), s.valueAt(segment, 2, 0)
	case "UNA", "UNB", "UIB", "UNO", "USH", "USD":
	default:
		return found
	}
	found.Tag = string(tag[:])
	return found
}

// isa reads a header. It unwraps the rest of the value at most once, which keeps the walk linear.
func (w *envelopeWalk) isa() (isa, []byte, Code) {
	_, _, _, unbroken := splitISA(w.rest)
	at := w.offset()
	broken := bytes.ContainsAny(head(w.value[at:], isaTerminator), "\r\n")
	readableAsItIs := unbroken && w.lenient // a short ISA ends before the line break
	switch {
	case w.wrapped && !broken: // by itself, this interchange would not be unwrapped
		return isa{}, nil, X12ISALayout
	case !w.wrapped && broken && !readableAsItIs:
		w.rest = unwrap(w.rest)
		w.wrapped, w.at, w.left = true, at, len(w.rest)
	}
	if !hasPrefix(w.rest, "ISA") {
		return isa{}, nil, X12NoIEA
	}
	return openISA(w.rest, w.lenient)
}

func (w *envelopeWalk) x12(start int) Code {
	h, body, code := w.isa()
	if code != "" {
		return code
	}
	w.emit(ServiceSegment{Tag: "ISA", Start: start, Separator: h.element, Reference: string(h.control)}, skipBlanks(body))
	for !w.stopped {
		if len(w.rest) == 0 || hasPrefix(w.rest, "ISA") {
			return X12NoIEA
		}
		segment, after := h.cut(w.rest)
		found := h.serviceSegment(segment)
		found.Start = w.offset()
		switch found.Tag {
		case "":
			w.others, w.rest = w.others+min(len(segment), 1), skipBlanks(after)
		case "IEA":
			if after == nil {
				found.Reference = strings.TrimRight(found.Reference, trailingBlanks)
			}
			if w.lenient {
				found.Reference = strings.Repeat("0", max(0, controlDigits-len(found.Reference))) + found.Reference
			}
			w.finish(found, after, h.terminator)
			return ""
		default:
			w.emit(found, skipBlanks(after))
		}
	}
	return ""
}

func (h *isa) serviceSegment(segment []byte) ServiceSegment {
	const gsControl = 6
	found := ServiceSegment{Separator: h.element}
	tag := segment[:max(0, bytes.IndexByte(head(segment, len("IEA*")), h.element))]
	switch string(tag) {
	case "GS":
		found.Reference = h.field(segment, gsControl)
	case "ST":
		found.Reference = h.field(segment, 2)
	case "SE", "GE", "IEA":
		found.Count, found.Reference = h.field(segment, 1), h.field(segment, 2)
	case "TA1", "S1S", "S2S", "S3S", "S4S":
	default:
		return found
	}
	found.Tag = string(tag)
	return found
}

// Interchanges lists up to 1000 control numbers (encoded 0020, or ISA13) of a bundle,
// to help split it. The list ends at the first unreadable header.
func Interchanges(value []byte) (numbers []string) {
	const maxListed = 1000
	list := func(s ServiceSegment) bool { numbers = append(numbers, s.Reference); return false }
	var header []byte
	for s := range edi.Segments(string(detect3(value).data)) { // a walk would end at a missing trailer
		tag := s.Element(0)
		if !s.Opens && tag != "UNB" && tag != "ISA" {
			continue
		}
		header = append(header, strings.TrimSuffix(s.Text, s.Terminator)+s.Terminator...)
		if tag == "" {
			continue // a UNA
		}
		if !s.Closed || WalkEnvelopes(header, true, list) != "" || len(numbers) == maxListed {
			break
		}
		header = nil
	}
	return numbers
}
