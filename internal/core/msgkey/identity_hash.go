package msgkey

import (
	"bytes"
	"crypto/sha256"
	"slices"
	"strings"
)

// These start the stored name of the body hash under preset: hub, where that differs from body/1.
const (
	HashIdentity = HashBody + "/3"
	HashDocument = HashBody + "/4" // of numbered documents, from key version 5
)

// The forms of the DTM that says when a document was made start like this.
const edifactCreatedAt, x12CreatedAt = "DTM\x1D137\x1F", "DTM\x1D097\x1D"

// Identified is Canonical under preset: hub, and also returns the hash's stored name. The mode body then
// leaves out the whitespace between XML elements, and the time of day at which a numbered document was
// created. The hash of a message with id.Body includes its envelope and a date, if one is given: the same
// body in another envelope may be a second payment, so it must not be SEEN.
func (m Mode) Identified(msg *Message, id *Identity, date string) (stored string, sum [sha256.Size]byte, ok bool) {
	m.compact = m.name == HashBody
	m.timeless = m.compact && id.timeless
	m.bare = id.Type != ""
	if !m.compact {
		sum, ok = m.Canonical(msg)
		return m.String(), sum, ok
	}

	// Choose what is hashed: the document without its time of creation, or without its wrapper.
	inner := msg.Enclosed
	identified := id.Key != "" || id.Report != "" || id.Body != ""
	switch {
	case id.unstamped != nil:
		msg = &Message{Value: id.unstamped}
		if m.masks && inner != nil {
			msg.Supplements = inner.Supplements
		}
	case identified && inner != nil:
		isXMLInSBDH := inner.sbdh != nil && bodyPayload(inner.Value).format == FormatXML
		if !isXMLInSBDH {
			msg = inner
		}
	}
	if id.Form != nil {
		msg = &Message{Value: id.Form, Container: msg.raw(), Supplements: msg.Supplements}
	}

	sum, ok = m.Canonical(msg)
	asWithoutPreset := id.Key == "" && id.Body == "" && !msg.hasXML
	if !ok || asWithoutPreset {
		return m.String(), sum, ok
	}
	if m.masks && id.Key != "" {
		return HashDocument + m.stored[len(HashDocument):], extend(sum, "created", id.created), true
	}
	if id.Body != "" {
		sum = extend(sum, "envelope", []byte(id.message+" "+date))
	}
	return HashIdentity + m.stored[len(HashIdentity):], sum, true
}

// withoutTime removes the time of day at which the document was created from the form of an
// interchange, in place. That time is in the segments before the first party, reference or line.
// With masks it masks the time instead.
func withoutTime(form []byte, masks bool) []byte {
	for start := 0; start < len(form); {
		segment, rest, _ := bytes.Cut(form[start:], []byte{formTerminator})
		tag, _, _ := bytes.Cut(head(segment, len("DTM+")), []byte{formElement})
		kept := segment
		switch string(tag) {
		case "RFF", "NAD", "DOC", "LIN", "UNS", "UNT", "N1", "HL", "IT1", "PO1", "POC", "ENT", "LX", "SE":
			return form
		}
		switch {
		case masks:
			maskSegment(segment)
		case string(tag) == "BSN":
			kept = bytes.TrimRight(withoutElement(segment, 4), "\x1D") // BSN04 is the time of a ship notice
		case string(tag) == "DTM":
			kept = dayOfCreation(segment)
		}
		if len(kept) < len(segment) {
			form = append(closeSegment(form, start, kept), rest...)
		}
		start += len(kept) + 1
	}
	return form
}

// dayOfCreation cuts a DTM after the day if it says when the document was made.
func dayOfCreation(dtm []byte) []byte {
	if hasPrefix(dtm, x12CreatedAt) && fits(dtm, 4) {
		_, end := elementBounds(dtm, formElement, 2)
		return dtm[:end]
	}
	if !hasPrefix(dtm, edifactCreatedAt) {
		return dtm
	}
	stamp, format, _ := bytes.Cut(dtm[len(edifactCreatedAt):], []byte{formComponent})
	day := dayLength(len(stamp), string(format))
	hasTime := day < len(stamp)
	isDate := string(format) == "101" || string(format) == "102" // it loses its format code too, to equal a cut one
	if hasTime || isDate {
		return dtm[:len(edifactCreatedAt)+day]
	}
	return dtm
}

// dayLength says how much of a value in a format of UNTDID 2379 is the day. Of an unknown format it is all.
func dayLength(length int, format string) int {
	switch format {
	case "203", "204", "205", "303", "304":
		return min(length, len("CCYYMMDD"))
	case "201", "202", "301", "302":
		return min(length, len("YYMMDD"))
	}
	return length
}

// isCreationTime recognizes that element of UBL and of KSeF, at a depth in the document.
func isCreationTime(depth int, local []byte) bool {
	return (depth == 2 && string(local) == "IssueTime") || (depth == 3 && string(local) == "DataWytworzeniaFa")
}

// withoutCXMLTime returns the value of an attribute, but only the day of a request's own date.
func withoutCXMLTime(element []byte, a *attribute, masks bool) []byte {
	name := string(a.name)
	isRequestDate := name == "orderDate" || name == "noticeDate" || name == "invoiceDate"
	if isRequestDate && strings.HasSuffix(string(element), "Header") {
		day, clock, timed := bytes.Cut(a.value, []byte("T"))
		if masks && timed {
			return slices.Concat(day, []byte("T"), maskedXMLTime(clock))
		}
		return day
	}
	return a.value
}
