package doctype

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"iter"
	"regexp"

	"dedupledger/internal/core/docalias"
	"dedupledger/topics/msgkey"
)

// NACHA names the type of US ACH payment files. It is read in Go, because its records have no paths.
const NACHA = "nacha"

// The class is once, because a header does not identify a file: the time is optional, and some
// programs always write the file ID modifier A.
var nachaFile = &Type{Name: NACHA, Class: Once, Builtin: true, Hash: bodyHash()}

// The layout of a NACHA file.
const (
	nachaRecord     = 94
	nachaOrigin     = 13 // in the file header
	nachaFileID     = 23 // creation date, time and file ID modifier
	nachaFileIDEnd  = 34
	nachaControlEnd = 55 // only blanks follow in the file control record
)

// nachaHeader matches the record type, priority, destination, origin, file ID, record size,
// blocking factor and format code.
var nachaHeader = regexp.MustCompile(`^1\d\d[\w ]{10}[ -~]{10}[\d ]{10}[\w ]094101`)

// textStart returns up to n bytes of a file as text, without blank lines before it.
func textStart(value []byte, n int) []byte {
	return bytes.TrimLeft(withoutBOM(value[:min(len(value), n)]), " \t\r\n")
}

func isNACHA(value []byte) bool { return isNACHAHeader(textStart(value, 2*nachaRecord)) }

func isNACHAHeader(record []byte) bool {
	return bytes.HasPrefix(record, []byte("1")) && nachaHeader.Match(record)
}

// mayStartNACHA reports whether a text can be continued to a file header.
func mayStartNACHA(start string) bool {
	const header = "101 00000000000000000000000000000A094101"
	return nachaHeader.MatchString(start + header[min(len(start), len(header)):])
}

// readNACHA reads a value for which isNACHA holds.
func readNACHA(value []byte) *Document {
	text := bytes.TrimRight(textStart(value, len(value)), "\r\n\x00\x1A")
	d := &Document{Type: nachaFile, value: text, Damage: msgkey.NACHANoTrailer}
	d.alias = docalias.Alias{
		Sender:    cmp.Or(docalias.Field(collapsed(string(text[nachaOrigin:nachaFileID]))), NACHA),
		Recipient: docalias.NoRecipient,
		Type:      NACHA,
		Number:    docalias.Field(string(bytes.ReplaceAll(text[nachaFileID:nachaFileIDEnd], []byte(" "), []byte("_")))),
	}

	for record := range nachaRecords(text) {
		if record[0] == '9' && len(record) >= nachaControlEnd {
			d.Damage = ""
		} else if isNACHAHeader(record) { // a further file follows
			d.Damage = msgkey.NACHANoTrailer
		}
	}
	return d
}

// nachaRecords yields the records without their trailing blanks. It leaves out the nines that fill
// the last block. A line may hold any number of records.
func nachaRecords(text []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for line := range bytes.FieldsFuncSeq(text, isLineEnd) {
			for record := range fixedRecords(line, nachaRecord) {
				record = bytes.TrimRight(record, " \t")
				if len(bytes.TrimLeft(record, "9")) > 0 && !yield(record) {
					return
				}
			}
		}
	}
}

// nachaPayments hashes all that stays the same when a file is generated again.
func nachaPayments(text []byte) [sha256.Size]byte {
	payments := make([]byte, 0, len(text)+len(text)/nachaRecord)
	for record := range nachaRecords(text) {
		if isNACHAHeader(record) {
			payments = append(payments, record[:nachaFileID]...)
			record = record[nachaFileIDEnd:]
		}
		payments = append(payments, record...)
		payments = append(payments, '\n')
	}
	return sha256.Sum256(payments)
}

// nachaForm leaves out only the line ends. A bank may refuse a file for its padding, so a copy that
// repairs it is no resend.
func nachaForm(text []byte) []byte {
	form := make([]byte, 0, len(text))
	for line := range bytes.FieldsFuncSeq(text, isLineEnd) {
		form = append(form, line...)
	}
	return form
}
