package diff

import (
	"strconv"
	"strings"

	"dedupledger/internal/keys/doctype"
)

// declaredAccounts returns the fields that the document's type names as its accounts. text is what
// the tree was parsed from.
func (t *tree) declaredAccounts(text string, types *doctype.Catalog) (all []*node) {
	if t.syntax != asXML && t.syntax != asJSON {
		return nil
	}

	text = strings.TrimLeft(text, space)
	if strings.HasPrefix(text, "<?xml") { // it is already decoded
		_, text, _ = strings.Cut(text, "?>")
	}
	d := types.Read([]byte(text))
	if d == nil {
		return nil
	}

	for _, steps := range d.Type.Accounts() {
		all = t.root.appendAt(all, steps)
	}
	return all
}

// appendAt appends the nodes to which the steps of a path lead.
func (n *node) appendAt(all []*node, steps []string) []*node {
	if len(steps) == 0 {
		return append(all, n)
	}

	for i, child := range n.children {
		name := child.name
		if n.kind == array {
			name = strconv.Itoa(i)
		} else if child.kind == attribute {
			name = "@" + name
		}

		if steps[0] == name || steps[0] == "*" && child.kind != attribute {
			all = child.appendAt(all, steps[1:])
		}
	}
	return all
}
