package split

import (
	"bytes"
	"slices"
	"unicode/utf8"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/xmlspan"
)

// The layout of a flat IDoc, in characters.
const (
	idocControl       = "EDI_DC40"
	idocControlLength = 524
	idocDataLength    = 1063
	idocNumberAt      = 13 // DOCNUM in the control record
	idocDataNumberAt  = 33 // DOCNUM in a data record
	idocNumberLength  = 16
)

// ReadAny is like Read, and also cuts a packet of several IDocs, flat or XML.
func ReadAny(value []byte, lenient bool) *Batch {
	b := Read(value, lenient)
	if len(b.parts) > 0 || bytes.Count(b.text, []byte(idocControl)) < 2 {
		return b
	}

	if text := bytes.TrimLeft(b.text, padding); startsIDoc(text) {
		b.scanFlatIDocs(len(b.text) - len(text))
	} else if root, isXML := xmlspan.Root(b.text); isXML {
		b.scanXMLIDocs(root)
	}
	return b
}

func startsIDoc(text []byte) bool {
	return bytes.HasPrefix(text, []byte(idocControl+"  ")) || bytes.HasPrefix(text, []byte(idocControl+"_U"))
}

func (b *Batch) addDocument(around *envelope, start, end int) {
	b.parts = append(b.parts, part{interchange: around, group: &envelope{}, start: start, end: end})
	b.documents = b.parts
	b.Messages++
}

// refuseWhole replaces all parts by one that has the whole file.
func (b *Batch) refuseWhole(code string, fault error) {
	if b.tooMany() {
		return
	}
	b.parts = []part{{interchange: &envelope{}, group: &envelope{}, end: len(b.text), refusal: code}}
	b.Fault = fault
}

// scanFlatIDocs cuts before each control record. Records are lines, or have fixed lengths.
func (b *Batch) scanFlatIDocs(first int) {
	hasLines := bytes.ContainsAny(bytes.TrimRight(b.text[first:], padding), "\r\n")
	around := &envelope{header: b.text[:first]} // a byte order mark
	for start := first; start < len(b.text) && !b.tooMany(); {
		end := start + flatIDocLength(b.text[start:])
		b.addDocument(around, start, end)
		start = end
	}

	numbers := map[string]bool{}
	for _, p := range b.parts {
		numbers[idocNumber(b.text[p.start:p.end], idocNumberAt)] = true
	}
	delete(numbers, "")

	for _, p := range b.parts {
		switch idoc := b.text[p.start:p.end]; {
		case hasLines && !hasWholeLines(idoc, p.end == len(b.text)), !hasLines && !hasWholeRecords(idoc):
			b.refuseWhole(string(msgkey.IDocTruncated), faultAt("IDoc", p.start, "is cut off or has no data records"))
			return
		case hasForeignRecord(idoc, numbers):
			b.refuseWhole(CodeMalformed, faultAt("IDoc", p.start, "has a data record of another IDoc"))
			return
		}
	}
}

// flatIDocLength returns the distance to the next control record, or to the end.
func flatIDocLength(text []byte) int {
	for at := 1; ; at++ {
		i := bytes.Index(text[at:], []byte(idocControl))
		if i < 0 {
			return len(text)
		}
		if at += i; startsIDoc(text[at:]) {
			return at
		}
	}
}

func hasWholeLines(idoc []byte, isLast bool) bool {
	text := bytes.TrimRight(idoc, padding)
	return bytes.ContainsAny(text, "\r\n") && (isLast || bytes.ContainsAny(idoc[len(text):], "\r\n"))
}

func hasWholeRecords(idoc []byte) bool {
	idoc = bytes.TrimRight(idoc, "\r\n\x00\x1A")
	fits := func(n int) bool { return n > idocControlLength && (n-idocControlLength)%idocDataLength == 0 }
	return fits(len(idoc)) || fits(utf8.RuneCount(idoc))
}

// hasForeignRecord reports whether a line of an IDoc names another of the packet's numbers.
func hasForeignRecord(idoc []byte, numbers map[string]bool) bool {
	own := idocNumber(idoc, idocNumberAt)
	_, data, _ := bytes.Cut(idoc, []byte("\n"))
	for record := range bytes.Lines(data) {
		if number := idocNumber(record, idocDataNumberAt); number != own && numbers[number] {
			return true
		}
	}
	return false
}

func idocNumber(record []byte, at int) string {
	if len(record) < at+idocNumberLength {
		return ""
	}
	return string(bytes.TrimLeft(record[at:at+idocNumberLength], "0 "))
}

// scanXMLIDocs gives each IDOC element all that stands before the first and after the last.
func (b *Batch) scanXMLIDocs(root xmlspan.Element) {
	children, end, complete := xmlspan.Children(b.text, root, MaxParts)
	idocs := slices.DeleteFunc(slices.Clone(children), func(e xmlspan.Element) bool { return !e.Is("IDOC") })
	if len(idocs) < 2 {
		return
	}

	last := idocs[len(idocs)-1]
	around := &envelope{header: b.text[:idocs[0].Start], trailer: b.text[last.End:]}
	for _, idoc := range idocs {
		b.addDocument(around, idoc.Start, idoc.End)
	}

	switch {
	case !complete || !xmlspan.EndsAt(b.text, end):
		b.refuseWhole(string(msgkey.XMLNotWellFormed), faultAt("IDoc", last.Start, "is followed by cut-off or malformed XML"))
	case len(idocs) < len(children):
		b.refuseWhole(CodeMalformed, faultAt("IDoc", idocs[0].Start, "stands beside an element that is no IDoc"))
	}
}
