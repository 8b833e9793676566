package msgkey

import (
	"bytes"
	"unicode/utf8"
)

// Byte offsets in a VDA header record, after the record type and its version.
const (
	vdaCustomer  = 5 // in VDA 4913, the recipient
	vdaSupplier  = 14
	vdaOldNumber = 23
	vdaNewNumber = 28
	vdaDate      = 33
	vdaDateEnd   = 39
	vdaRecord    = 128
)

// isVDA recognizes the header records of VDA 4905, 4915, 4913, 4906 and 4908.
func isVDA(data []byte) bool {
	if len(data) < vdaDateEnd || !digits(data[:vdaCustomer]) || !digits(data[vdaOldNumber:vdaDateEnd]) {
		return false
	}
	switch string(data[:4]) {
	case "5110", "5510", "7110", "8110", "8210":
		return true
	}
	return false
}

// fromVDA extracts vda:{record type}/{customer}/{supplier}/{transmission number}.
func fromVDA(_ *Message, p payload, with *settings) (Found, Code, bool) {
	data := p.data
	if code := checkVDATrailer(data, with); code != "" {
		return Found{}, code, true
	}
	if with.v3() && column(data, vdaNewNumber, vdaDate) == "00000" { // numbers start at 00001
		return Found{}, VDAMissingNumber, true
	}
	key := encode(VDA, Field{column(data, 0, 3)}, Field{column(data, vdaCustomer, vdaSupplier)},
		Field{column(data, vdaSupplier, vdaOldNumber)}, Field{column(data, vdaNewNumber, vdaDate)})
	return newInterchange([]byte(key), "", data[vdaDate:vdaDateEnd]), "", true
}

// checkVDATrailer requires one header and a final trailer: 519 for 511, and so on. The
// trailer may be found in any layout that the version knows.
func checkVDATrailer(data []byte, with *settings) Code {
	layouts := []vdaLayout{vdaAsHeader(data)}
	if with.v3() {
		layouts = append(layouts, vdaLinesOrCharacters(data))
	}
	closed := with.Lenient
	for _, recordEnd := range layouts {
		last := bytes.TrimRight(data, trailingBlanks)
		for end := recordEnd(last); end >= 0 && end < len(last); end = recordEnd(last) {
			if last = bytes.TrimLeft(last[end:], "\r\n"); isVDA(last) {
				return VDAMultipleTransmissions
			}
		}
		closed = closed || hasPrefix(last, string(data[:2])+"9")
	}
	if !closed {
		return VDANoTrailer
	}
	return ""
}

// vdaLayout returns the length of the first record, or -1 if it is the last.
type vdaLayout func(records []byte) int

// vdaAsHeader expects the header's line end after each record, or else blocks of 128 bytes.
func vdaAsHeader(data []byte) vdaLayout {
	if end := bytes.IndexAny(head(data, vdaRecord+1), "\r\n"); end >= 0 {
		return func(records []byte) int { return bytes.IndexByte(records, data[end]) }
	}
	return func([]byte) int { return vdaRecord }
}

// vdaLinesOrCharacters expects lines of any length and ending, or else blocks of 128 UTF-8
// characters.
func vdaLinesOrCharacters(data []byte) vdaLayout {
	if bytes.ContainsAny(bytes.TrimRight(data, trailingBlanks), "\r\n") {
		return func(records []byte) int { return bytes.IndexAny(records, "\r\n") }
	}
	return func(records []byte) (end int) {
		for range vdaRecord {
			_, size := utf8.DecodeRune(records[end:])
			end += size
		}
		return end
	}
}

// column returns a fixed-width field without its padding.
func column(record []byte, from, to int) string {
	return string(trimmed(record[min(from, len(record)):min(to, len(record))]))
}
