package msgkey

import (
	"bytes"
	"cmp"
	"slices"
	"strings"
)

// edifactDocuments reads BGM and DTM of each message of a checked interchange.
func edifactDocuments(data []byte, with *settings) (all documents, numbered bool) {
	numbered = eachMessage(data, func(s *service, _ []byte, d businessDocument, body []byte) bool {
		s.readHeading(body, &d)
		added := all.add(&d)
		isIgnoredReceipt := with.alias && d.kind == "CONTRL"
		return added || isIgnoredReceipt
	})
	return all, numbered
}

// eachMessage calls read with each message's type and group and with what follows its UNH, and
// reports whether all calls returned true.
func eachMessage(data []byte, read func(s *service, unb []byte, d businessDocument, body []byte) bool) bool {
	s, data, _ := readUNA(data)
	unb := data
	data, _ = s.openUNB(data)
	var current group
	for {
		data = s.SkipBlanks(s.skipUserSegments(data))
		end, ok := s.SegmentEnd(data)
		if !ok {
			return true
		}
		tag, _ := s.Tag(data)
		if string(tag[:]) == "UNG" {
			current = s.parties(data[:end+1]).within(s.parties(unb))
		}
		if string(tag[:]) != "UNH" {
			data = data[end+1:]
			continue
		}
		d := businessDocument{group: current}
		d.kind = s.valueAt(data[:end+1], 2, 0)
		if data = data[end+1:]; !read(&s, unb, d, data) {
			return false
		}
	}
}

// parties reads UNB or UNG, which have them at the same positions.
func (s *service) parties(segment []byte) group {
	return group{s.valueAt(segment, unbSender, 0), s.valueAt(segment, unbRecipient, 0)}
}

// readHeading reads the segments after UNH, up to the first group that has dates of its
// own, and returns the rest.
func (s *service) readHeading(data []byte, d *businessDocument) []byte {
	var issued, own string // dates
	begun := false
	for tag, segment := range s.Segments(&data) {
		if endsHeading(tag) {
			break
		}
		switch {
		case string(tag[:]) == "BGM" && !begun:
			begun = true
			s.readBGM(segment, d)
		case string(tag[:]) == "DTM" && issued == "":
			switch qualifier := s.valueAt(segment, 1, 0); {
			case qualifier == "137":
				issued = s.dtmDay(segment)
			case qualifier == "3" && d.kind == "INVOIC", qualifier == "4" && d.kind == "ORDERS":
				own = s.dtmDay(segment)
			}
		}
	}
	d.date = cmp.Or(issued, own)
	d.year = yearOf(d.date, false)
	return data
}

func endsHeading(tag [3]byte) bool {
	switch string(tag[:]) {
	case "RFF", "NAD", "DOC", "LIN", "UNS", "UNT", "UNH", "UNG":
		return true
	}
	return false
}

func (s *service) readBGM(segment []byte, d *businessDocument) {
	if d.subtype = s.valueAt(segment, 1, 0); d.subtype == "" {
		d.subtype = s.valueAt(segment, 1, 3) // the name, in place of a code
	}
	d.number, d.version, d.revision = s.valueAt(segment, 2, 0), s.valueAt(segment, 2, 1), s.valueAt(segment, 2, 2)
	if d.function = s.valueAt(segment, bgmFunction, 0); isEDIFACTOriginal(d.function) {
		d.function, d.isCopy = "9", slices.Contains(edifactCopies, d.function)
	}
}

const bgmFunction = 3 // 1225

// isEDIFACTOriginal also accepts a duplicate, copy or retransmission, which repeat the original.
func isEDIFACTOriginal(function string) bool {
	return function == "9" || function == "" || function == "7" || function == "31" || function == "35"
}

// isX12Original also accepts a duplicate.
func isX12Original(purpose string) bool { return purpose == "00" || purpose == "" || purpose == "07" }

// x12DebitInvoice is what an empty BIG07 means.
const x12DebitInvoice = "DI"

// dtmDay reads the day by the format code (UNTDID 2379), or without one by the length.
func (s *service) dtmDay(segment []byte) string {
	date := s.valueAt(segment, 1, 1)
	switch s.valueAt(segment, 1, 2) {
	case "102", "203", "204", "205", "303", "304":
		return dayOf(date, false)
	case "101", "201", "202", "301", "302":
		return dayOf(date, true)
	case "":
		return dayOf(date, len(date) == len("YYMMDD") || len(date) == len("YYMMDDHHMM"))
	}
	return ""
}

// valueAt returns one component of a segment, whose tag is element 0.
func (s *service) valueAt(segment []byte, element, position int) string {
	for at, value := range s.Values(head(segment, maxDocumentHeader)) {
		if at.Element == element && at.Position == position {
			return string(trimmed(value))
		} else if at.Element > element {
			break
		}
	}
	return ""
}

// Elements of GS.
const (
	gsSender   = 2
	gsReceiver = 3
)

// x12Heading gives the positions in the segment that follows ST. Zero is none.
type x12Heading struct{ subtype, number, version, revision, date, function int }

var x12Headings = map[string]x12Heading{
	"BCH": {function: 1, subtype: 2, number: 3, version: 4, revision: 5, date: 6},
	"BEG": {function: 1, subtype: 2, number: 3, version: 4, date: 5},
	"BIG": {date: 1, number: 2, subtype: 7, function: 8},
	"BSN": {function: 1, number: 2, date: 3},
}

// x12Documents reads the segment after ST of each transaction set of a checked interchange.
func x12Documents(data []byte, with *settings) (all documents, numbered bool) {
	var table *translation // made for the first set that needs it
	numbered = eachSet(data, with, func(h *isa, in group, st, body []byte) ([]byte, bool) {
		heading, rest := h.cut(bytes.TrimLeft(body, outerBlanks))
		d := h.document(st, heading)
		isReceipt := d.kind == "997" || d.kind == "999"
		if with.alias && isReceipt {
			return rest, true
		}
		if with.alias && d.number == "" && slices.Contains(x12Unique, d.kind) {
			if table == nil {
				table = separatorsOf(data)
			}
			d = businessDocument{kind: d.kind, function: "00"}
			rest = h.readUnique(body, table, &d)
		}
		d.group = in
		return rest, all.add(&d)
	})
	return all, numbered
}

// eachSet calls read with each ST and what follows it, and reports whether all calls returned
// true. It goes on with the rest that read returns.
func eachSet(data []byte, with *settings, read func(h *isa, in group, st, body []byte) (rest []byte, ok bool)) bool {
	h, data, _ := openISA(data, with.Lenient)
	var current group
	ok := true
	for ok && len(data) > 0 {
		var segment []byte
		switch segment, data = h.cut(bytes.TrimLeft(h.skipUserSegments(data), outerBlanks)); {
		case h.is(segment, "GS"):
			gs := head(segment, maxDocumentHeader)
			current = group{h.field(gs, gsSender), h.field(gs, gsReceiver)}.within(group{string(h.sender), string(h.receiver)})
		case h.is(segment, "ST"):
			data, ok = read(&h, current, segment, data)
		}
	}
	return ok
}

func (h *isa) document(st, heading []byte) businessDocument {
	if len(st) > maxDocumentHeader || len(heading) > maxDocumentHeader {
		return businessDocument{}
	}
	at := x12Headings[h.field(heading, 0)]
	value := func(position int) string {
		if position == 0 {
			return ""
		}
		return h.field(heading, position)
	}
	date := value(at.date)
	d := businessDocument{
		kind: h.field(st, 1), subtype: value(at.subtype), number: value(at.number), version: value(at.version),
		year: yearOf(date, len(date) == len("YYMMDD")), function: value(at.function), revision: value(at.revision),
	}
	if isX12Original(d.function) {
		d.function = "00"
	}
	if d.subtype == x12DebitInvoice && h.is(heading, "BIG") {
		d.subtype = ""
	}
	return d
}

// field returns one element of a segment, whose ID is element 0.
func (h *isa) field(segment []byte, position int) string {
	for value := range bytes.SplitSeq(segment, []byte{h.element}) {
		if position == 0 {
			return strings.Trim(string(value), outerBlanks)
		}
		position--
	}
	return ""
}
