package msgkey

import (
	"bytes"
	"strings"
	"unicode/utf8"
)

const (
	idocControl       = "EDI_DC40"
	idocControlLength = 524
	idocDataLength    = 1063
)

// idocFields are the identifying fields of the control record, with their columns in a
// flat file.
var idocFields = []struct {
	name     string
	from, to int
}{
	{"SNDPOR", 148, 158},
	{"SNDPRN", 162, 172},
	{"MANDT", 10, 13},
	{"RCVPRN", 277, 287},
	{"MESTYP", 99, 129},
	{"DOCNUM", 13, 29},
	{"TEST", 38, 39},
	{"CREDAT", 378, 386},
}

// fromIDoc extracts idoc:{SNDPOR}:{SNDPRN}:{MANDT}/{RCVPRN}/{MESTYP}/{DOCNUM} from a flat
// or XML IDoc. SAP numbers IDocs per system and client.
func fromIDoc(m *Message, p payload, with *settings) (Found, Code, bool) {
	if p.format == FormatXML {
		return idocXML.extract(m, p, with)
	}
	control, code := idocControlRecord(p.data)
	if code != "" {
		return Found{}, code, true
	}
	if with.v3() && len(trimBlanks(p.data[len(control):])) == 0 { // no data record
		return Found{}, IDocTruncated, true
	}
	values := make([]string, len(idocFields))
	for i, f := range idocFields {
		values[i] = column(control, f.from, f.to)
	}
	f, code := idocKey(values, with)
	return f, code, true
}

// UnnumberedIDoc returns the fields of a sound IDoc whose DOCNUM is blank or zero, in the form of a
// full key. They do not identify it. For any other value it returns "".
func UnnumberedIDoc(value []byte) string {
	with := &settings{Version: Version7, unnumbered: true}
	found, _, _ := byScheme[IDoc].extract(&Message{Value: value}, with.prepare(value), with)
	return found.full
}

// idocControlRecord checks what it can: a flat IDoc has no trailer.
func idocControlRecord(data []byte) ([]byte, Code) {
	data = bytes.TrimRight(data, "\r\n\x00\x1A")
	if bytes.Contains(data[1:], head(data, len("EDI_DC40  "))) {
		return nil, IDocMultipleDocuments
	}
	if end := bytes.IndexAny(head(data, idocControlLength+idocDataLength), "\r\n"); end >= 0 {
		return data[:end], ""
	}
	whole := func(n int) bool { return n > idocControlLength && (n-idocControlLength)%idocDataLength == 0 }
	if !whole(len(data)) && !whole(utf8.RuneCount(data)) {
		return nil, IDocTruncated
	}
	return data[:idocControlLength], ""
}

// normalizeIDoc clears the placeholders among the values of idocFields, and gives the date
// its spelling in flat files.
func normalizeIDoc(v []string) {
	const port, partner, number, test, date = 0, 1, 5, 6, 7
	if isPlaceholder(SellerID, []byte(v[port])) && isPlaceholder(SellerID, []byte(v[partner])) {
		v[port], v[partner] = "", ""
	}
	if isPlaceholderNumber(v[number]) {
		v[number] = ""
	}
	if v[test] == "/" { // SAP's mark for a field without data
		v[test] = ""
	}
	v[date] = strings.ReplaceAll(v[date], "-", "")
}

// idocKey takes the values of idocFields.
func idocKey(v []string, with *settings) (Found, Code) {
	if with.v3() {
		normalizeIDoc(v)
	}
	sender, recipient, kind, number, test, date := v[:3], v[3], v[4], strings.TrimLeft(v[5], "0"), v[6], v[7]
	if with.unnumbered && number != "" {
		return Found{}, KeyNotFound
	}

	switch {
	case number == "" && !with.unnumbered:
		return Found{}, IDocMissingNumber
	case sender[0] == "" && sender[1] == "":
		return Found{}, IDocMissingSender
	case test != "":
		test = "/T"
	}
	key := appendKey(make([]byte, 0, MaxKey), IDoc, sender, Field{recipient}, Field{kind}, Field{number})
	return newInterchange(key, test, appendPart(nil, date)), ""
}
