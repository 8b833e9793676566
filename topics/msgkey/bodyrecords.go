package msgkey

import "bytes"

// Fields of MSH, counted from its tag: MSH-1 is the separator itself.
const (
	mshTimeField    = 7 - 1
	mshControlField = 10 - 1
)

// hl7Body appends the segments without batch envelopes, MLLP framing, MSH-7 and MSH-10.
func hl7Body(form, data []byte) ([]byte, bool) {
	if len(data) < len("MSH|") {
		return nil, false
	}
	separator, content := data[3], false
	for data = bytes.TrimRight(data, "\r\n\x00\x1A"); len(data) > 0; {
		var segment []byte
		segment, data = cutLine(data)
		segment = bytes.TrimSuffix(bytes.TrimPrefix(segment, []byte(mllpStart)), []byte(mllpEnd))
		_, end := elementBounds(head(segment, 4), separator, 0)
		switch string(segment[:end]) {
		case "FHS", "BHS", "BTS", "FTS":
			continue
		case "MSH":
			from, to := elementBounds(segment, separator, mshTimeField)
			next, last := elementBounds(segment, separator, mshControlField)
			form = append(append(form, segment[:from]...), segment[to:next]...)
			form, content = append(append(form, segment[last:]...), '\r'), true
		default:
			if len(segment) > 0 {
				form, content = append(append(form, segment...), '\r'), true
			}
		}
	}
	return form, content
}

// cutLine splits at the first CR or LF.
func cutLine(data []byte) (line, rest []byte) {
	for i, c := range data {
		if c == '\r' || c == '\n' {
			return data[:i], data[i+1:]
		}
	}
	return data, nil
}

// records reads a file of fixed-width records: lines, or blocks if it has no line ends.
type records struct {
	rest  []byte
	lines bool
}

func newRecords(data []byte) records {
	data = bytes.TrimRight(data, trailingBlanks)
	return records{rest: data, lines: bytes.IndexByte(data, '\n') >= 0 || bytes.IndexByte(data, '\r') >= 0}
}

// next returns a record without its padding.
func (r *records) next(width int) (record []byte) {
	if r.lines {
		record, r.rest = cutLine(r.rest)
		r.rest = bytes.TrimLeft(r.rest, "\r\n")
	} else {
		record = head(r.rest, width)
		r.rest = r.rest[len(record):]
	}
	return bytes.TrimRight(record, " ")
}

// appendWithout appends a record without the columns from to before to.
func appendWithout(form, record []byte, from, to int) []byte {
	return append(append(form, head(record, from)...), record[min(to, len(record)):]...)
}

// vdaBody appends the records without the header's transmission numbers and date.
func vdaBody(form, data []byte) ([]byte, bool) {
	r := newRecords(data)
	form = append(appendWithout(form, r.next(vdaRecord), vdaOldNumber, vdaDateEnd), '\n')
	content := len(r.rest) > 0
	for len(r.rest) > 0 {
		form = append(append(form, r.next(vdaRecord)...), '\n')
	}
	return form, content
}

// Columns of a flat IDoc.
const (
	idocNumberAt     = 13 // DOCNUM of the control record
	idocReleaseAt    = 29
	idocStatusAt     = 33
	idocDirectionAt  = 35
	idocCreatedAt    = 378 // CREDAT; only times and references follow
	idocDataNumberAt = 33  // DOCNUM of a data record
)

// idocBody appends the records without the IDoc's number, status, times and references.
func idocBody(form, data []byte) ([]byte, bool) {
	r := newRecords(data)
	control := r.next(idocControlLength)
	if len(control) < idocDirectionAt || len(control) > idocControlLength+idocControlLength/2 || len(r.rest) == 0 {
		return nil, false
	}
	number := control[idocNumberAt:idocReleaseAt]
	form = append(form, control[:idocNumberAt]...)
	form = appendWithout(form, bytes.TrimRight(head(control, idocCreatedAt)[idocReleaseAt:], " "), idocStatusAt-idocReleaseAt, idocDirectionAt-idocReleaseAt)
	for len(r.rest) > 0 {
		record := r.next(idocDataLength)
		if bytes.HasPrefix(record[min(idocDataNumberAt, len(record)):], number) {
			form = appendWithout(append(form, '\n'), record, idocDataNumberAt, idocDataNumberAt+len(number))
		} else {
			form = append(append(form, '\r'), record...)
		}
	}
	return form, true
}
