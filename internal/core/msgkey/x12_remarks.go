package msgkey

import "bytes"

// x12Usual is the one GS08 that the body hash omits without an ST03 that repeats it. If it
// omitted two, a change from one to the other would go unnoticed.
const x12Usual = "004010"

// x12Groups gives the functional identifier (GS01) of common transaction sets. That of any
// other set counts for the body hash.
var x12Groups = map[string]string{
	"110": "IA", "180": "AN", "204": "SM", "210": "IM", "214": "QM", "270": "HS", "271": "HB", "275": "PI", "276": "HR",
	"277": "HN", "278": "HI", "310": "IO", "315": "QO", "810": "IN", "812": "CD", "816": "OR", "820": "RA", "824": "AG",
	"830": "PS", "832": "SC", "834": "BE", "835": "HP", "837": "HC", "840": "RQ", "843": "RR", "846": "IB", "850": "PO",
	"852": "PD", "855": "PR", "856": "SH", "860": "PC", "861": "RC", "862": "SS", "864": "TX", "865": "CA", "867": "PT",
	"869": "RS", "870": "RS", "875": "OG", "880": "GP", "940": "OW", "943": "AR", "944": "RE", "945": "SW", "947": "AW",
	"990": "GF", "997": "FA", "999": "FA",
}

// x12Check makes the remarks on the envelope of X12. It sees each segment before x12Body
// removes its control numbers and times.
//
// A remark is a doubtful value of the envelope that is mixed into the body hash, which otherwise omits the
// envelope; see remarks. Changing a remark, even its name or order, changes the hashes that ledgers have stored.
//
// add always records its value, and given only one that is not blank. unless records a fault without a value.
type x12Check struct {
	nesting

	isa12, gs01, gs08 shortValue
}

func (c *x12Check) isa(segment []byte, h *isa) {
	const date, time, standard, version, control, acknowledge = 9, 10, 11, 12, 13, 14
	e := elementsOf(segment, h.element)
	c.unless(len(segment) == isaTerminator+len(h.terminator) && isaFits(segment), "layout", 0)
	for i := 1; i <= 4; i++ { // authorization and security
		if len(bytes.Trim(e[i], " 0")) > 0 {
			c.given("security", i, e[i])
		}
	}
	c.unless(isDate(e[date], len("YYMMDD")) && isTime(e[time], len("HHMM")), "ISA time", 0)
	separator := len(e[standard]) == 1 && !alphanumeric(e[standard][0]) && e[standard][0] != ' '
	valid := string(e[standard]) == "U"
	if string(e[version]) >= firstRepeating { // from then on, ISA11 is the repetition separator
		valid = separator
	}
	if !valid {
		c.add("ISA11", 0, e[standard])
	}
	if request := string(e[acknowledge]); request != "0" && request != "1" {
		c.add("ISA14", 0, e[acknowledge])
	}
	c.isa12.set(e[version])
	c.interchange.begin(&c.remarks, 0, e[control])
}

func (c *x12Check) segment(segment []byte) {
	c.segments++
	switch {
	case hasPrefix(segment, "GS\x1D"):
		c.gs(segment)
	case hasPrefix(segment, "ST\x1D"):
		c.st(segment)
	case hasPrefix(segment, "SE\x1D"):
		c.endMessage(segment)
	case hasPrefix(segment, "GE\x1D"):
		c.endGroup(segment)
	case hasPrefix(segment, "IEA\x1D"):
		c.endInterchange(segment)
	}
}

func (c *x12Check) gs(segment []byte) {
	const date, time, control, agency, version = 4, 5, 6, 7, 8
	e := elementsOf(segment, formElement)
	c.beginGroup(e[control])
	c.gs01.set(e[1])
	c.gs08.set(e[version])
	length := len("CCYYMMDD")
	if string(e[version]) < "004" {
		length = len("YYMMDD")
	}
	c.unless(isDate(e[date], length) && isTime(e[time], len("HHMMSSDD")), "GS time", c.messages)
	c.unless(digits(e[control]) && len(e[control]) <= controlDigits, "GS06", c.messages)
	if string(e[agency]) != "X" {
		c.add("GS07", c.messages, e[agency])
	}
	if !bytes.Equal(c.isa12.get(), head(e[version], len("00401"))) {
		c.add("ISA12", c.messages, c.isa12.get())
	}
}

func (c *x12Check) st(segment []byte) {
	const shortest, longest = 4, 9 // of ST02
	e := elementsOf(segment, formElement)
	c.beginMessage(e[2])
	c.unless(len(e[2]) >= shortest && len(e[2]) <= longest, "ST02", c.messages)
	c.unless(c.group.open, "no group", c.messages)
	if string(c.gs01.get()) != x12Groups[string(e[1])] {
		c.add("GS01", c.messages, c.gs01.get())
	}
	version := c.gs08.get()
	isExpected := string(version) == x12Usual
	if len(e[3]) > 0 { // ST03 repeats it
		isExpected = bytes.Equal(version, e[3])
	}
	if !isExpected {
		c.add("GS08", c.messages, version)
	}
}
