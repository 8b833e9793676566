package msgkey

import (
	"bytes"
	"slices"
)

// Limits of the XML reader, so that a hostile document is refused in bounded
// time and memory. Past any of them the code is XMLTooDeep.
const (
	maxDepth      = 200      // elements in elements
	maxAttributes = 200      // of one element, namespace declarations included
	maxBindings   = 200      // namespace declarations in scope
	maxValue      = 64 << 10 // bytes of an identifying value as written
)

// place names an element that an extractor wants to see, such as /Invoice/ID. Steps lead to it
// from the root through direct children only. So an ID elsewhere, as in an extension, is never
// taken for the invoice's own.
type place uint8

const (
	nowhere  place = iota // any other element; as an event, the document's end
	document              // the parent of the root element
	firstOwn              // an extractor numbers its places from here
)

// anySpace in a step matches every namespace.
const anySpace = "*"

// step leads from a place to a child element.
type step struct {
	from         place
	space, local string // local "*" is any other child; space does not matter then
	to           place
	text         bool // its text is wanted
}

// walker parses a document and reports the elements that its steps lead to. It checks
// full well-formedness (XML 1.0 with namespaces), so a truncated file gets no key.
// encoding/xml accepts two roots, undeclared prefixes and repeated attributes, and
// allocates for nearly every token.
type walker struct {
	data  []byte
	at    int
	steps []step
	// unknown is the code of a root element that no step leads to.
	unknown Code
	// external lets a DOCTYPE with an external identifier pass. It is never
	// fetched, and an internal subset is refused all the same.
	external bool

	form     *canonicalXML // gets all that is read; may be nil
	charset  charset
	doctype  []byte // name of the DOCTYPE
	complete bool   // the root element has ended
	emptied  bool   // the last event opened an element without content
	open     []element
	bound    []binding
	outer    int // bindings in scope outside of the current element
	attrs    []attribute
	value    []byte // text of the element whose text is wanted, references resolved

	// room is what most documents need, in one allocation.
	room struct {
		open  [12]element
		bound [8]binding
		attrs [8]attribute
	}
}

type element struct {
	name  []byte // as written
	at    place
	bound int // bindings in scope outside of it
	text  bool
}

func newWalker(data []byte, steps []step, unknown Code) *walker {
	w := &walker{data: data, steps: steps, unknown: unknown}
	w.open, w.bound, w.attrs = w.room.open[:0], w.room.bound[:0], w.room.attrs[:0]
	return w
}

// next returns the next place that opens or ends, or nowhere at the end of the document.
// Attributes are available after an opening and text after an end, until the next call.
func (w *walker) next() (at place, ended bool, code Code) {
	if w.emptied {
		w.emptied = false
		return w.pop(), true, ""
	}
	for {
		if code = w.text(); code != "" {
			return nowhere, false, code
		}
		if w.at == len(w.data) {
			if !w.complete {
				code = XMLNotWellFormed
			}
			return nowhere, true, code
		}
		at, ended, code = w.markup()
		if at != nowhere || code != "" {
			return at, ended, code
		}
	}
}

// markup reads what begins with the "<" at w.at.
func (w *walker) markup() (at place, ended bool, code Code) {
	if w.at+1 == len(w.data) {
		return nowhere, false, XMLNotWellFormed
	}
	switch w.data[w.at+1] {
	case '/':
		at, code = w.endTag()
		return at, true, code
	case '!':
		return nowhere, false, w.declaration()
	case '?':
		return nowhere, false, w.instruction()
	}
	at, code = w.startTag()
	if w.emptied && at == nowhere && code == "" {
		w.emptied = false
		w.pop()
	}
	return at, false, code
}

// pop ends the innermost element.
func (w *walker) pop() place {
	last := &w.open[len(w.open)-1]
	if w.form != nil {
		w.form.end(w, last.name)
	}
	at := last.at
	w.bound = w.bound[:last.bound]
	w.open = w.open[:len(w.open)-1]
	w.complete = len(w.open) == 0
	return at
}

// push opens an element and finds its place.
func (w *walker) push(name []byte, colon int) Code {
	if len(w.open) == maxDepth {
		return XMLTooDeep
	}
	e := element{name: name, bound: w.outer}
	space, ok := w.resolve(name[:max(colon, 0)])
	if !ok {
		return XMLNotWellFormed
	}
	parent := document
	if n := len(w.open); n > 0 {
		parent = w.open[n-1].at
	}
	if parent != nowhere {
		e.at, e.text = w.find(parent, space, name[colon+1:])
		if e.text {
			w.value = w.value[:0]
		}
	}
	if len(w.open) == 0 && e.at == nowhere {
		return w.unknown
	}
	w.open = append(w.open, e)
	return w.bounded(e.at)
}

// bounded refuses attributes of a place that are too long to identify anything.
func (w *walker) bounded(at place) Code {
	for i := range w.attrs {
		if at != nowhere && len(w.attrs[i].value) > maxValue {
			return XMLTooDeep
		}
	}
	return ""
}

// find returns the place of a child element, and whether its text is wanted.
func (w *walker) find(parent place, space, local []byte) (to place, text bool) {
	for i := range w.steps {
		s := &w.steps[i]
		if s.from != parent {
			continue
		}
		if s.local == "*" {
			return s.to, s.text
		}
		if s.local == string(local) && (s.space == string(space) || s.space == anySpace) {
			return s.to, s.text
		}
	}
	return nowhere, false
}

// format receives the elements that its steps lead to.
type format interface {
	take(w *walker, at place, ended bool) Code
	finish() Code // called at the end of a well-formed document
}

// read passes the document to f. found is false where the root element, or
// what an envelope holds, is of another format.
func (w *walker) read(f format) (code Code, found bool) {
	for code == "" {
		at, ended, c := w.next()
		switch {
		case c != "":
			code = c
		case at == nowhere:
			return f.finish(), true
		default:
			code = f.take(w, at, ended)
		}
	}
	// A DOCTYPE has the name of the root element, and only cXML has one. So it can show that the
	// document is of another format.
	if code == XMLDTDForbidden && (string(w.doctype) == "cXML") != w.external {
		code = w.unknown
	}
	return code, code != w.unknown
}

// mayBe reports whether the root element may have one of these local names. The first bytes of
// most documents show that, so a chain need not parse them once for each XML extractor.
func (p *payload) mayBe(locals ...string) bool {
	return p.root == nil || slices.Contains(locals, string(p.root))
}

// rootName returns the local name of the root element, or nil if only a full parser could tell.
// It trusts the name in a DOCTYPE only for cXML, because other formats have none.
func rootName(data []byte) []byte {
	for {
		data = bytes.TrimLeft(data, " \t\r\n")
		end := ""
		switch {
		case bytes.HasPrefix(data, []byte("<?")):
			end = "?>"
		case bytes.HasPrefix(data, []byte("<!--")):
			end = "-->"
		case bytes.HasPrefix(data, []byte("<!DOCTYPE ")):
			if name := nameAt(data[len("<!DOCTYPE "):]); string(name) == "cXML" {
				return name
			}
			return nil
		case len(data) > 1 && data[0] == '<':
			return nameAt(data[1:])
		}
		i := bytes.Index(data, []byte(end))
		if end == "" || i < 0 {
			return nil
		}
		data = data[i+len(end):]
	}
}

// nameAt returns the local part of the name that starts data, or nil unless that is complete and in ASCII.
func nameAt(data []byte) []byte {
	start := 0
	for i, c := range data {
		switch {
		case nameOctet(c, i == start):
		case c == ':' && start == 0 && i > 0:
			start = i + 1
		case i > start && (blank(c) || c == '>' || c == '/' || c == '['):
			return data[start:i]
		default:
			return nil
		}
	}
	return nil
}
