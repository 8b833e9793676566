package doctype

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"iter"
	"slices"
	"strings"
	"unicode/utf8"

	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/msgkey"
)

// IDocInvoice names the type of INVOIC IDocs. It is read in Go, because a flat file has no paths.
const IDocInvoice = "idoc-invoic"

var idocInvoice = &Type{Name: IDocInvoice, Class: Money, Builtin: true, Hash: bodyHash()}

// The layout of a flat IDoc, in characters.
const (
	controlLength = 524
	recordLength  = 1063
	dataColumn    = 63
)

// idocField is a field with its columns in the segment's data.
type idocField struct {
	name     string
	from, to int
}

// idocSegments has the fields that identify an invoice. The first of each segment is its qualifier.
var idocSegments = map[string][]idocField{
	"EDK01": {{}, {"BSART", 79, 83}, {"BELNR", 83, 118}, {"EIGENUINR", 59, 79}},
	"EDK02": {{"QUALF", 0, 3}, {"BELNR", 3, 38}, {"DATUM", 44, 52}},
	"EDK03": {{"IDDAT", 0, 3}, {"DATUM", 3, 11}},
	"EDKA1": {{"PARVW", 0, 3}, {"PARTN", 3, 20}, {"LIFNR", 20, 37}},
}

const messageTypeField = 2

// controlFields splits an IDoc's full key into sender, recipient, message type, DOCNUM and test flag.
func controlFields(key string) []string {
	return strings.Split(strings.TrimPrefix(key, msgkey.IDoc+":"), "/")
}

// unnumberedIDoc is msgkey.UnnumberedIDoc, and costs other files less.
func unnumberedIDoc(value []byte) string {
	if !bytes.Contains(textStart(value, markerReach), []byte("_DC40")) {
		return ""
	}
	return msgkey.UnnumberedIDoc(value)
}

// UnnumberedIDocSum hashes an IDoc without DOCNUM, and leaves out the times of its control record.
// It is zero for any other value.
func UnnumberedIDocSum(value []byte) (sum [sha256.Size]byte) {
	if unnumberedIDoc(value) != "" {
		_, sum, _ = idocInvoice.Hash.Identified(&msgkey.Message{Value: value}, &msgkey.Identity{}, "")
	}
	return sum
}

// ReadIDoc returns the invoice in a flat or XML IDoc whose full key is given, or nil.
func ReadIDoc(value []byte, key string) *Document {
	control := controlFields(key)
	if len(control) < 4 || control[messageTypeField] != "INVOIC" {
		return nil
	}

	r := idocReader{found: map[string]string{}}
	if !msgkey.Walk(value, &r) {
		r.readFlat(withoutBOM(value))
	}

	number := strings.TrimLeft(cmp.Or(r.found["EDK01//BELNR"], r.found["EDK02/009/BELNR"]), "0")
	if !isNumber(number) {
		return nil
	}

	// One converter may send the invoices of many vendors.
	seller := cmp.Or(r.found["EDKA1/RS/PARTN"], r.found["EDKA1/RS/LIFNR"], r.found["EDKA1/LF/PARTN"], r.found["EDKA1/LF/LIFNR"])
	d := &Document{Type: idocInvoice, value: value, alias: docalias.Alias{
		Sender:    control[0],
		Recipient: cmp.Or(control[1], docalias.NoRecipient),
		Type:      docalias.Field(IDocInvoice, cmp.Or(r.found["EDK01//BSART"], "INVO")),
		Number:    docalias.Field(number),
		Year:      cmp.Or(yearOf(r.found["EDK02/009/DATUM"]), yearOf(r.found["EDK03/026/DATUM"]), yearOf(r.found["EDK03/012/DATUM"])),
		Issuer:    docalias.Field(strings.TrimLeft(seller, "0")),
	}}
	d.date = cmp.Or(r.found["EDK02/009/DATUM"], r.found["EDK03/026/DATUM"], r.found["EDK03/012/DATUM"])
	if len(control) > 4 {
		d.alias.Rest = "/" + control[4]
	} else { // it is no test
		vat := r.found["EDK01//EIGENUINR"]
		series := cmp.Or(r.found["EDK01//BSART"], "INVO")
		d.invoice = idocInvoice.invoiceOf([]string{vat}, []string{series}, []string{number}, d.date)
	}
	return d
}

// idocReader collects the first value of each segment/qualifier/field.
type idocReader struct {
	found map[string]string

	depth   int
	segment string
	field   int       // the index of the open one
	fields  [4][]byte // of the open segment
}

// The depths in /INVOIC02/IDOC/E1EDK01/BELNR.
const (
	segmentDepth = 3
	fieldDepth   = 4
)

// Enter implements msgkey.Visitor.
func (r *idocReader) Enter(name, _ []byte) bool {
	enters := r.depth < fieldDepth
	switch r.depth + 1 {
	case segmentDepth:
		r.segment = strings.TrimPrefix(string(name), "E1")
		enters = idocSegments[r.segment] != nil
	case fieldDepth:
		r.field = slices.IndexFunc(idocSegments[r.segment], func(f idocField) bool { return f.name == string(name) })
		enters = r.field >= 0
	}

	if enters {
		r.depth++
	}
	return enters
}

// Text implements msgkey.Visitor.
func (r *idocReader) Text(text []byte) {
	if r.depth == fieldDepth && len(r.fields[r.field])+len(text) <= maxValue {
		r.fields[r.field] = append(r.fields[r.field], text...)
	}
}

// Leave implements msgkey.Visitor.
func (r *idocReader) Leave() {
	if r.depth == segmentDepth {
		r.endSegment()
	}
	r.depth--
}

func (r *idocReader) endSegment() {
	prefix := r.segment + "/" + collapsed(string(r.fields[0])) + "/"
	for i, f := range idocSegments[r.segment] {
		if text := collapsed(string(r.fields[i])); text != "/" { // SAP's mark for a field without data
			r.found[prefix+f.name] = cmp.Or(r.found[prefix+f.name], text)
		}
	}
	clear(r.fields[:])
}

func (r *idocReader) readFlat(data []byte) {
	data = bytes.Trim(data, "\r\n\x00\x1A")
	if bytes.ContainsAny(data, "\r\n") {
		for line := range bytes.FieldsFuncSeq(data, isLineEnd) {
			r.readRecord(line)
		}
		return
	}

	for record := range fixedRecords(data[min(len(data), controlLength):], recordLength) {
		r.readRecord(record)
	}
}

func isLineEnd(c rune) bool { return c == '\r' || c == '\n' }

// fixedRecords cuts text without line ends into records of a number of bytes, or else of characters.
func fixedRecords(data []byte, length int) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		inBytes := len(data)%length == 0
		for rest := data; len(rest) > 0; {
			end := length
			if !inBytes {
				end = offsetOf(rest, min(length, len(rest)))
			}
			if !yield(rest[:end]) {
				return
			}
			rest = rest[end:]
		}
	}
}

// readRecord reads a data record, whose name is like E1EDK01 or E2EDK01005.
func (r *idocReader) readRecord(record []byte) {
	if len(record) <= dataColumn || record[0] != 'E' {
		return
	}

	r.segment = string(record[len("E2"):len("E2EDK01")])
	data := record[dataColumn:]
	for i, f := range idocSegments[r.segment] {
		r.fields[i] = data[offsetOf(data, f.from):offsetOf(data, f.to)]
	}
	r.endSegment()
}

// offsetOf returns the length of the first characters of a text.
func offsetOf(text []byte, characters int) (offset int) {
	for range characters {
		_, size := utf8.DecodeRune(text[offset:])
		offset += size
	}
	return offset
}
