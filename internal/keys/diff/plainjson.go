package diff

import (
	"slices"
	"strings"

	"dedupledger/internal/keys/doctype"
)

// isPlainJSON reports whether a tree is JSON of no declared type. That is an ordinary message and no invoice,
// so nobody is warned that it may hide an account. text is what the tree was parsed from.
func (t *tree) isPlainJSON(text string, types *doctype.Catalog) bool {
	return t.syntax == asJSON && types.Read([]byte(strings.TrimLeft(text, space))) == nil
}

// namesNoAccount reports whether the document is plain JSON without an account, and without a file that could show one.
func (d *Document) namesNoAccount() bool {
	if d.why != "" || len(d.otherFiles()) > 0 {
		return false
	}

	t := parseWith(d.inner, d.types)
	return t != nil && !t.full() && t.isPlainJSON(d.inner, d.types) && !t.showsAccounts(d.inner) && !t.root.embedsFile()
}

func (n *node) embedsFile() bool {
	return strings.Contains(n.value, embeddedPrefix) || slices.ContainsFunc(n.children, (*node).embedsFile)
}
