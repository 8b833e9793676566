package msgkey

import (
	"bytes"
	"unicode/utf8"
)

// startTag reads a start tag or an empty-element tag.
func (w *walker) startTag() (place, Code) {
	if w.complete {
		return nowhere, XMLNotWellFormed // a second root element
	}
	w.at++
	name, colon, ok := w.qualifiedName()
	if !ok {
		return nowhere, XMLNotWellFormed
	}
	if code := w.attributes(); code != "" {
		return nowhere, code
	}
	if code := w.push(name, colon); code != "" {
		return nowhere, code
	}
	if w.form != nil {
		w.form.start(w, name, colon)
	}
	return w.open[len(w.open)-1].at, ""
}

// attributes reads up to the tag's end and brings its namespaces into scope.
func (w *walker) attributes() Code {
	w.attrs, w.outer = w.attrs[:0], len(w.bound)
	for {
		blank := w.skipBlanks()
		if w.at == len(w.data) {
			return XMLNotWellFormed
		}
		switch c := w.data[w.at]; {
		case c == '>':
			w.at++
			return w.checkAttributes()
		case c == '/':
			w.at++
			if w.at == len(w.data) || w.data[w.at] != '>' {
				return XMLNotWellFormed
			}
			w.at++
			w.emptied = true
			return w.checkAttributes()
		case !blank:
			return XMLNotWellFormed
		}
		if code := w.attribute(); code != "" {
			return code
		}
	}
}

func (w *walker) checkAttributes() Code {
	if len(w.attrs) == 0 {
		return ""
	}
	if code := w.declare(); code != "" {
		return code
	}
	if !w.resolveAttributes() || !w.distinct() {
		return XMLNotWellFormed
	}
	return ""
}

// attribute reads name="value".
func (w *walker) attribute() Code {
	if len(w.attrs) == maxAttributes {
		return XMLTooDeep
	}
	var a attribute
	var ok bool
	if a.name, a.colon, ok = w.qualifiedName(); !ok {
		return XMLNotWellFormed
	}
	w.skipBlanks()
	if !w.take("=") {
		return XMLNotWellFormed
	}
	w.skipBlanks()
	if a.value, ok = w.quoted(); !ok {
		return XMLNotWellFormed
	}
	w.attrs = append(w.attrs, a)
	return ""
}

// quoted reads an attribute's value and checks its characters.
func (w *walker) quoted() (value []byte, ok bool) {
	if w.at == len(w.data) {
		return nil, false
	}
	quote := w.data[w.at]
	if quote != '"' && quote != '\'' {
		return nil, false
	}
	w.at++
	start := w.at
	for w.at < len(w.data) {
		switch c := w.data[w.at]; {
		case xmlValueBytes[c]:
			w.at += xmlValueBytes.span(w.data[w.at:])
		case c == quote:
			w.at++
			return w.data[start : w.at-1], true
		case c == '<':
			return nil, false
		case c == '&' || c < ' ' || c >= 0x80:
			if !w.unusual(c) {
				return nil, false
			}
		default:
			w.at++
		}
	}
	return nil, false
}

// endTag reads an end tag, which must be that of the innermost element.
func (w *walker) endTag() (place, Code) {
	w.at += len("</")
	if len(w.open) == 0 {
		return nowhere, XMLNotWellFormed
	}
	name := w.open[len(w.open)-1].name
	if !bytes.HasPrefix(w.data[w.at:], name) {
		return nowhere, XMLNotWellFormed
	}
	w.at += len(name)
	w.skipBlanks()
	if !w.take(">") { // a longer name ends here too
		return nowhere, XMLNotWellFormed
	}
	return w.pop(), ""
}

// attr returns an unprefixed attribute of the element that has just opened, with references
// resolved and white space collapsed. It is empty if there is none.
func (w *walker) attr(name string) []byte {
	for i := range w.attrs {
		if a := &w.attrs[i]; string(a.name) == name {
			return collapse(w.decoded(a.value))
		}
	}
	return nil
}

// qualifiedName reads a name such as ID or cbc:ID (Namespaces in XML §4). colon is the index of
// its colon, or -1. In the loop, begins marks the first character of the prefix or the local name.
func (w *walker) qualifiedName() (name []byte, colon int, ok bool) {
	start := w.at
	colon = -1
	for begins := true; w.at < len(w.data); begins = false {
		c := w.data[w.at]
		if c == ':' && !begins && colon < 0 {
			colon = w.at - start
			w.at++
			begins = true
			if w.at == len(w.data) {
				return nil, 0, false
			}
			c = w.data[w.at]
		}
		size := 1
		if c >= 0x80 {
			size = w.nameRune(begins)
		} else if !nameOctet(c, begins) {
			size = 0
		}
		if size == 0 {
			if begins || c == ':' {
				return nil, 0, false
			}
			return w.data[start:w.at], colon, true
		}
		w.at += size + xmlNameBytes.span(w.data[w.at+size:])
	}
	return nil, 0, false // a name never ends a document
}

// nameOctet reports whether an ASCII character other than the colon may be part of a name.
func nameOctet(c byte, begins bool) bool {
	switch {
	case c >= 'a' && c <= 'z', c >= 'A' && c <= 'Z', c == '_':
		return true
	case c >= '0' && c <= '9', c == '-', c == '.':
		return !begins
	}
	return false
}

// nameRune returns the length of the non-ASCII character at w.at, or 0 if it cannot be part of a name.
func (w *walker) nameRune(begins bool) int {
	if w.charset != utf8Charset {
		var text [utf8.UTFMax]byte
		r, _ := utf8.DecodeRune(w.charset.appendDecoded(text[:0], w.data[w.at:w.at+1]))
		if w.charset.width(w.data[w.at:]) == 0 || !nameCharacter(r, begins) {
			return 0
		}
		return 1
	}
	r, size := utf8.DecodeRune(w.data[w.at:])
	if size == 1 || !nameCharacter(r, begins) {
		return 0
	}
	return size
}

// nameCharacter is NameStartChar, or NameChar unless begins, of XML 1.0 for non-ASCII characters.
func nameCharacter(r rune, begins bool) bool {
	switch {
	case r >= 0xC0 && r <= 0x2FF:
		return r != 0xD7 && r != 0xF7
	case r == 0xB7, r >= 0x300 && r <= 0x36F, r == 0x203F, r == 0x2040:
		return !begins
	case r >= 0x370 && r <= 0x1FFF:
		return r != 0x37E
	case r >= 0x200C && r <= 0x200D,
		r >= 0x2070 && r <= 0x218F,
		r >= 0x2C00 && r <= 0x2FEF,
		r >= 0x3001 && r <= 0xD7FF,
		r >= 0xF900 && r <= 0xFDCF,
		r >= 0xFDF0 && r <= 0xFFFD,
		r >= 0x10000 && r <= 0xEFFFF:
		return true
	}
	return false
}
