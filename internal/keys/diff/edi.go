package diff

import (
	"cmp"
	"slices"
	"strconv"

	"dedupledger/internal/core/edi"
)

// Names of the groups that readEDI makes.
const messageLoop, partyPrefix = "Message", "Party "

// readEDI puts segments into their messages, the loops of line items and X12's parties.
func (t *tree) readEDI(text string) bool {
	message, parent := &t.root, &t.root
	var party *node
	for s := range edi.Segments(text) {
		grammar, tag := grammars[syntax(s.Syntax)], s.Element(0)
		switch name, opens := grammar.loops[tag]; {
		case tag == grammar.message:
			message = t.add(&t.root, loop, messageLoop, "")
			parent = message
		case opens && name == "":
			parent = message
		case opens:
			parent = t.add(message, loop, name, "")
		}
		if tag == "N1" || tag == "NM1" {
			party = t.add(parent, plain, partyPrefix+s.Element(1), "")
		} else if tag != "N2" && tag != "N3" && tag != "N4" {
			party = nil
		}
		if t.addSegment(cmp.Or(party, parent), grammar, s); t.full() {
			return false
		}
	}
	return true
}

func (t *tree) addSegment(parent *node, g *grammar, s *edi.Segment) {
	tag := s.Element(0)
	name := tag
	if qualifier := s.Element(1); qualifier != "" && slices.Contains(g.qualified, tag) {
		name += g.joiner + qualifier
	}
	e, isEnvelope := g.envelopes[tag]
	// With more elements than its standard allows, it may have lost its terminator and hold the next segment.
	isEnvelope = isEnvelope && s.Values[len(s.Values)-1].Element <= e.elements
	values := slices.DeleteFunc(s.Values, func(c edi.Value) bool {
		inName := c.Position == 1 && c.Repetition == 1 && (c.Element == 0 || c.Element == 1 && name != tag)
		return inName || isEnvelope && !slices.Contains(e.kept, c.Element)
	})
	if len(values) == 0 && (isEnvelope || tag == "") {
		return
	}
	n := t.add(parent, segment, name, "")
	for _, c := range values {
		t.add(n, plain, nameOf(c), c.Text)
	}
}

// nameOf gives 2 for the first component of element 2, 2.3 for its third, and 2.3 #2 in its second repetition.
func nameOf(c edi.Value) string {
	name := strconv.Itoa(c.Element)
	if c.Position > 1 {
		name += "." + strconv.Itoa(c.Position)
	}
	if c.Repetition > 1 {
		name += " #" + strconv.Itoa(c.Repetition)
	}
	return name
}
