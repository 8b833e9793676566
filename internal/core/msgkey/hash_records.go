package msgkey

import "bytes"

// Fields of MSH, counted from its tag: MSH-1 is the separator itself.
const (
	mshTimeField    = 7 - 1
	mshControlField = 10 - 1
)

// hl7Body appends the segments without batch envelopes, MLLP framing, MSH-7 and MSH-10.
func hl7Body(form, data []byte) ([]byte, remarks, bool) {
	if len(data) < len("MSH|") {
		return nil, nil, false
	}
	separator, content := data[3], false
	var check hl7Check
	for data = bytes.TrimRight(data, "\r\n\x00\x1A"); len(data) > 0; {
		var segment []byte
		segment, data = cutLine(data)
		segment = bytes.TrimSuffix(bytes.TrimPrefix(segment, []byte(mllpStart)), []byte(mllpEnd))
		_, end := elementBounds(head(segment, 4), separator, 0)
		switch string(segment[:end]) {
		case "FHS", "BHS", "BTS", "FTS":
			check.batch(segment, separator)
		case "MSH":
			check.msh(segment, separator)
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
	check.unless(check.open == 0, "no trailer", 0)
	return form, check.remarks, content
}

// hl7Check makes the remarks on MSH and the batch around it. They are doubtful values that are mixed
// into the body hash, so changing one changes stored hashes; see remarks.
type hl7Check struct {
	remarks

	open, batches, messages int
	parties                 [4][]byte // fields 3 to 6 of the batch or file
}

const (
	mshPartiesField  = 3 - 1
	mshSecurityField = 8 - 1
)

func (c *hl7Check) batch(segment []byte, separator byte) {
	f := elementsOf(segment, separator)
	switch tag := string(f[0]); tag {
	case "FHS", "BHS":
		if c.open, c.messages = c.open+1, 0; tag == "BHS" {
			c.batches++
		}
		for i, party := range f[mshPartiesField:mshTimeField] {
			if len(party) > 0 {
				c.party(i, party)
				c.parties[i] = party
			}
		}
		c.time(f[mshTimeField])
		c.given("security", c.batches, f[mshSecurityField])
	case "BTS":
		c.trailer("BTS", f[1], c.messages)
	default:
		c.trailer("FTS", f[1], max(c.batches, 1))
	}
}

// party records a party of the batch that what it holds does not repeat.
func (c *hl7Check) party(i int, inner []byte) {
	if !bytes.Equal(c.parties[i], inner) {
		c.given("party", i, c.parties[i])
		c.parties[i] = nil
	}
}

func (c *hl7Check) trailer(name string, count []byte, want int) {
	if c.open--; len(count) > 0 { // it is optional
		c.count(name, c.batches, count, want)
	}
}

func (c *hl7Check) msh(segment []byte, separator byte) {
	f := elementsOf(segment, separator)
	c.messages++
	for i := range c.parties {
		c.party(i, f[mshPartiesField+i])
	}
	c.unless(len(f[mshTimeField]) > 0, "no time", c.messages)
	c.time(f[mshTimeField])
	c.unless(len(f[mshControlField]) > 0, "no reference", c.messages)
}

// time accepts a day, or a day and time, before any fraction or zone.
func (c *hl7Check) time(field []byte) {
	if end := bytes.IndexAny(field, ".+-^"); end >= len("CCYYMMDD") {
		field = field[:end]
	}
	day := head(field, len("CCYYMMDD"))
	time := field[len(day):]
	right := isDate(day, len("CCYYMMDD")) && (len(time) <= len("HH") && digits(time) || isTime(time, len("HHMMSS")))
	c.unless(right || len(field) == 0, "time", c.messages)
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
func vdaBody(form, data []byte) ([]byte, remarks, bool) {
	r := newRecords(data)
	header := r.next(vdaRecord)
	form = append(appendWithout(form, header, vdaOldNumber, vdaDateEnd), '\n')
	content := len(r.rest) > 0
	for len(r.rest) > 0 {
		form = append(append(form, r.next(vdaRecord)...), '\n')
	}
	return form, vdaRemarks(header), content
}

// vdaRemarks expects the old transmission number to precede the new one, which follows
// 99999 with 00001. A recipient rejects a file whose old number is not the last that it got.
func vdaRemarks(header []byte) (r remarks) {
	if len(header) < vdaDateEnd {
		return nil
	}
	old, _ := countOf(header[vdaOldNumber:vdaNewNumber])
	if next, _ := countOf(header[vdaNewNumber:vdaDate]); next != old%99999+1 {
		r.add("old number", 0, header[vdaOldNumber:vdaNewNumber])
	}
	r.unless(isDate(header[vdaDate:vdaDateEnd], len("YYMMDD")), "date", 0)
	return r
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
