package doctype

import (
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"dedupledger/internal/core/msgkey"
)

// maxValue bounds an identifying value. A longer one counts as missing.
const maxValue = 4096

// Read returns the document in a file, or nil if the file is malformed or has none of the types.
func (c *Catalog) Read(value []byte) *Document {
	r := reader{catalog: c}

	var t *Type
	switch {
	case !msgkey.Walk(value, &r):
		t = c.textType(value)
	case r.xmlType != nil:
		t = r.xmlType
	default:
		t = c.jsonType(r.found)
	}

	switch {
	case t != nil:
		return t.document(value, r.found)
	case c.version < msgkey.Version7:
		return nil
	case c.nacha != nil && c.nacha.readsAsNACHA(value):
		return c.nacha.readNACHA(value)
	}
	return ReadIDoc(value, unnumberedIDoc(value))
}

// values has what a file holds at each path. A condition that it meets has an empty entry.
type values map[string]value

type value struct {
	first   string
	several bool // different ones
}

func (v values) lacks(condition string) bool {
	_, found := v[condition]
	return !found
}

// of returns the value of the first alternative that has a usable one.
func (v values) of(f field, usable func(string) bool) value {
	for _, path := range f {
		if found := v[path]; found.several || usable(found.first) {
			return found
		}
	}
	return value{}
}

// reader is the msgkey.Visitor that collects a file's values.
type reader struct {
	catalog *Catalog
	xmlType *Type
	found   values

	open  []openField
	nodes []*pathTree // of all open fields; with * a field can have several
	text  []byte      // likewise
}

// openField says where a field's nodes and text start in the reader.
type openField struct {
	nodes, text int
	wanted      bool
}

// Enter implements msgkey.Visitor.
func (r *reader) Enter(name, namespace []byte) bool {
	parents := 0
	if len(r.open) > 0 {
		parents = r.open[len(r.open)-1].nodes
	} else if !r.start(name, namespace) {
		return false
	}

	own := len(r.nodes)
	isAttribute := r.xmlType != nil && name[0] == '@'
	for _, parent := range r.nodes[parents:own] {
		if n := parent.named[string(name)]; n != nil {
			r.nodes = append(r.nodes, n)
		}
		if n := parent.named[anyName]; n != nil && !isAttribute && string(name) != anyName {
			r.nodes = append(r.nodes, n)
		}
	}
	if len(r.nodes) == own {
		return false
	}

	wanted := slices.ContainsFunc(r.nodes[own:], func(n *pathTree) bool { return n.path != "" })
	r.open = append(r.open, openField{nodes: own, text: len(r.text), wanted: wanted})
	return true
}

// start chooses the paths by the root.
func (r *reader) start(root, namespace []byte) bool {
	if r.found != nil { // a second document in one envelope
		return r.catalog.xmlType(root, namespace) == r.xmlType
	}

	paths := r.catalog.jsonPaths
	if len(root) > 0 {
		if r.xmlType = r.catalog.xmlType(root, namespace); r.xmlType == nil {
			return false
		}
		paths = r.xmlType.paths
	}
	if paths.named == nil {
		return false
	}

	const usualDepth = 8
	r.found = values{}
	r.open = make([]openField, 0, usualDepth)
	r.nodes = append(make([]*pathTree, 0, usualDepth), paths)
	return true
}

// Text implements msgkey.Visitor.
func (r *reader) Text(text []byte) {
	if f := r.open[len(r.open)-1]; f.wanted {
		room := maxValue + 1 - len(r.text[f.text:])
		r.text = append(r.text, text[:min(len(text), room)]...)
	}
}

// Leave implements msgkey.Visitor.
func (r *reader) Leave() {
	f := r.open[len(r.open)-1]
	for _, n := range r.nodes[f.nodes:] {
		if n.path != "" {
			r.note(n, r.text[f.text:])
		}
	}

	r.open = r.open[:len(r.open)-1]
	r.nodes = r.nodes[:f.nodes]
	r.text = r.text[:f.text]
}

func (r *reader) note(n *pathTree, written []byte) {
	var text string
	if len(written) <= maxValue {
		text = collapsed(string(written))
	}

	v := r.found[n.path]
	if v.first == "" {
		v.first = text
	} else if text != "" && text != v.first {
		v.several = true
	}
	r.found[n.path] = v

	if condition, met := n.conditions[text]; met {
		r.found[condition] = value{}
	}
}

// collapsed trims white space, and makes one space of each run within. It also composes accents.
func collapsed(text string) string { return norm.NFC.String(strings.Join(strings.Fields(text), " ")) }
