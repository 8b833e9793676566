package diff

import (
	"slices"
	"strings"

	"dedupledger/client"
)

const changeNote = "An order change is not a whole order, so the two are not compared field by field."

// SameFields reports whether all fields were compared, and are equal.
func (r Result) SameFields() bool {
	return r.ChangeCount == 0 && r.Bank == client.BankUnchanged && r.finding != changeNote
}

// keepComparable reduces a comparison to its bank accounts and the copy's own text if either side is
// an order change, unless both are the same change. Otherwise each untouched line would be "removed".
func (r *Result) keepComparable(a, b *tree, resent string) {
	if slices.Equal(a.orderChanges(), b.orderChanges()) {
		return
	}
	r.Changes = slices.DeleteFunc(r.Changes, func(c client.FieldChange) bool { return !c.BankAccount || c.Kind == client.FieldRemoved })
	r.ChangeCount, r.finding = len(r.Changes), changeNote
	shown := Show(&Document{text: resent})
	for i := range shown.Rows {
		shown.Rows[i].Changed = true
	}
	r.Rows, r.Notes, r.Incomplete = shown.Rows, shown.Notes, shown.Incomplete
}

// orderChanges identifies each order change of a file, by its own number and those of its lines.
func (t *tree) orderChanges() (ids []string) {
	for _, m := range t.root.children {
		isChange := slices.Contains([]string{"ORDCHG", "860", "876"}, m.valueAt("UNH/2")+m.valueAt("ST/1")) ||
			m.valueAt("UNH/2") == "ORDERS" && (m.valueAt("BGM/1") == "230" || slices.Contains([]string{"2", "3", "4"}, m.valueAt("BGM/3"))) || // addition, deletion, change
			t.syntax == asXML && (m.name == "OrderChange" || m.name == "OrderCancellation")
		if !isChange {
			continue
		}
		ids = append(ids, m.name)
		for _, part := range append([]*node{m}, m.children...) {
			for _, path := range []string{"BGM/2", "BCH/5", "G92/2", "ID", "SequenceNumberID", "LIN/1", "LIN/3", "POC/1", "LineItem/ID"} {
				if value := part.valueAt(path); value != "" {
					ids = append(ids, value)
				}
			}
		}
	}
	return ids
}

// valueAt returns the value of the first node at a path of names, or "".
func (n *node) valueAt(path string) string {
	for name := range strings.SplitSeq(path, "/") {
		i := slices.IndexFunc(n.children, func(c *node) bool { return c.name == name })
		if i < 0 {
			return ""
		}
		n = n.children[i]
	}
	return n.value
}
