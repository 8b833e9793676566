package msgkey

import "errors"

// Pointer is a compiled RFC 6901 pointer.
type Pointer struct{ tokens pointer }

// ParsePointer compiles a pointer.
func ParsePointer(text string) (Pointer, error) {
	tokens, why := parsePointer(text)
	if why != "" {
		return Pointer{}, errors.New(why)
	}
	return Pointer{tokens}, nil
}

// Field returns the text of the string, number or boolean that a pointer names in the value, as the
// extractor json reads it. After Reset, extractors and hashes reuse its scan of the value.
func (m *Message) Field(at Pointer) ([]byte, Code) {
	p := detect3(m.Value)
	if p.format == Empty {
		return nil, EmptyPayload
	}
	doc, ok := readJSON(p, m.kept.memo())
	if !ok && mayBeNonFinite(m.Value) {
		p.nonFinite = true
		doc, ok = readJSON(p, nil)
	}
	if !ok {
		return nil, JSONNotJSON
	}
	return m.kept.memo().scalarAt(doc, at.tokens)
}

// scalarAt returns the text that a pointer names in a document from readJSON. m may be nil.
func (m *jsonMemo) scalarAt(doc []byte, p pointer) ([]byte, Code) {
	code := Code("")
	if isIndexed := m != nil && m.ok && len(m.data) > 0 && &m.data[0] == &doc[0]; isIndexed {
		doc, p, code = m.descend(p)
	}
	if code == "" {
		doc, code = resolve(doc, p)
	}
	if code != "" {
		return nil, code
	}
	return scalar(doc)
}

// descend follows a pointer through the index as long as it names members. It returns the value that
// it has reached, and the rest of the pointer.
func (x *jsonIndex) descend(p pointer) ([]byte, pointer, Code) {
	var place jsonPlace
	for ; len(p) > 0 && x.data[place.at] == '{'; p = p[1:] {
		var n int
		switch place, n = x.named(place, p[0]); {
		case n == 0:
			return nil, nil, JSONPointerNotFound
		case n > 1: // parsers differ in which one they take
			return nil, nil, JSONDuplicateMember
		}
	}
	value := x.data[place.at:]
	return value[:valueEnd(value)], p, ""
}

// named returns the last value of a name in an object, and how many it has.
func (x *jsonIndex) named(object jsonPlace, name string) (found jsonPlace, n int) {
	for i, more := object.first, x.hasMembers(object); more; i, more = x.members[i].sibling, x.members[i].sibling != 0 {
		rest := x.data[x.members[i].at:]
		if name != "" && rest[1] != name[0] && rest[1] != '\\' {
			continue
		}
		if end := stringEnd(rest); isName(rest[:end], name) {
			value := skipBlanks(skipBlanks(rest[end:])[1:]) // after the colon
			found = jsonPlace{at: len(x.data) - len(value), first: i + 1}
			n++
		}
	}
	return found, n
}
