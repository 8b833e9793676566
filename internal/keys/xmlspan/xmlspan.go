// Package xmlspan finds where XML elements begin and end, so that they can be cut out byte for byte.
// It reads any encoding that extends ASCII, and checks only that tags nest. Whoever reads the
// pieces checks the rest.
package xmlspan

import "bytes"

const (
	blanks   = " \t\r\n"
	maxDepth = 200
)

// Element is the place of an element in a document.
type Element struct {
	Name  []byte // with its prefix
	Start int    // of its start tag
	Inner int    // the end of its start tag
	End   int    // the end of its end tag; Root leaves it 0
}

// Is reports whether the element has this local name.
func (e Element) Is(local string) bool {
	return string(e.Name[bytes.IndexByte(e.Name, ':')+1:]) == local
}

// Root reads a document up to its first start tag.
func Root(data []byte) (Element, bool) {
	s := scanner{data: data}
	s.at = len(data) - len(bytes.TrimLeft(bytes.TrimPrefix(data, []byte("\uFEFF")), blanks))
	if s.at == len(data) || data[s.at] != '<' {
		return Element{}, false
	}

	root, kind := s.next()
	return root, !s.sawText && (kind == startTag || kind == emptyTag)
}

// Children returns the elements in parent, and the end of its end tag. It reports false if parent
// is cut off, has text of its own, or has more than limit children.
func Children(data []byte, parent Element, limit int) (children []Element, end int, ok bool) {
	if data[parent.Inner-len("/>")] == '/' {
		return nil, parent.Inner, true
	}

	s := scanner{data: data, at: parent.Inner}
	for len(children) <= limit {
		child, kind := s.next()
		switch {
		case kind == noTag, s.sawText:
			return children, 0, false
		case kind == endTag:
			return children, s.at, bytes.Equal(child.Name, parent.Name)
		case kind == startTag && !s.skipContent(child.Name, 1):
			return children, 0, false
		}

		child.End = s.at
		children = append(children, child)
		s.sawText = false
	}
	return children, 0, false
}

// EndsAt reports whether only comments and padding follow a position.
func EndsAt(data []byte, end int) bool {
	s := scanner{data: bytes.TrimRight(data, blanks+"\x00\x1A"), at: end}
	_, kind := s.next()
	return kind == noTag && !s.sawText && s.at == len(s.data)
}

type tagKind int

const (
	noTag tagKind = iota // the data ends first
	startTag
	emptyTag
	endTag
)

type scanner struct {
	data    []byte
	at      int
	sawText bool
}

// skipContent moves past the end tag of an open element.
func (s *scanner) skipContent(name []byte, depth int) bool {
	for depth < maxDepth {
		tag, kind := s.next()
		switch {
		case kind == endTag:
			return bytes.Equal(tag.Name, name)
		case kind == noTag, kind == startTag && !s.skipContent(tag.Name, depth+1):
			return false
		}
	}
	return false
}

// next moves past the next tag.
func (s *scanner) next() (Element, tagKind) {
	for {
		text, markup, found := bytes.Cut(s.data[s.at:], []byte("<"))
		s.sawText = s.sawText || len(bytes.TrimLeft(text, blanks)) > 0
		s.at += len(text)

		var closer string
		switch {
		case !found:
			return Element{}, noTag
		case bytes.HasPrefix(markup, []byte("?")):
			closer = "?>"
		case bytes.HasPrefix(markup, []byte("!--")):
			closer = "-->"
		case bytes.HasPrefix(markup, []byte("![CDATA[")):
			closer = "]]>"
			s.sawText = true
		default:
			return s.tag()
		}

		_, rest, closed := bytes.Cut(markup, []byte(closer))
		if !closed {
			return Element{}, noTag
		}
		s.at = len(s.data) - len(rest)
	}
}

// tag reads the tag at s.at. An attribute's value may contain ">".
func (s *scanner) tag() (Element, tagKind) {
	var quote byte
	for i := s.at + 1; i < len(s.data); i++ {
		switch c := s.data[i]; {
		case quote != 0:
			if c == quote {
				quote = 0
			}
		case c == '"' || c == '\'':
			quote = c
		case c == '>':
			name, kind := readTag(s.data[s.at+1 : i])
			e := Element{Name: name, Start: s.at, Inner: i + 1}
			s.at = e.Inner
			return e, kind
		}
	}
	return Element{}, noTag
}

// readTag takes the text between the angle brackets.
func readTag(text []byte) (name []byte, kind tagKind) {
	kind = startTag
	if bytes.HasPrefix(text, []byte("/")) {
		kind = endTag
		text = text[1:]
	} else if bytes.HasSuffix(text, []byte("/")) {
		kind = emptyTag
	}

	for i, c := range text {
		if c <= ' ' || c == '/' {
			return text[:i], kind
		}
	}
	return text, kind
}
