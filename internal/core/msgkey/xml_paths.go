package msgkey

import (
	"slices"
	"strings"
)

// Limits of path queries. The first two keep the number of places below 256.
const (
	maxPaths       = 16
	maxPathDepth   = 15
	maxOccurrences = 1000 // of one path
)

// pathQuery reads values by absolute paths of local names, such as /Order/Head/@id.
type pathQuery struct {
	steps   []step
	targets []source // one for each path
}

// checkPaths validates configured paths.
func checkPaths(paths []string) error {
	for i, path := range paths {
		names := strings.Split(path, "/")
		why := ""
		switch {
		case i == maxPaths || len(names) > maxPathDepth+1:
			why = "write at most 16 paths of at most 15 names"
		case !validPath(names):
			why = "write element names from the root without prefixes, as /Order/Head/Number or /Order/@id"
		case names[1] != strings.Split(paths[0], "/")[1]:
			why = "all paths must have the same root; /* matches any"
		case slices.ContainsFunc(paths, func(o string) bool { return strings.HasPrefix(o, path+"/") && !strings.Contains(o, "@") }):
			why = "contains the element of another path; name elements that hold text"
		}
		if why != "" {
			return &OptionError{"XMLPaths", path, why}
		}
	}
	return nil
}

func validPath(names []string) bool {
	for i, name := range names[1:] {
		if i > 0 && i == len(names)-2 {
			name = strings.TrimPrefix(name, "@")
		}
		w := walker{data: []byte(name + " ")}
		if read, colon, ok := w.qualifiedName(); (!ok || colon >= 0 || string(read) != name) && (i > 0 || name != "*") {
			return false
		}
	}
	return len(names) > 1 && names[0] == ""
}

// newPathQuery compiles valid paths into walker steps.
func newPathQuery(paths ...string) *pathQuery {
	q := &pathQuery{}
	next := firstOwn
	for _, path := range paths {
		elements, attribute, _ := strings.Cut(path[1:], "/@")
		at, i := document, 0
		for name := range strings.SplitSeq(elements, "/") {
			if i = slices.IndexFunc(q.steps, func(s step) bool { return s.from == at && s.local == name }); i < 0 {
				i, q.steps = len(q.steps), append(q.steps, step{from: at, space: anySpace, local: name, to: next})
				next++
			}
			at = q.steps[i].to
		}
		q.steps[i].text = q.steps[i].text || attribute == ""
		q.targets = append(q.targets, source{at, attribute})
	}
	return q
}

// pathValues holds the occurrences of each path in one document.
type pathValues struct {
	targets []source
	root    string
	values  []Field
	// repeated is the code for a second occurrence, or "" to allow it.
	repeated Code
}

func (q *pathQuery) read(data []byte, repeated Code) (*pathValues, Code) {
	v := &pathValues{targets: q.targets, values: make([]Field, len(q.targets)), repeated: repeated}
	w := newWalker(data, q.steps, XMLUnknownRoot)
	w.external = true
	code, _ := w.read(v)
	return v, code
}

func (v *pathValues) take(w *walker, at place, ended bool) Code {
	if v.root == "" {
		v.root = string(w.decoded(w.rawAttr("*")))
	}
	for i, t := range v.targets {
		switch {
		case t.at != at || ended != (t.attribute == ""):
		case len(v.values[i]) > 0 && v.repeated != "":
			return v.repeated
		case len(v.values[i]) == maxOccurrences:
			return XMLTooDeep
		case ended:
			w.value = w.content() // another target may read it again
			v.values[i] = append(v.values[i], string(w.value))
		default:
			v.values[i] = append(v.values[i], string(w.attr(t.attribute)))
		}
	}
	return ""
}

func (*pathValues) finish() Code { return "" }

// fromXML extracts xml:{root element}/{value}/{value}… using XMLPaths.
func fromXML(_ *Message, p payload, with *settings) (Found, Code, bool) {
	if with.paths == nil {
		return Found{}, KeyNotFound, false // auto, without paths
	}
	v, code := with.paths.read(p.data, "")
	if code != "" {
		return Found{}, code, code != XMLUnknownRoot
	}
	fields := []Field{{v.root}}
	for _, values := range v.values {
		switch values = slices.Compact(values); {
		case len(values) > 1: // a key from the first would hide the other documents
			return Found{}, XMLRepeatedPath, true
		case values.missing():
			return Found{}, XMLPathNotFound, true
		}
		fields = append(fields, values)
	}
	return newKey(XML, fields...), "", true
}

func (f Field) missing() bool { return len(f) == 0 || slices.Contains(f, "") }
