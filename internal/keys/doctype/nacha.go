package doctype

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"iter"
	"regexp"
	"slices"
	"strings"

	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/msgkey"
)

// NACHA names the type of US ACH payment files. It is read in Go, because its records have no paths.
const NACHA = "nacha"

// Like a pain file, a NACHA file is identified by its header.
var nachaFile = &Type{Name: NACHA, Class: Money, Builtin: true, Hash: bodyHash()}

// nachaFile7 is the type of key version 7, in which a changed file was another one.
var nachaFile7 = &Type{Name: NACHA, Class: Once, Builtin: true, Hash: bodyHash()}

func (t *Type) isNACHA() bool { return t == nachaFile || t == nachaFile7 }

// The layout of a NACHA file, in characters before a field.
const (
	nachaRecord      = 94
	nachaDestination = 3 // in the file header
	nachaOrigin      = 13
	nachaFileID      = 23 // creation date, time and file ID modifier
	nachaFileIDEnd   = 34
	nachaReference   = 86
	nachaTrace       = 79 // in an entry, and in some addenda
	nachaBatchNumber = 87 // in a batch's header and control record
	nachaTraceEnd    = 87 // the other addenda repeat only the last seven digits
	nachaControlEnd  = 55 // only blanks follow in the file control record
)

// bankLineStart starts a line such as "$$ADD ID=…", which a bank's mailbox wants before a file.
const bankLineStart = "$$"

// maxBankLines bounds those lines before a file header, in bytes.
const maxBankLines = 1 << 10

// nachaHeader matches the record type, priority, destination, origin, file ID, record size,
// blocking factor and format code.
var nachaHeader = regexp.MustCompile(`^1\d\d[\w ]{10}[ -~]{10}[\d ]{10}[\w ]094101`)

// textStart returns up to n bytes of a file as text, without blank lines before it.
func textStart(value []byte, n int) []byte {
	return bytes.TrimLeft(withoutBOM(value[:min(len(value), n)]), " \t\r\n")
}

// readsAsNACHA reports whether a file is of the type t, which is nachaFile or nachaFile7.
func (t *Type) readsAsNACHA(value []byte) bool {
	start := textStart(value, 2*nachaRecord)
	if t == nachaFile && bytes.HasPrefix(start, []byte(bankLineStart)) {
		return IsNACHA(value)
	}
	return isNACHAHeader(start)
}

// IsNACHA reports whether a file starts with a NACHA file header, perhaps after a bank's lines.
func IsNACHA(value []byte) bool {
	const enough = 2 * (maxBankLines + nachaRecord) // also in UTF-16
	return isNACHAHeader(afterBankLines(textStart(value, enough)))
}

// afterBankLines skips those at the start of a text.
func afterBankLines(text []byte) []byte {
	for bytes.HasPrefix(text, []byte(bankLineStart)) {
		end := bytes.IndexAny(text, "\r\n")
		if end < 0 {
			return nil
		}
		text = bytes.TrimLeft(text[end:], " \t\r\n")
	}
	return text
}

// withoutBankLines also drops those between joined files, and after the last.
func withoutBankLines(text []byte) []byte {
	if !bytes.Contains(text, []byte(bankLineStart)) {
		return text
	}

	kept := make([]byte, 0, len(text))
	for line := range bytes.FieldsFuncSeq(afterBankLines(text), isLineEnd) {
		if !bytes.HasPrefix(line, []byte(bankLineStart)) {
			kept = append(kept, line...)
			kept = append(kept, '\n')
		}
	}
	return kept
}

// WithoutBankLines returns a NACHA file as it would be without a bank's lines. It returns nil for
// one that has none, and for any other file.
func WithoutBankLines(value []byte) []byte {
	if !IsNACHA(value) {
		return nil
	}

	text := textStart(value, len(value))
	if !bytes.Contains(text, []byte(bankLineStart)) {
		return nil
	}
	return withoutBankLines(afterBankLines(text))
}

// NACHARecords yields the records of a file for which IsNACHA holds. None is empty.
func NACHARecords(value []byte) iter.Seq[[]byte] {
	return nachaRecords(nachaFile.readNACHA(value).value)
}

func isNACHAHeader(record []byte) bool {
	return bytes.HasPrefix(record, []byte("1")) && nachaHeader.Match(record)
}

// mayStartNACHA reports whether a text can be continued to a file header or a bank's line.
func mayStartNACHA(start string) bool {
	const header = "101 00000000000000000000000000000A094101"
	if strings.HasPrefix(start, bankLineStart) || strings.HasPrefix(bankLineStart, start) {
		return true
	}
	return nachaHeader.MatchString(start + header[min(len(start), len(header)):])
}

// readNACHA reads a value for which readsAsNACHA holds.
func (t *Type) readNACHA(value []byte) *Document {
	text := bytes.TrimRight(textStart(value, len(value)), "\r\n\x00\x1A")
	if t == nachaFile {
		text = withoutBankLines(text)
	}

	number := []string{strings.ReplaceAll(string(text[nachaFileID:nachaFileIDEnd]), " ", "_")}
	if t == nachaFile { // a program counts the modifier for each bank
		number = append(number, collapsed(string(text[nachaDestination:nachaOrigin])))
	}

	d := &Document{Type: t, value: text, Damage: msgkey.NACHANoTrailer}
	d.alias = docalias.Alias{
		Sender:    cmp.Or(docalias.Field(collapsed(string(text[nachaOrigin:nachaFileID]))), NACHA),
		Recipient: docalias.NoRecipient,
		Type:      NACHA,
		Number:    docalias.Field(number...),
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
func (t *Type) nachaPayments(text []byte) [sha256.Size]byte {
	payments := make([]byte, 0, len(text)+len(text)/nachaRecord)
	for record := range nachaRecords(text) {
		if t == nachaFile {
			record = withoutRunNumbers(record)
		}
		if isNACHAHeader(record) {
			payments = append(payments, record[:nachaFileID]...)
			record = record[nachaFileIDEnd:]
		}
		payments = append(payments, record...)
		payments = append(payments, '\n')
	}
	return sha256.Sum256(payments)
}

// withoutRunNumbers drops the last field of a record if a program may write its run's ID there: the
// reference code, a batch number or a trace number. The trace number of a returned entry stays.
func withoutRunNumbers(record []byte) []byte {
	var columns int
	switch record[0] {
	case '1':
		columns = nachaReference
	case '5', '8':
		columns = nachaBatchNumber
	case '6':
		columns = nachaTrace
	case '7':
		columns = nachaTraceEnd
		if addendaType := string(record[1:min(len(record), 3)]); slices.Contains(addendaWithTrace, addendaType) {
			columns = nachaTrace
		}
	default:
		return record
	}

	end := min(columns, len(record))
	if hasWideCharacters := len(record) > nachaRecord; hasWideCharacters {
		end = offsetOf(record, columns)
	}
	return bytes.TrimRight(record[:end], " \t")
}

// addendaWithTrace repeat the whole trace number: those of card payments, notifications of change and returns.
var addendaWithTrace = []string{"02", "98", "99"}

// nachaForm leaves out only the line ends. A bank may refuse a file for its padding, so a copy that
// repairs it is no resend.
func nachaForm(text []byte) []byte {
	form := make([]byte, 0, len(text))
	for line := range bytes.FieldsFuncSeq(text, isLineEnd) {
		form = append(form, line...)
	}
	return form
}
