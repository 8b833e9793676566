package edi

import (
	"bytes"
	"iter"
	"slices"
	"strings"
	"unicode/utf8"
)

// The syntaxes.
const (
	EDIFACT = "EDIFACT"
	X12     = "X12"
	HL7     = "HL7"
)

const (
	// MaxMailboxBytes is the length of a line that a network may put before an interchange.
	MaxMailboxBytes = 1024
	maxMailboxLines = 3
	maxValues       = 1 << 19 // of a segment

	blanks = Padding + "\ufeff\x0b" // the last starts an MLLP frame
	// UTF-8 has none of the bytes from firstSpare on. So they can replace a separator of several bytes,
	// and none can be a separator that never occurs.
	firstSpare, none = 0xF5, 0xFF
)

var (
	lineBreaks = strings.NewReplacer("\r", "", "\n", "")
	hl7Breaks  = strings.NewReplacer("\n", "\r", "\x0b", "\r", "\x1c", "\r")
)

// AfterMailboxLines yields what follows each line that may be a mailbox line.
func AfterMailboxLines(data []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		rest := data
		for range maxMailboxLines {
			end := lineEnd(head(rest, MaxMailboxBytes))
			if end < 0 || hasPrefix(rest, "--") { // a MIME part is not the whole payload
				return
			}
			if rest = skipSpace(rest[end:]); !yield(rest) {
				return
			}
		}
	}
}

// lineEnd returns the index of the first CR or LF, or -1. Like skipSpace it runs many times for each
// text file, and package bytes would build a set of characters each time.
func lineEnd(data []byte) int {
	lf := bytes.IndexByte(data, '\n')
	if lf >= 0 {
		data = data[:lf]
	}
	if cr := bytes.IndexByte(data, '\r'); cr >= 0 {
		return cr
	}
	return lf
}

func skipSpace(data []byte) []byte {
	for len(data) > 0 && (data[0] == ' ' || data[0] == '\t' || data[0] == '\r' || data[0] == '\n') {
		data = data[1:]
	}
	return data
}

// Detect returns the syntax of a text, or "", and the mailbox lines before its first segment.
func Detect(text string) (syntax, mailbox string) {
	body := []byte(strings.TrimLeft(text, blanks))
	if len(body) == 0 || strings.IndexByte("<{[", body[0]) >= 0 {
		return "", ""
	}
	for _, rest := range slices.AppendSeq([][]byte{body}, AfterMailboxLines(body)) {
		r := reader{rest: head(rest, MaxMailboxBytes)}
		r.open()
		if r.syntax != "" {
			return r.syntax, text[:len(text)-len(rest)]
		}
	}
	return "", ""
}

// Value is a component that is not blank. The numbers count from 1; the tag is element 0.
type Value struct {
	Element, Repetition, Position int
	Text                          string
}

// Segment is a segment of any syntax.
type Segment struct {
	Syntax, Separator, Terminator string
	Text                          string // as written, without line breaks
	Values                        []Value
	Opens                         bool // it is a header from which the separators were read, or the UNB after a UNA
	Closed                        bool // it has its terminator
}

// Element returns the first component of an element.
func (s *Segment) Element(n int) string { return s.Component(n, 1) }

// Component returns a component of an element's first repetition.
func (s *Segment) Component(n, position int) string {
	if all := s.Components(n); position <= len(all) {
		return all[position-1]
	}
	return ""
}

// Components returns an element's first repetition, without empty components at its end.
func (s *Segment) Components(n int) (all []string) {
	for _, v := range s.Values {
		if v.Element == n && v.Repetition == 1 {
			all = append(append(all, make([]string, v.Position-1-len(all))...), v.Text)
		}
	}
	return all
}

// Segments yields nothing unless [Detect] finds a syntax. Each interchange has its own separators.
// Unlike a key, it does not trust the length in X12's BIN, because the text may have been decoded.
func Segments(text string) iter.Seq[*Segment] {
	return func(yield func(*Segment) bool) {
		syntax, mailbox := Detect(text)
		body := text[len(mailbox):]
		if syntax == HL7 {
			body = hl7Breaks.Replace(body)
		}
		for r := (reader{rest: []byte(body)}); syntax != ""; {
			r.rest = bytes.TrimLeft(r.rest, blanks)
			if len(r.rest) == 0 || !yield(r.next()) {
				return
			}
		}
	}
}

// reader cuts segments from rest, with the separators of the last header that it has met.
type reader struct {
	Service
	syntax     string
	repetition byte
	rest       []byte
	wide       []string // the characters that the bytes from firstSpare on stand for in rest
}

// open takes the separators from a header. It returns the length of UNA and ISA, which hold
// their separators as data.
func (r *reader) open() (length int, opens bool) {
	s := LevelA()
	tag, after := s.Tag(r.rest)
	after = s.Skip(after, "\r\n")
	if len(after) == 0 || alphanumeric(after[0]) || after[0] == ' ' {
		return 0, false // the tag is only the start of a word
	}
	first := len(r.rest) - len(after) // the index of the first separator
	switch string(tag[:]) {
	case "UNA":
		r.narrow(first, UNALength)
		if advice, rest, ok := ReadWrappedUNA(r.rest); ok {
			r.Service, r.syntax = advice, EDIFACT
			return len(r.rest) - len(rest), true
		}
	case "UNB":
		for _, level := range [...]Service{r.Service, s, LevelB()} {
			isEDIFACT := level.Advised || level == s || level == LevelB()
			if isEDIFACT && after[0] == level.Element {
				r.Service, r.syntax, r.Advised = level, EDIFACT, false // a UNA is for one interchange
				return 0, true
			}
		}
	case "ISA":
		return r.openISA(first)
	case "MSH", "FHS", "BHS":
		return 0, r.openHL7(first)
	}
	return 0, false
}

// openHL7 reads the separators of fields, components and repetitions, as in MSH|^~\&.
func (r *reader) openHL7(first int) bool {
	r.narrow(first, first+3)
	inOtherSyntax := r.syntax != "" && r.syntax != HL7
	if inOtherSyntax || len(r.rest) <= first+4 || alphanumeric(r.rest[first+1]) {
		return false
	}
	r.Service = Service{Element: r.rest[first], Component: r.rest[first+1], Terminator: '\r'}
	r.syntax, r.repetition = HL7, r.rest[first+2]
	return true
}

// openISA counts separators, because the elements may lack their padding.
func (r *reader) openISA(first int) (length int, opens bool) {
	const elements = 16
	r.narrow(first, first+1)
	start := head(r.rest, MaxMailboxBytes)
	fields := bytes.SplitN(start, r.rest[first:first+1], elements+1)
	component := len(start) - len(bytes.TrimLeft(fields[len(fields)-1], "\r\n")) // the index of ISA16
	r.narrow(component, component+1)
	if len(fields) <= elements || component+1 >= len(r.rest) {
		return 0, false
	}
	if len(bytes.TrimSpace(fields[1])) > len("0\r\n0") {
		return 0, false // ISA01 has two digits, and perhaps a line break between them
	}

	end := component + 1 // the index of the terminator
	if after := bytes.TrimLeft(r.rest[end:], "\r\n"); len(after) > 0 && !alphanumeric(after[0]) && after[0] != ' ' && after[0] != '\t' {
		end = len(r.rest) - len(after) // a line wraps before the terminator
	}
	r.narrow(end, end+1)
	s := Service{Element: r.rest[first], Component: r.rest[component], Terminator: r.rest[end]}
	if alphanumeric(s.Terminator) || s.Terminator == s.Element {
		return 0, false
	}
	if !s.valid() {
		s.Component = none
	}
	s.dropCR, s.dropLF = !s.Active('\r'), !s.Active('\n')
	r.Service, r.syntax = s, X12
	return end + 1, true
}

// narrow replaces each separator in rest[from:to] that has several bytes, such as U+2026, by a spare
// byte throughout rest. The tokenizer knows only separators of one byte.
func (r *reader) narrow(from, to int) {
	for i := from; i < min(to, len(r.rest)); i++ {
		if _, size := utf8.DecodeRune(r.rest[i:]); size > 1 && firstSpare+len(r.wide) < none {
			char, spare := r.rest[i:i+size], []byte{byte(firstSpare + len(r.wide))} //nolint:gosec // G115: below none
			r.wide = append(r.wide, string(char))
			r.rest = slices.Concat(r.rest[:i], bytes.ReplaceAll(r.rest[i:], char, spare))
		}
	}
}

// widen undoes narrow.
func (r *reader) widen(text ...byte) string {
	for i, char := range r.wide {
		text = bytes.ReplaceAll(text, []byte{byte(firstSpare + i)}, []byte(char))
	}
	return string(text)
}

func (r *reader) next() *Segment {
	length, opens := r.open()
	s, end, closed := r.Service, length-1, true
	if length > 0 { // UNA or ISA, which hold separators as data
		s.Component, s.Terminator = none, none
	} else if end, closed = s.SegmentEnd(r.rest); !closed {
		end = len(r.rest)
	}
	text := head(r.rest, end+1)
	r.rest = r.rest[len(text):]
	segment := &Segment{
		Syntax:     r.syntax,
		Separator:  r.widen(r.Element),
		Terminator: r.widen(r.Terminator),
		Text:       lineBreaks.Replace(r.widen(text...)),
		Opens:      opens,
		Closed:     closed,
	}
	if r.syntax != EDIFACT || length == 0 { // UNA has no values
		segment.Values = r.values(&s, append(text[:end:end], s.Terminator))
	}
	return segment
}

func (r *reader) values(s *Service, segment []byte) (all []Value) {
	v := Value{Repetition: 1}
	for at, text := range s.Values(segment) {
		v.Position++
		if at.Position == 0 {
			v = Value{Element: at.Element, Repetition: 1, Position: 1}
		}
		if at.Element > 0 && r.syntax == HL7 && hasPrefix(segment, "MSH") {
			v.Element = at.Element + 1 // the separator itself is MSH-1
		}
		for ; ; v.Repetition, v.Position = v.Repetition+1, 1 {
			part, more := text, false
			if r.syntax == HL7 {
				part, text, more = bytes.Cut(text, []byte{r.repetition})
			}
			v.Text = strings.Trim(r.widen(part...), Padding)
			if v.Text != "" && len(all) < maxValues {
				all = append(all, v)
			}
			if !more {
				break
			}
		}
	}
	return all
}
