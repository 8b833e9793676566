package msgkey

import (
	"crypto/sha256"
	"encoding/hex"
	"io"
	"slices"
	"strconv"
	"strings"

	"dedupledger/internal/core/docalias"
)

const (
	maxDocumentHeader = 1024 // bytes of a segment that identifies a document
	documentSet       = docalias.BatchType
)

// businessDocument is what identifies one EDIFACT message or X12 transaction set,
// whatever its envelope.
type businessDocument struct {
	kind, subtype             string // as INVOIC and 380
	number, version, revision string
	year, function, issuer    string
	date                      string // as Identity.Date
	isCopy                    bool   // its function marks it as one
	group
}

// group holds the parties of a functional group. One that is also the interchange's is empty.
type group struct{ from, to string }

// within leaves out the parties of the interchange.
func (g group) within(interchange group) group {
	if g.from == interchange.from {
		g.from = ""
	}
	if g.to == interchange.to {
		g.to = ""
	}
	return g
}

// documents collects the encoded fields of an interchange's documents.
type documents []string

// add reports whether the document has a usable number.
func (all *documents) add(d *businessDocument) bool {
	if isPlaceholderNumber(d.number) || strings.Trim(d.number, "0") == "" {
		return false
	}
	a := docalias.Alias{
		Type: encodeField(d.kind, d.subtype), Number: encodeField(d.number, d.version, d.revision),
		Year: encodeField(d.year), Function: encodeField(d.function), Issuer: encodeField(d.issuer),
	}
	if d.from != "" {
		a.Rest += "/from:" + encodeField(d.from)
	}
	if d.to != "" {
		a.Rest += "/to:" + encodeField(d.to)
	}
	*all = append(*all, a.Document())
	return true
}

// fromDocument extracts document:{sender}/{recipient}/{type}/{number}/{year}/{function}, the
// group's own parties and the test indicator. If one message has no number there is no key,
// because two interchanges could differ in that message alone. An alias makes an exception
// for acknowledgements, which translators add to whatever they send next, and from version 4
// for all that reports a state.
func fromDocument(_ *Message, p payload, with *settings) (Found, Code, bool) {
	read, readTyped, typed := edifactDocuments, (*contents).readEDIFACT, with.alias && with.v4()
	var interchange Found
	var code Code
	envelope := settings{Version: with.Version, Lenient: with.Lenient}
	switch {
	case p.format == Empty:
		return Found{}, EmptyPayload, true
	case p.format == FormatEDIFACT && !p.utf16:
		interchange, code = edifact(p.data, &envelope)
	case p.format == FormatX12 && !p.utf16:
		interchange, code = x12(p.data, &envelope)
		read, readTyped = x12Documents, (*contents).readX12
	case p.format == FormatXML && !p.utf16 && typed:
		return fromXMLDocument(p, with)
	default:
		return Found{}, KeyNotFound, false
	}
	if code != "" {
		return Found{}, code, true
	}
	fields, test := interchange.full[:len(interchange.full)-interchange.suffix], interchange.full[len(interchange.full)-interchange.suffix:]
	parties := Document + fields[strings.IndexByte(fields, ':'):strings.LastIndexByte(fields, '/')+1]
	if typed {
		c := &contents{parties: parties, test: test, data: p.data}
		return c.found(readTyped(c, with))
	}
	all, numbered := read(p.data, with)
	if !numbered || len(all) == 0 {
		return Found{}, DocumentMissingNumber, true
	}
	f := newFound(parties + all.fields(MaxKey-len(parties)-len(test)) + test)
	f.suffix = len(test)
	return f, "", true
}

// fields returns the fields of the only document, or set:{count}/{numbers}/{hash} for
// several in any order. The numbers are there for searches, as many as fit into room.
func (all documents) fields(room int) string {
	slices.Sort(all)
	if all = slices.Compact(all); len(all) == 1 {
		return all[0]
	}
	text := documentSet + strconv.Itoa(len(all))
	room -= len("/") + contentHex
	hash, separator := sha256.New(), "/"
	for _, d := range all {
		_, _ = io.WriteString(hash, d+"\n") // a hash returns no error
		_, number, _ := strings.Cut(d, "/")
		number = number[:strings.IndexAny(number, ":/")]
		if len(text)+len(separator)+len(number) <= room {
			text, separator = text+separator+number, ":"
		}
	}
	if separator == "/" {
		text += "/"
	}
	return text + "/" + hex.EncodeToString(hash.Sum(nil)[:contentHex/2])
}

// yearOf returns the year of a date that starts with CCYYMMDD, or with YYMMDD if short.
func yearOf(date string, short bool) string {
	date = dayOf(date, short)
	return date[:min(len(date), len("CCYY"))]
}

// dayOf is yearOf, but returns CCYYMMDD. Only the year is checked.
func dayOf(date string, short bool) string {
	if short {
		date = "20" + date
	}
	if len(date) < len("CCYYMMDD") || !datePattern(date[:4], "dddd") {
		return ""
	}
	return date[:len("CCYYMMDD")]
}
