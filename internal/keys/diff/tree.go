package diff

import (
	"encoding/json"
	"encoding/xml"
	"errors"
	"io"
	"slices"
	"strings"

	"dedupledger/internal/core/edi"
)

// A document beyond these limits is compared by lines.
const (
	maxNodes = 300_000
	maxDepth = 100
)

// syntax says how a document was split into fields.
type syntax string

const (
	asLines   syntax = "text"
	asNACHA   syntax = "NACHA"
	asXML     syntax = "XML"
	asJSON    syntax = "JSON"
	asEDIFACT syntax = edi.EDIFACT
	asX12     syntax = edi.X12
	asHL7     syntax = edi.HL7
)

type nodeKind uint8

const (
	plain nodeKind = iota
	attribute
	quoted // a JSON string
	array
	object
	segment
	loop // segments that belong together, such as an invoice line
)

// node is a field, or a part of a document that holds fields. The items of an array have no name.
type node struct {
	name, value string
	children    []*node
	// whole is the hash of the node. rest leaves out its first value, which in a line item
	// is the line's number.
	whole, rest uint64
	// unnumbered leaves out all line numbers. identifier is the hash of the first one below, or 0.
	unnumbered, identifier uint64
	kind                   nodeKind
	declared               bool // its type names it as an account
}

// tree is a document's fields, without its envelope.
type tree struct {
	syntax syntax
	root   node
	nodes  int
}

func (t *tree) add(parent *node, kind nodeKind, name, value string) *node {
	n := &node{kind: kind, name: name, value: value}
	if t.nodes++; !t.full() {
		parent.children = append(parent.children, n)
	}
	return n
}

func (t *tree) full() bool { return t.nodes > maxNodes }

// parse returns nil for plain text, and for a document that is malformed or too complex.
func parse(text string) *tree {
	t, body := &tree{}, strings.TrimLeft(text, space)
	var ok bool
	switch found, mailbox := edi.Detect(body); {
	case found != "":
		for _, account := range accountsIn(mailbox) { // the rest of these lines is envelope
			t.add(&t.root, plain, "Bank account", account)
		}
		t.syntax, ok = syntax(found), t.readEDI(body)
	case strings.HasPrefix(body, "<"):
		t.syntax, ok = asXML, t.readXML(body)
	case strings.HasPrefix(body, "{"), strings.HasPrefix(body, "["):
		d := json.NewDecoder(strings.NewReader(body))
		d.UseNumber()
		t.syntax, ok = asJSON, json.Valid([]byte(body)) && t.readJSON(d, &t.root, "", 0)
	}
	if !ok || t.full() {
		return nil
	}
	return t
}

const lineName = "Line"

// lineTree has a field for each line.
func lineTree(lines []string) *tree {
	t := &tree{syntax: asLines}
	for i := 0; i < len(lines) && !t.full(); i++ {
		t.add(&t.root, plain, lineName, strings.Trim(lines[i], space))
	}
	return t
}

func newXMLDecoder(text string) *xml.Decoder {
	d := xml.NewDecoder(strings.NewReader(text))
	d.Strict = false
	d.CharsetReader = func(_ string, r io.Reader) (io.Reader, error) { return r, nil } // already decoded
	return d
}

// readXML goes by local names, so that a change of prefixes changes no field.
func (t *tree) readXML(text string) bool {
	d, open := newXMLDecoder(text), []*node{&t.root}
	var chars []byte
	for !t.full() && len(open) <= maxDepth {
		token, err := d.RawToken()
		parent := open[len(open)-1]
		if err != nil {
			t.addText(parent, chars)
			return errors.Is(err, io.EOF) && len(open) == 1
		}
		switch token := token.(type) {
		case xml.CharData:
			chars = append(chars, token...)
		case xml.StartElement:
			t.addText(parent, chars)
			open, chars = append(open, t.addElement(parent, token)), chars[:0]
		case xml.EndElement:
			if len(open) == 1 || token.Name.Local != parent.name {
				return false
			}
			if n := len(parent.children); n > 0 && parent.children[n-1].kind != attribute {
				t.addText(parent, chars)
			} else {
				parent.value = strings.Trim(string(chars), space)
			}
			open, chars = open[:len(open)-1], chars[:0]
		}
	}
	return false
}

func (t *tree) addElement(parent *node, start xml.StartElement) *node {
	e := t.add(parent, plain, start.Name.Local, "")
	for _, a := range start.Attr {
		if a.Name.Space != "xmlns" && a.Name.Local != "xmlns" && a.Name.Local != "schemaLocation" {
			t.add(e, attribute, a.Name.Local, a.Value)
		}
	}
	e.sortChildren()
	return e
}

// addText adds text that stands beside elements.
func (t *tree) addText(parent *node, chars []byte) {
	if text := strings.Trim(string(chars), space); text != "" {
		t.add(parent, attribute, "text", text)
	}
}

// sortChildren is for attributes and members, whose order means nothing.
func (n *node) sortChildren() {
	slices.SortStableFunc(n.children, func(a, b *node) int { return strings.Compare(a.name, b.name) })
}

// readJSON reads one value of valid JSON. It keeps numbers as written, and repeated members.
func (t *tree) readJSON(d *json.Decoder, parent *node, name string, depth int) bool {
	token, err := d.Token()
	if err != nil || depth > maxDepth || t.full() {
		return false
	}
	switch token := token.(type) {
	case json.Delim:
		if token == '[' {
			return t.readMembers(d, t.add(parent, array, name, ""), depth)
		}
		return t.readMembers(d, t.add(parent, object, name, ""), depth)
	case string:
		t.add(parent, quoted, name, token)
	default:
		literal, _ := json.Marshal(token) // a number, a boolean or null
		t.add(parent, plain, name, string(literal))
	}
	return true
}

func (t *tree) readMembers(d *json.Decoder, n *node, depth int) bool {
	for d.More() {
		var name string
		if n.kind == object {
			token, _ := d.Token() // the value's read fails too
			name, _ = token.(string)
		}
		if !t.readJSON(d, n, name, depth+1) {
			return false
		}
	}
	if n.kind == object {
		n.sortChildren()
	}
	_, err := d.Token()
	return err == nil
}

// kind is the syntax, or for XML the root element. Only documents of one kind share fields.
func (t *tree) kind() string {
	if t.syntax == asXML && len(t.root.children) > 0 {
		root := t.root.children[0]
		isBiller := func(n *node) bool { return n.name == "Biller" }
		if root.name == "Invoice" && slices.ContainsFunc(root.children, isBiller) { // UBL has that root too
			return "ebInterface"
		}
		return shorten(root.name, maxName)
	}
	return string(t.syntax)
}
