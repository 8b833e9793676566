package msgkey

import "bytes"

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
	if code := checkVDATrailer(data, with.Lenient); code != "" {
		return Found{}, code, true
	}
	key := encode(VDA, Field{column(data, 0, 3)}, Field{column(data, vdaCustomer, vdaSupplier)},
		Field{column(data, vdaSupplier, vdaOldNumber)}, Field{column(data, vdaNewNumber, vdaDate)})
	return newInterchange([]byte(key), "", data[vdaDate:vdaDateEnd]), "", true
}

// checkVDATrailer requires one header and a final trailer: 519 for 511, and so on.
// Records are lines, or blocks of 128 bytes if the header has no line end.
func checkVDATrailer(data []byte, lenient bool) Code {
	firstEnd := bytes.IndexAny(head(data, vdaRecord+1), "\r\n")
	last := bytes.TrimRight(data, trailingBlanks)
	for {
		end := vdaRecord
		if firstEnd >= 0 {
			end = bytes.IndexByte(last, data[firstEnd])
		}
		if end < 0 || end >= len(last) {
			break
		}
		if last = bytes.TrimLeft(last[end:], "\r\n"); isVDA(last) {
			return VDAMultipleTransmissions
		}
	}
	if !lenient && !hasPrefix(last, string(data[:2])+"9") {
		return VDANoTrailer
	}
	return ""
}

// column returns a fixed-width field without its padding.
func column(record []byte, from, to int) string {
	return string(trimmed(record[min(from, len(record)):min(to, len(record))]))
}
