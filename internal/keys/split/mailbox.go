package split

import (
	"bytes"
	"regexp"

	"dedupledger/internal/core/msgkey"
)

var (
	// interchangeHeader matches a header wherever it is, also in the middle of a cut segment.
	interchangeHeader = regexp.MustCompile(`^((?s:UNA.{6}\s*)?UNB[^\w\s][A-Z]{4}[^\w\s]\d|ISA[^\w\s]\d\d[^\w\s])`)
	// interchangeStart matches the start of an interchange, however little of it there is.
	interchangeStart = regexp.MustCompile(`^\W*(UN[AB]|ISA|(UN?|IS?)\W*$)`)
	// mailboxLines matches text that is too short and plain to be a document.
	mailboxLines = regexp.MustCompile(`^[^'~+<{]{0,200}$`)
)

// scan reads by the syntax up to the first faulty interchange. One that is cut off would swallow
// the next, so from there on each is read alone, up to the next header.
func (b *Batch) scan(lenient bool) {
	s := &scanner{Batch: b, lenient: lenient}
	if code := s.walk(len(b.text)); code == msgkey.KeyNotFound || code == "" && !s.irregular {
		return
	}
	s.alone = true
	for s.done < len(b.text) && !b.tooMany() {
		if s.done > 0 {
			s.done = len(b.text) - len(bytes.TrimLeft(b.text[s.done:], padding))
		}
		end := nextHeader(b.text, s.done)
		if code := s.walk(end); code != "" {
			s.breakOff(code, end)
		}
		s.done = end
	}
}

// nextHeader returns the start of the interchange after the one at from, or the end of the text.
func nextHeader(text []byte, from int) int {
	const longest = 64
	for i, first := from, true; i+3 < len(text); i++ {
		if tag := string(text[i : i+3]); tag != "UNA" && tag != "UNB" && tag != "ISA" {
			continue
		}
		header := interchangeHeader.Find(text[i:min(i+longest, len(text))])
		switch lead := text[from:i]; {
		case header == nil:
		case first && (len(bytes.Trim(lead, padding)) == 0 || bytes.HasSuffix(lead, []byte("\n")) && isMailboxLines(lead)):
			first, i = false, i+len(header)-1
		default:
			return i
		}
	}
	return len(text)
}

const padding = " \t\r\n\x00\x1A\uFEFF"

func isMailboxLines(text []byte) bool {
	return mailboxLines.Match(text) && !interchangeStart.Match(text)
}

// breakOff handles the text up to end, in which the walk has failed.
func (s *scanner) breakOff(code msgkey.Code, end int) {
	if !s.interchange.open {
		s.unreadable(end)
		return
	}
	if !s.lenient && s.severity < secured {
		s.severity = 0 // the cut explains the other faults
	}
	s.note(doubtful, string(code), &s.interchange.opening, "lacks its trailer")
	rest := part{interchange: &envelope{header: s.interchange.header}, group: &envelope{}, start: s.last.End, end: end, refusal: string(code)}
	if s.group.open && s.group.count == 0 { // its header may have run into other text
		rest.start = s.group.opening.Start
	} else if s.group.open {
		rest.group.header = s.group.header
	}
	if s.message.open {
		rest.start = s.message.opening.Start
	}
	s.complete(&s.group)
	s.complete(&s.interchange)
	if text := s.text[rest.start:end]; s.settle(end) && len(text) > 0 && !onlyTrailer.Match(text) {
		s.refuse(rest, s.fault)
		s.cut[len(s.cut)-1].to++
	}
}

var onlyTrailer = regexp.MustCompile(`^(UN[EZ]|GE|IEA)(?s:.{0,24})$`)

// unreadable handles text that does not begin with a whole header.
func (s *scanner) unreadable(end int) {
	text := bytes.TrimLeft(s.text[s.done:end], padding)
	p := part{interchange: &s.none, group: &s.none, start: end - len(text), end: end, refusal: CodeMalformed}
	switch {
	case len(text) == 0, s.lenient && isMailboxLines(text):
		return
	case !interchangeStart.Match(text), bytes.Contains(text, []byte("UNZ")):
	case bytes.Contains(text, []byte("IEA")):
		p.refusal = string(msgkey.X12ISALayout)
	case text[0] == 'I':
		p.refusal = string(msgkey.X12NoIEA)
	default:
		p.refusal = string(msgkey.EDIFACTNoUNZ)
	}
	if len(s.parts) > 0 || end < len(s.text) || len(messageHeader.FindAllIndex(text, 2)) > 1 { // otherwise it is no batch
		s.refuse(p, faultAt("text", p.start, "is no readable interchange"))
	}
}

var messageHeader = regexp.MustCompile(`\b(UNH[^\w\s]|ST[^\w\s]\d{3}[^\w\s])`)
