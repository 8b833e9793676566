package doctype

import (
	"strings"

	"dedupledger/internal/core/msgkey"
)

// Limits of an outline.
const (
	maxOutlineFields = 2000
	maxOutlinePath   = 300
	maxSamples       = 3
)

// Outline lists the fields of any XML or JSON file.
type Outline struct {
	// Values counts the fields that have a value.
	Values int

	root, namespace string   // of XML
	paths           []string // in the file's order
	found           values

	files     int
	filesWith map[string]int      // by path
	samples   map[string][]string // by path: different values of the first files
}

// OutlineOf returns nil unless the value is well-formed XML or JSON.
func OutlineOf(value []byte) *Outline {
	r := outlineReader{Outline: &Outline{found: values{}, files: 1, filesWith: map[string]int{}, samples: map[string][]string{}}}
	if !msgkey.Walk(value, &r) {
		return nil
	}
	return r.Outline
}

type outlineReader struct {
	*Outline
	open []string // paths
}

var escape = strings.NewReplacer("~", "~0", "/", "~1")

// Enter implements msgkey.Visitor.
func (r *outlineReader) Enter(name, namespace []byte) bool {
	var path string
	switch {
	case len(r.open) > 0 && len(name) > 0 && strings.Trim(string(name), digits) == "":
		path = r.open[len(r.open)-1] + "/" + anyName
	case len(r.open) > 0:
		path = r.open[len(r.open)-1] + "/" + escape.Replace(string(name))
	case len(name) > 0:
		r.root = string(name)
		r.namespace = string(namespace[:min(len(namespace), maxNamespace)])
		path = "/" + r.root
	}

	if len(path) > maxOutlinePath {
		return false
	}
	r.open = append(r.open, path)
	return true
}

// Text implements msgkey.Visitor.
func (r *outlineReader) Text(written []byte) {
	text := collapsed(string(written[:min(len(written), maxValue)]))
	if text == "" {
		return
	}

	r.Values++
	path := r.open[len(r.open)-1]
	if !r.found.lacks(path) {
		r.found[path] = value{several: true}
	} else if len(r.paths) < maxOutlineFields {
		r.found[path] = value{first: text}
		r.filesWith[path] = 1
		r.samples[path] = []string{text}
		r.paths = append(r.paths, path)
	}
}

// Leave implements msgkey.Visitor.
func (r *outlineReader) Leave() { r.open = r.open[:len(r.open)-1] }
