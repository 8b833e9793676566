package doctype

import (
	"regexp"
	"slices"
	"strings"
)

// anyName in a path stands for one element, member or item.
const anyName = "*"

var (
	xmlName  = regexp.MustCompile(`^[\pL_][\pL\pN\pM._-]*$`)
	unescape = strings.NewReplacer("~1", "/", "~0", "~")
)

// namesOf splits a path into its steps.
func namesOf(path string) []string {
	names := strings.Split(path, "/")[1:]
	for i := range names {
		names[i] = unescape.Replace(names[i])
	}
	return names
}

// stepsOf is namesOf with the nameless root of JSON.
func (t *Type) stepsOf(path string) []string {
	if t.roots == nil {
		path = "/" + path
	}
	return namesOf(path)
}

// wrongPath returns why a path can find nothing in the type's files, or "".
func (t *Type) wrongPath(path string) string {
	names := namesOf(path)
	switch {
	case t.starts != nil:
		return "only XML and JSON have paths; remove this, and write class: once or state"
	case !strings.HasPrefix(path, "/") || slices.Contains(names, ""):
		return "write every step from the root, as /Invoice/Head/Number in XML or /head/number in JSON"
	case strings.ContainsAny(path, "[]="):
		return "a path has no conditions or brackets; write a JSON index as /lines/0, and any step as *"
	case strings.Contains(path, " /") || strings.Contains(path, ",/"):
		return `write several paths as a list, [/a, /b], and alternatives as "/a | /b"`
	case t.roots == nil:
		return ""
	case len(names) < 2 || names[0] != anyName && !slices.Contains(t.roots, names[0]):
		return "name an element or attribute below the root, as /" + t.roots[0] + "/Number"
	}

	for i, name := range names {
		if i == len(names)-1 {
			name = strings.TrimPrefix(name, "@")
		}
		if names[i] != anyName && !xmlName.MatchString(name) {
			return "write names without prefixes, and an attribute last, as /" + t.roots[0] + "/Head/@id"
		}
	}
	return ""
}

// contains reports whether the field at inner can lie at or below outer.
func contains(outer, inner string) bool {
	a, b := namesOf(outer), namesOf(inner)
	return len(a) <= len(b) && slices.EqualFunc(a, b[:len(a)], func(x, y string) bool {
		return x == y || x == anyName && y[0] != '@' || y == anyName && x[0] != '@'
	})
}

// Accounts returns the steps to each field that says where money goes. The first step in JSON has no name.
func (t *Type) Accounts() (all [][]string) {
	for _, path := range t.accounts {
		all = append(all, t.stepsOf(path))
	}
	return all
}

// pathTree holds many paths, so that one pass over a file finds them all.
type pathTree struct {
	named      map[string]*pathTree
	path       string            // if one ends here
	conditions map[string]string // path=value, by value
}

func (n *pathTree) child(name string) *pathTree {
	if n.named == nil {
		n.named = map[string]*pathTree{}
	}
	if n.named[name] == nil {
		n.named[name] = &pathTree{}
	}
	return n.named[name]
}

// addPathsTo adds all that recognises and identifies the type's files.
func (t *Type) addPathsTo(tree *pathTree) {
	for _, root := range t.roots {
		tree.child(root)
	}

	fields := slices.Concat(t.issuer, t.series, t.number, []field{t.date, t.members, t.change})
	for _, condition := range slices.Concat(fields...) {
		path, value, compares := strings.Cut(condition, "=")
		n := tree
		for _, name := range t.stepsOf(path) {
			n = n.child(name)
		}

		if n.path == "" {
			n.path = path
			n.conditions = map[string]string{}
		}
		if compares {
			n.conditions[value] = condition
		}
	}
}
