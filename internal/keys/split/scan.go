package split

import (
	"bytes"
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"dedupledger/internal/core/msgkey"
)

// level is an interchange, a group or a message that is being read.
type level struct {
	*envelope
	opening msgkey.ServiceSegment
	open    bool
	count   int // of its groups or messages
}

// How far a fault keeps an interchange from being split.
const (
	doubtful = iota + 1 // messages may be missing, which a lenient flow accepts
	broken              // it is unclear where messages begin and end
	secured             // its segments can refer to other messages and to the envelope
)

// scanner checks the nesting and counts of each interchange, and notes its parts.
type scanner struct {
	*Batch
	reading
	lenient bool
	alone   bool // the walk ends before the next interchange's header
	done    int  // the end of the last interchange that has its parts
	none    envelope
}

// reading is the state within one interchange.
type reading struct {
	interchange, group, message level

	last                msgkey.ServiceSegment
	own                 []part
	references          map[[3]string]int // counts the messages of each group, reference and type
	messages, ungrouped int
	signatures          int    // AUTACK messages
	terminator          []byte // with the white space after it
	irregular           bool   // it has a fault, if only a harmless one

	severity int // of the worst fault
	code     string
	fault    error
}

// walk reads from s.done on.
func (s *scanner) walk(end int) msgkey.Code {
	s.reading = reading{}
	from := s.done
	return msgkey.WalkEnvelopes(s.text[from:end], s.lenient, func(segment msgkey.ServiceSegment) bool {
		segment.Start, segment.End = segment.Start+from, segment.End+from
		s.take(&segment)
		if s.last = segment; len(s.own) > MaxParts {
			s.parts = s.own
		}
		return !s.tooMany() && (s.alone || !s.irregular)
	})
}

// note keeps the first of the worst faults.
func (s *scanner) note(severity int, code string, at *msgkey.ServiceSegment, fault string) {
	if s.irregular = true; severity > s.severity {
		s.severity, s.code, s.fault = severity, code, faultAt(at.Tag, at.Start, fault)
	}
}

func faultAt(what string, at int, fault string) error {
	return fmt.Errorf("the %s at byte %d %s", what, at, fault)
}

func (s *scanner) require(ok bool, at *msgkey.ServiceSegment, fault string) {
	if !ok {
		s.note(broken, CodeMalformed, at, fault)
	}
}

func (s *scanner) expect(ok bool, at *msgkey.ServiceSegment, fault string) {
	if !ok {
		s.note(doubtful, CodeIncomplete, at, fault)
	}
}

// maxTrailer is generous for a trailer without its reference.
const maxTrailer = 32

const misplaced = "is out of place"

// remnant finds the end of an interchange in what looks like a mailbox's lines.
var remnant = regexp.MustCompile(`\b(UN[TZ]|SE|IEA)[^\w ]\d+[^\w ]\w+\W\s*(UN[ABEHZ]|GE|ST|ISA)`)

func (s *scanner) take(segment *msgkey.ServiceSegment) {
	s.require(s.message.open || segment.After == 0, segment, "follows segments that belong to no message")
	switch segment.Tag {
	case "UNB", "ISA":
		s.beginInterchange(segment)
	case "UNG", "GS":
		s.endOpenGroup(segment)
		s.interchange.count++
		s.group = s.begin(segment)
	case "UNH", "ST":
		s.beginMessage(segment)
	case "UNT", "SE":
		s.endMessage(segment)
	case "UNE", "GE":
		s.require(!s.message.open, segment, misplaced)
		s.end(&s.group, segment)
	case "UNZ", "IEA":
		s.endInterchange(segment)
	case "TA1":
		s.acknowledgement(segment)
	default:
		if !s.message.open { // inside a message, it secures only that
			s.note(secured, CodeSecured, segment, "signs or encrypts several messages, or begins a binary object")
		}
	}
}

func (s *scanner) begin(header *msgkey.ServiceSegment) level {
	return level{envelope: &envelope{header: s.text[header.Start:header.End]}, opening: *header, open: true}
}

func (s *scanner) beginInterchange(header *msgkey.ServiceSegment) {
	s.reading = reading{interchange: s.begin(header), references: map[[3]string]int{}}
	text := s.interchange.header
	at := bytes.IndexAny(bytes.TrimRight(text, " \r\n"), "\r\n")
	if at < 0 {
		return
	}
	s.require(!remnant.Match(text), header, "follows an interchange without a header")
	// A wrapped line can end in the first bytes of a later interchange, by which readers know
	// the format and the separators. That break moves behind them.
	const lead = len("UNA:+.? 'UNB+")
	rest := bytes.TrimLeft(text[at:], "\r\n")
	if n := lead - at; header.Start > 0 && n > 0 && n < len(rest) && !bytes.HasPrefix(rest, []byte("UNB")) {
		s.interchange.header = slices.Concat(text[:at], rest[:n], text[at:len(text)-len(rest)], rest[n:])
	}
}

// end checks the trailer of a group or interchange. A count that is too low hides no loss, and
// some senders count an interchange's messages in place of its groups.
func (s *scanner) end(l *level, trailer *msgkey.ServiceSegment) {
	s.require(len(bytes.TrimRight(s.text[trailer.Start:trailer.End], padding)) <= maxTrailer+len(l.opening.Reference), trailer, "runs into other text")
	if s.expect(l.open, trailer, misplaced); !l.open {
		return
	}
	count, err := strconv.Atoi(trailer.Count)
	s.expect(err == nil && (count <= l.count || l == &s.interchange && count == s.messages), trailer, "counts more than there is")
	s.expect(strings.TrimLeft(trailer.Reference, "0") == strings.TrimLeft(l.opening.Reference, "0"), trailer, "has another reference than its header")
	l.trailer, l.open, s.irregular = s.recounted(trailer, "1"), false, s.irregular || count != l.count
}

func (s *scanner) endOpenGroup(at *msgkey.ServiceSegment) {
	s.require(!s.message.open, at, misplaced)
	s.expect(!s.group.open, at, "follows a group without a trailer")
	s.complete(&s.group)
}

// complete writes a missing trailer, so that a lenient flow's consumer can read the parts.
func (s *scanner) complete(l *level) {
	if l.open {
		tag := map[string]string{"UNB": "UNZ", "UNG": "UNE", "ISA": "IEA", "GS": "GE"}[l.opening.Tag]
		l.trailer, l.open = slices.Concat([]byte(tag), []byte{l.opening.Separator, '1', l.opening.Separator}, []byte(l.opening.Reference), s.terminator), false
	}
}

func (s *scanner) recounted(trailer *msgkey.ServiceSegment, count string) []byte {
	text, separator := s.text[trailer.Start:trailer.End], []byte{trailer.Separator}
	tag, rest, _ := bytes.Cut(text, separator)
	_, rest, _ = bytes.Cut(rest, separator)
	return slices.Concat(tag, separator, []byte(count), separator, rest)
}

func (s *scanner) beginMessage(header *msgkey.ServiceSegment) {
	s.require(!s.message.open, header, misplaced)
	s.expect(s.group.open || header.Tag == "UNH", header, "is in no group")
	if s.group.open {
		s.group.count++
	} else {
		s.interchange.count++
		s.ungrouped++
	}
	if header.Type == "AUTACK" {
		s.signatures++
		s.note(secured, CodeSecured, header, "begins the signature of other messages")
	}
	s.message = level{opening: *header, open: true}
	s.messages++
}

// endMessage checks neither count nor reference. The part keeps this trailer, so it cannot look sound.
func (s *scanner) endMessage(trailer *msgkey.ServiceSegment) {
	if s.require(s.message.open, trailer, misplaced); !s.message.open {
		return
	}
	header := &s.message.opening
	p, id := part{interchange: s.interchange.envelope, group: &s.none, start: header.Start, end: trailer.End}, [3]string{header.Reference, header.Type}
	if s.group.open {
		p.group, id[2] = s.group.envelope, s.group.opening.Reference
	}
	p.repeat = s.references[id]
	s.references[id]++
	s.own, s.message.open = append(s.own, p), false
	text := s.text[trailer.Start:trailer.End]
	s.terminator = text[1+bytes.LastIndexFunc(text, func(r rune) bool { return '0' <= r && r <= '9' || 'a' <= r|' ' && r|' ' <= 'z' }):]
}

// acknowledgement collects the TA1 segments, which precede the groups, in a part of their own.
func (s *scanner) acknowledgement(ta1 *msgkey.ServiceSegment) {
	switch {
	case s.interchange.count > 0:
		s.require(false, ta1, misplaced)
	case len(s.own) == 0:
		s.own = append(s.own, part{interchange: &envelope{header: s.interchange.header}, group: &s.none, start: ta1.Start, end: ta1.End})
	default:
		s.own[0].end = ta1.End
	}
}

func (s *scanner) endInterchange(trailer *msgkey.ServiceSegment) {
	// Only an IEA gets here with another number. It may have lost its end with its terminator.
	if missing, begins := strings.CutPrefix(s.interchange.opening.Reference, trailer.Reference); !begins || missing != "" {
		code := msgkey.X12IEAMismatch
		if last := s.text[trailer.End-1]; begins && (last == trailer.Separator || '0' <= last && last <= '9') {
			code = msgkey.X12NoIEA
		}
		s.note(doubtful, string(code), trailer, "has another reference than its header")
	}
	s.endOpenGroup(trailer)
	s.expect(s.ungrouped == 0 || s.ungrouped == s.interchange.count, trailer, "ends messages both in and outside groups")
	s.end(&s.interchange, trailer)
	if len(s.own) > 0 && s.own[0].interchange != s.interchange.envelope { // TA1 is in no group
		s.own[0].interchange.trailer = s.recounted(trailer, "0")
	}
	if s.alone || !s.irregular {
		s.settle(trailer.End)
	}
}

// settle gives the interchange its parts, and reports whether it was cut. One with a single
// message is left to the filter, unless it is cut off: under a key from a header, that would pass.
func (s *scanner) settle(end int) (cut bool) {
	whole := part{interchange: &envelope{header: s.interchange.header}, group: &s.none, start: s.interchange.opening.End, end: end}
	s.done, s.Messages, s.documents = end, s.Messages+s.messages, append(s.documents, s.own...)
	single := max(s.messages, len(s.own))-s.signatures < 2
	switch accepted := s.severity == 0 || s.severity == doubtful && s.lenient; {
	case single && (s.lenient || s.code != string(msgkey.EDIFACTNoUNZ) && s.code != string(msgkey.X12NoIEA)):
		s.parts = append(s.parts, whole)
	case accepted:
		s.cut = append(s.cut, cutInterchange{whole, len(s.parts), len(s.parts) + len(s.own)})
		s.parts, cut = append(s.parts, s.own...), true
	default:
		whole.refusal = s.code
		s.refuse(whole, s.fault)
	}
	return cut
}

func (s *scanner) refuse(p part, why error) {
	s.parts, s.Fault = append(s.parts, p), cmp.Or(s.Fault, why)
}
