package msgkey

import (
	"bytes"
	"strings"

	"dedupledger/internal/core/edi"
)

// fromEDIFACT is the extractor "edifact":
// edifact:{S002}/{S003}/{0020}, and /T for a test. ISO 9735 (UNB, note): "The
// combination of the values carried in data elements S002, S003 and 0020 shall
// be used to identify uniquely the interchange". Those are the sender, the recipient and the
// control reference: UNB+UNOC:3+A:14+B:14+250101:1200+77' gets the key edifact:A:14/B:14/77.
func fromEDIFACT(_ *Message, p payload, with *settings) (Found, Code, bool) {
	f, code := edifact(p.data, with)
	return f, code, true
}

func edifact(data []byte, with *settings) (Found, Code) {
	s, data, code := readUNA(data)
	if code != "" {
		return Found{}, code
	}
	if data, code = s.openUNB(data); code != "" {
		return Found{}, code
	}
	if with.v3() && len(data) > maxValue {
		if _, ok := s.SegmentEnd(data[:maxValue]); !ok {
			return Found{}, EDIFACTUNBUnterminated
		}
	}
	var key [256]byte
	var date [32]byte
	u := unb{key: append(key[:0], "edifact"...), date: date[:0]}
	if u, data, code = u.read(&s, data); code != "" {
		return Found{}, code
	}
	// Strict: a truncated file must not occupy the key of the complete one.
	if code = s.checkTrailer(data, u.key[u.field:], with); code != "" {
		return Found{}, code
	}
	messages := 0
	if with.EDIFACTMessages || with.edifactGroups() {
		u.key, messages = s.appendMessages(u.key, data, with)
	}
	found := newInterchange(u.key, u.suffix(with), u.date)
	found.Batch = messages > 1
	return found, ""
}

// service adds what keys and hashes read to the tokenizer.
type service struct{ edi.Service }

func readUNA(data []byte) (service, []byte, Code) {
	if s, rest, ok := edi.ReadUNA(data); ok {
		return service{s}, rest, ""
	}
	return service{}, nil, EDIFACTBadUNA
}

// openUNB consumes the tag and the element separator after it.
func (s *service) openUNB(data []byte) ([]byte, Code) {
	tag, rest := s.Tag(data)
	switch string(tag[:]) {
	case "UNB":
	case "UIB":
		return nil, EDIFACTInteractive
	default:
		return nil, EDIFACTNoUNB
	}
	for len(rest) > 0 && s.Dropped(rest[0]) {
		rest = rest[1:]
	}
	switch {
	case len(rest) == 0:
		return nil, EDIFACTUNBUnterminated
	case rest[0] == edi.LevelB().Element && !s.Advised:
		s.Service = edi.LevelB()
	case rest[0] != s.Element:
		return nil, EDIFACTNoUNB
	}
	return rest[1:], ""
}

// maxControlRef is the length of data element 0020, an..14 (ISO 9735).
const maxControlRef = 14

// Elements of UNB that are read, by position.
const (
	unbSyntax    = 1  // S001
	unbSender    = 2  // S002
	unbRecipient = 3  // S003
	unbDate      = 4  // S004: date, then time
	unbRef       = 5  // 0020
	unbTest      = 11 // 0035
)

// unb is what is kept of a UNB segment. The key is built while the segment is
// read, because both have their fields in the same order.
type unb struct {
	key    []byte
	date   []byte // encoded
	field  int    // the index in key at which its last field begins
	refLen int    // the length of the control reference before it is encoded

	syntax, sender, recipient bool // found and well formed
	test                      byte // 0035, if it is one character
}

// read consumes the segment and its terminator. Then key[field:] is the control reference.
// The methods of unb return a copy, because a pointer would move the caller's buffers to the heap.
func (u unb) read(s *service, data []byte) (unb, []byte, Code) {
	var scratch [64]byte
	for element, position := unbSyntax, 0; ; {
		value, rest, end, ok := s.Next(data, scratch[:0])
		if !ok {
			return u, nil, EDIFACTUNBUnterminated
		}
		u = u.take(element, position, bytes.Trim(value, " "), end)
		data = rest
		switch end {
		case edi.EndComponent:
			position++
		case edi.EndElement:
			element, position = element+1, 0
		case edi.EndSegment:
			return u, data, u.check()
		}
	}
}

// take adds one component.
func (u unb) take(element, position int, value []byte, end edi.Ending) unb {
	first := position == 0
	switch element {
	case unbSyntax:
		if first {
			u.syntax = syntaxID(value)
		}
	case unbSender:
		if first {
			u.sender = len(value) > 0
		}
		u = u.append(value, ':', first, end)
	case unbRecipient:
		if first {
			u.recipient = len(value) > 0
		}
		u = u.append(value, '/', first, end)
	case unbDate:
		if first {
			u.date = appendPart(u.date, value)
		}
	case unbRef:
		u.refLen += len(value)
		u = u.append(value, '/', first, end)
	case unbTest:
		if first && end != edi.EndComponent && len(value) == 1 {
			u.test = value[0]
		}
	}
	return u
}

// append writes a component as a part of the key. All components are kept, the
// routing address included: the standard identifies by the whole composites.
func (u unb) append(value []byte, separator byte, first bool, end edi.Ending) unb {
	if first {
		u.key = append(u.key, separator)
		u.field = len(u.key)
	} else {
		u.key = append(u.key, ':')
	}
	u.key = appendPart(u.key, value)
	if end != edi.EndComponent {
		u.key = endField(u.key, u.field)
	}
	return u
}

func (u unb) check() Code {
	switch {
	case !u.syntax:
		return EDIFACTBadSyntaxID
	case !u.sender:
		return EDIFACTMissingSender
	case !u.recipient:
		return EDIFACTMissingRecipient
	case u.refLen == 0:
		return EDIFACTMissingControlRef
	case u.refLen > maxControlRef:
		return EDIFACTControlRefTooLong
	}
	return ""
}

// suffix marks a test. Version 3 also knows the other codes of 0035, such as 2 for a test
// of the syntax.
func (u unb) suffix(with *settings) string {
	switch {
	case u.test == '1':
		return "/T"
	case u.test > '1' && u.test <= '9' && with.v3():
		return "/T" + string(rune(u.test))
	}
	return ""
}

// syntaxID matches data element 0001: UNOA to UNOZ, and IATA and IATB in
// travel.
func syntaxID(v []byte) bool {
	if len(v) != 4 {
		return false
	}
	hasAgency := isUpper(v[0]) && isUpper(v[1]) && isUpper(v[2])
	hasLevel := isUpper(v[3]) || isDigit(v[3])
	return hasAgency && hasLevel
}

func isUpper(c byte) bool { return c >= 'A' && c <= 'Z' }

// appendMessages adds a field for every UNH: 0062, the message reference
// number, and 0065, the message type. ISO 9735: 0062 with S009 is unique within
// its group, so version 2 also adds a field for every UNG.
func (s *service) appendMessages(key, data []byte, with *settings) (_ []byte, messages int) {
	for {
		data = s.SkipBlanks(s.skipUserSegments(data))
		end, ok := s.SegmentEnd(data)
		if !ok {
			return key, messages
		}

		switch tag, _ := s.Tag(data); {
		case string(tag[:]) == "UNG" && with.edifactGroups():
			key = s.appendGroup(key, data[:end+1])
		case string(tag[:]) == "UNH" && with.EDIFACTMessages:
			key = s.appendMessage(key, data[:end+1])
			messages++
		}
		data = data[end+1:]
	}
}

// appendMessage adds the first components of elements 1 and 2.
func (s *service) appendMessage(key, segment []byte) []byte {
	start := len(key) + 1
	key = append(key, '/')
	for at, value := range s.Values(segment) {
		otherTag := at.Element == 0 && string(value) != "UNH"
		if otherTag || at.Element > 2 {
			break
		}
		if at.Element > 0 && at.Position == 0 {
			key = append(appendPart(key, trimmed(value)), ':')
		}
	}
	return endField(key, start)
}

// edifactGroups reports whether a key has a field for each group (UNG).
func (s *settings) edifactGroups() bool {
	return s.v2() && (s.EDIFACTMessages || s.X12Level == X12Groups)
}

// appendGroup adds the group's type (0038), sender (0040), recipient (0044) and
// reference (0048).
func (s *service) appendGroup(key, segment []byte) []byte {
	var ung [6][2]string
	s.split(segment, ung[:])
	key = append(key, '/')
	start := len(key)
	for _, element := range [...]int{1, 2, 3, 5} {
		key = append(appendPart(key, ung[element][0]), ':')
	}
	return endField(key, start)
}

const trailingBlanks = edi.Padding

// checkTrailer requires that the data after UNB ends with one UNZ that repeats ref, the encoded
// control reference. A second interchange is refused: a key from the first alone would drop the
// others when a retry bundles them differently. In lenient mode nothing else is refused.
func (s *service) checkTrailer(data, ref []byte, with *settings) Code {
	lenient := with.Lenient
	blanks := " \t\r\n"
	if lenient {
		blanks = trailingBlanks // as after a UNZ, which is a segment like any other
	}
	for {
		data = s.Skip(s.skipUserSegments(data), blanks)
		tag, _ := s.Tag(data)
		if opensInterchange(tag) {
			return EDIFACTMultipleInterchanges
		}
		end, ok := s.SegmentEnd(data)
		switch {
		case !ok && lenient:
			return ""
		case !ok && with.v2() && s.isOpenUNZ(data, ref):
			return ""
		case !ok:
			return EDIFACTNoUNZ
		case string(tag[:]) == "UNZ" && !lenient:
			return s.checkUNZ(data[:end+1], data[end+1:], ref)
		}
		data = data[end+1:]
	}
}

// skipUserSegments is a shortcut past the document's own segments. It stops at the first one that
// may be a service segment, such as UNH or UNZ, or that is incomplete.
func (s *service) skipUserSegments(data []byte) []byte {
	for {
		before, _, _ := bytes.Cut(data, []byte{'U'}) // every service segment's tag starts with it
		last := bytes.LastIndexByte(before, s.Terminator)
		for last >= 0 && s.Released(data[:last]) {
			last = bytes.LastIndexByte(data[:last], s.Terminator)
		}
		data = data[last+1:]
		if len(data) == 0 || data[0] <= ' ' || data[0] == 'U' {
			return data
		}

		// The U was inside a value.
		end, ok := s.SegmentEnd(data)
		if !ok {
			return data
		}
		data = data[end+1:]
	}
}

// isOpenUNZ reports whether tail is a matching UNZ that lacks only its terminator.
func (s *service) isOpenUNZ(tail, ref []byte) bool {
	tail = bytes.TrimRight(tail, trailingBlanks)
	return len(tail) <= maxValue && s.refersTo(append(bytes.Clone(tail), s.Terminator), ref)
}

func opensInterchange(tag [3]byte) bool {
	switch string(tag[:]) {
	case "UNA", "UNB", "UIB":
		return true
	}
	return false
}

func (s *service) checkUNZ(segment, after, ref []byte) Code {
	if !s.refersTo(segment, ref) {
		return EDIFACTUNZMismatch
	}
	for len(after) > 0 && (after[0] == s.Terminator || strings.IndexByte(trailingBlanks, after[0]) >= 0) {
		after = after[1:]
	}
	if len(after) == 0 {
		return ""
	}
	if tag, _ := s.Tag(after); opensInterchange(tag) {
		return EDIFACTMultipleInterchanges
	}
	return EDIFACTNoUNZ
}

// refersTo reports whether segment is a UNZ whose element 2 is ref, the encoded control reference.
func (s *service) refersTo(segment, ref []byte) bool {
	var encoded [64]byte
	got := encoded[:0]
	for at, value := range s.Values(segment) {
		if at.Element == 0 {
			isUNZ := string(value) == "UNZ" && at.End == edi.EndElement
			if !isUNZ {
				break
			}
		}
		if at.Element == 2 {
			got = append(appendPart(got, trimmed(value)), ':')
		}
		refEnded := at.Element == 2 && at.End == edi.EndElement
		if refEnded || at.End == edi.EndSegment {
			return bytes.Equal(endField(got, 0), ref)
		}
	}
	return false
}
