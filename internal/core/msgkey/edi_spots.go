package msgkey

import (
	"bytes"

	"dedupledger/internal/core/edi"
)

// This file finds where the fields of an EDIFACT or X12 key start, for Chain.Attempts; see spot.
// Its byte slices are positions in the data: only their start counts, not their contents.

// edifactSpots locates the key's fields in UNB and, where the key has them, in each UNG and UNH.
// The interchange must have given a key.
func edifactSpots(data []byte, with *settings) spots {
	s, data, _ := readUNA(data)
	data, _ = s.openUNB(data)
	var elements [unbTest + 1][]byte
	body := s.begins(data, elements[:])
	found := inValue(elements[unbSender], elements[unbRecipient], elements[unbRef])
	found.test.in, found.date.in = elements[unbTest], elements[unbDate]
	for range s.Segments(&body) {
		if tag, rest := s.Tag(body); string(tag[:]) == "UNH" && with.EDIFACTMessages || string(tag[:]) == "UNG" && with.edifactGroups() {
			_, rest, _, _ = s.Next(rest, nil) // the separator after the tag
			var message [3][]byte
			s.begins(rest, message[:])
			// The key's field joins the segment's elements, such as UNH's reference and type.
			// It starts at element 2 if element 1 is blank.
			if len(message[1]) == 0 {
				message[1] = message[2]
			}
			found.fields = append(found.fields, spot{in: message[1]})
		}
	}
	return found
}

// begins sets elements[n] to the position of the first non-empty component of element n, counted
// from 1. It returns the data after the segment.
func (s *service) begins(data []byte, elements [][]byte) []byte {
	var scratch [64]byte
	for element := 1; ; {
		value, rest, end, ok := s.Next(data, scratch[:0])
		if !ok {
			return nil
		}
		if element < len(elements) && len(elements[element]) == 0 && len(bytes.Trim(value, " ")) > 0 {
			elements[element] = s.begin(data)
		}
		switch data = rest; end {
		case edi.EndComponent:
		case edi.EndElement:
			element++
		case edi.EndSegment:
			return data
		}
	}
}

// begin returns the position of a component's value: after blanks, dropped bytes and one release character.
func (s *service) begin(data []byte) []byte {
	released := false
	for i, c := range data {
		switch {
		case s.Dropped(c), c == ' ':
		case s.Releases && c == s.Release && !released:
			released = true
		default:
			return data[i:]
		}
	}
	return nil
}

// x12Spots locates the key's fields in ISA and, where the key has them, in each GS and ST.
// The interchange must have given a key.
func x12Spots(data []byte, with *settings) spots {
	plain := unwrap(data)
	h, body, _ := readISA(plain)
	if with.Lenient {
		if loose, behind, _, ok := splitISA(data); ok {
			plain, h, body = data, loose, behind
		} else if loose, behind, _, ok = splitISA(plain); ok {
			h, body = loose, behind
		}
	}
	// The test indicator is ISA15, the last character of usage.
	usage := plain[:max(0, within(plain, h.terminator)-2)] // up to the separator before ISA16
	usage = bytes.TrimRight(usage, " ")
	found := inValue(orElse(h.senderQualifier, h.sender), orElse(h.receiverQualifier, h.receiver), h.control)
	found.test.in, found.date.in = usage[max(0, len(usage)-1):], h.date
	if with.X12Level != X12Interchange {
		for segment := range h.levels(body, with.X12Level) {
			found.fields = append(found.fields, spot{in: bytes.TrimLeft(segment[len("GS*"):], " ")})
		}
	}
	if within(data, h.terminator) != Nowhere { // the positions are in data itself
		return found
	}

	// They are in plain, a copy without line breaks. Move each to the same character in data.
	found.test.in, found.date.in = wrapped(data, within(plain, found.test.in)), wrapped(data, within(plain, found.date.in))
	for i, s := range found.fields {
		found.fields[i].in = wrapped(data, within(plain, s.in))
	}
	return found
}

// orElse returns where a party starts: at its qualifier, or without one at its ID.
func orElse(qualifier, id []byte) []byte {
	if len(qualifier) > 0 {
		return qualifier
	}
	return id
}

// wrapped returns the position in data of the byte that has offset n once line breaks are removed.
func wrapped(data []byte, n int) []byte {
	for i, c := range data {
		if c == '\r' || c == '\n' {
			continue
		}
		if n == 0 {
			return data[i:]
		}
		n--
	}
	return nil
}
