package msgkey

import (
	"bytes"
	"slices"
)

// Elements of UNB that only the body hash reads.
const (
	unbPassword    = 6  // S005
	unbApplication = 7  // 0026
	unbAcknowledge = 9  // 0031
	unbAgreement   = 10 // 0032
)

// edifactCheck makes the remarks on the envelope of EDIFACT or TRADACOMS. It sees each
// service segment before its references and times are removed for the hash.
//
// A remark is a doubtful value of the envelope that is mixed into the body hash, which otherwise omits the
// envelope; see remarks. Changing a remark, even its name or order, changes the hashes that ledgers have stored.
//
// add always records its value, and given only one that is not blank. unless records a fault without a value.
type edifactCheck struct {
	nesting

	dateLength int
	upperCase  bool // the character set has no other letters

	// description is what UNG says of its messages, in the order of their S009.
	description [5]shortValue

	recipient token // UNTO of STX
}

func (c *edifactCheck) edifact(segment, unb []byte) {
	switch string(head(segment, 4)) {
	case "UNB\x1D":
		c.unb(segment)
	case "UNG\x1D":
		c.ung(segment, unb)
	case "UNH\x1D":
		c.unh(segment)
	case "UNT\x1D":
		c.endMessage(segment)
	case "UNE\x1D":
		c.endGroup(segment)
	case "UNZ\x1D":
		c.endInterchange(segment)
	}
}

func (c *edifactCheck) unb(segment []byte) {
	e := elementsOf(segment, formElement)
	set, version := componentOf(e[unbSyntax], 0), componentOf(e[unbSyntax], 1)
	if len(set) != len("UNOA") || !hasPrefix(set, "UNO") || len(version) != 1 || version[0] < '1' || version[0] > '4' {
		c.add("S001", 0, e[unbSyntax])
	}
	c.upperCase, c.dateLength = string(set) == "UNOA", len("YYMMDD")
	if string(version) == "4" {
		c.dateLength = len("CCYYMMDD")
	}
	c.stamp(e[unbDate])
	c.interchange.begin(&c.remarks, 0, e[unbRef])
	c.given("S005", 0, e[unbPassword])
	c.given("0026", 0, e[unbApplication])
	c.given("0032", 0, e[unbAgreement])
	if request := string(e[unbAcknowledge]); request != "0" && request != "1" && request != "2" {
		c.given("0031", 0, e[unbAcknowledge])
	}
}

func (c *edifactCheck) stamp(element []byte) {
	c.unless(isDate(componentOf(element, 0), c.dateLength), "date", c.messages)
	c.unless(isTime(componentOf(element, 1), len("HHMM")), "time", c.messages)
}

func (c *edifactCheck) ung(segment, unb []byte) {
	const kind, agency, version, password = 1, 6, 7, 8
	e := elementsOf(segment, formElement)
	c.beginGroup(e[unbRef])
	for _, party := range [...]int{unbSender, unbRecipient} {
		if qualifier := componentOf(e[party], 1); !bytes.Equal(qualifier, componentOf(elementOf(unb, party), 1)) {
			c.given("0007", c.messages*2+party, qualifier)
		}
	}
	if len(e[unbDate]) > 0 {
		c.stamp(e[unbDate])
	}
	c.given("0058", c.messages, e[password])
	for i, part := range [...][]byte{e[kind], componentOf(e[version], 0), componentOf(e[version], 1), e[agency], componentOf(e[version], 2)} {
		c.description[i].set(part)
	}
}

func (c *edifactCheck) unh(segment []byte) {
	c.beginMessage(elementOf(segment, 1))
	if !c.group.open {
		c.unless(c.group.begun == 0, "no group", c.messages)
		return
	}
	s009 := elementOf(segment, 2)
	for i := range c.description {
		if stated := c.description[i].get(); !bytes.Equal(stated, componentOf(s009, i)) {
			c.given("UNG", c.messages*len(c.description)+i, stated)
		}
	}
}

// repertoire checks the text of an interchange that declares level A.
func (c *edifactCheck) repertoire(form []byte) {
	if c.upperCase {
		c.unless(!slices.ContainsFunc(form, func(b byte) bool { return b >= 'a' && b <= 'z' }), "UNOA", 0)
	}
}

func (c *edifactCheck) tradacoms(segment []byte) {
	switch rest := segment[min(len(segment), len("STX=")):]; string(head(segment, 4)) {
	case "STX=":
		c.stx(rest)
	case "MHD=":
		c.unless(!c.message.open, "no trailer", c.messages)
		c.messages, c.segments, c.message.open = c.messages+1, 1, true
		c.count("MHD", c.messages, elementOf(rest, 0), c.messages)
	case "MTR=":
		c.count("segments", c.messages, elementOf(rest, 0), c.segments)
		c.message.open = false
	case "RSG=":
		c.unless(tokenOf(elementOf(rest, 0)) == c.interchange.reference && tokenOf(elementOf(rest, 1)) == c.recipient, "RSG", c.messages)
	case "END=":
		c.count("END", 0, elementOf(rest, 0), c.messages)
		c.interchange.open = false
	}
}

func (c *edifactCheck) stx(elements []byte) {
	e := elementsOf(elements, formElement)
	if syntax := string(e[0]); syntax != "ANA\x1F1" && syntax != "ANAA\x1F1" {
		c.add("STDS", 0, e[0])
	}
	c.unless(isDate(componentOf(e[stxDate], 0), len("YYMMDD")), "date", 0)
	if time := componentOf(e[stxDate], 1); len(time) > 0 {
		c.unless(isTime(time, len("HHMMSS")), "time", 0)
	}
	c.interchange.begin(&c.remarks, 0, e[stxReference])
	c.recipient = tokenOf(componentOf(e[stxRecipient], 0))
	c.given("RCRF", 0, e[stxReference+1])
}
