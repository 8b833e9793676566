package diff

import (
	"cmp"
	"hash/maphash"
	"strings"

	"github.com/aymanbagabas/go-udiff/lcs"
)

// Fields by name, or by parent and name.
var (
	lineNumbers = setOf(`LIN/1 SEQ/2 IT1/1 PO1/1 POC/1 LX/1 HL/1 HL/2 OBX/1 InvoiceLine/ID CreditNoteLine/ID DespatchLine/ID LineItem/ID
		AssociatedDocumentLineDocument/LineID NumeroLinea NrWierszaFa POSEX invoiceLineNumber lineNumber lineNo line_number line_no`)
	// identifiers tell a message, a payment or a line item from its siblings.
	identifiers = setOf(`BGM/2 BIG/2 BEG/3 BSN/2 B3/2 TRN/2 CLM/1 CLP/1 RMR/2 RFF+CR/1.2 RFF+PQ/1.2 LIN/3 PIA+5/2 IT1/7 PO1/7 OBX/3
		Item/Name SpecifiedTradeProduct/Name Numero Descrizione P_7 IDTNR SupplierPartID EndToEndId sku invoiceNumber`)
)

type fieldSet map[[2]string]bool

func setOf(paths string) fieldSet {
	set := fieldSet{}
	for path := range strings.FieldsSeq(paths) {
		at := strings.IndexByte(path, '/')
		set[[2]string{path[:max(at, 0)], path[at+1:]}] = true
	}
	return set
}

func (s fieldSet) has(parent, n *node) bool {
	return len(n.children) == 0 && (s[[2]string{parent.name, n.name}] || s[[2]string{"", n.name}])
}

// isGroup reports whether a node means the same wherever it stands among its siblings.
func (n *node) isGroup() bool { return n.kind != segment && len(n.children) > 0 }

func (c *comparison) sum(kind nodeKind, name, value string) uint64 {
	return maphash.Comparable(c.seed, struct {
		kind        nodeKind
		name, value string
	}{kind, name, value})
}

func (c *comparison) hash(n *node) {
	n.whole, n.rest = c.sum(n.kind, n.name, n.value), c.sum(n.kind, n.name, "")
	n.unnumbered = n.whole
	for i, child := range n.children {
		c.hash(child)
		if identifiers.has(n, child) {
			child.identifier = child.whole
		}
		if n.identifier = cmp.Or(n.identifier, child.identifier); !lineNumbers.has(n, child) {
			n.unnumbered = maphash.Comparable(c.seed, [2]uint64{n.unnumbered, child.unnumbered})
		}
		rest := child.whole
		if i == 0 {
			rest = child.rest
		}
		n.whole, n.rest = maphash.Comparable(c.seed, [2]uint64{n.whole, child.whole}), maphash.Comparable(c.seed, [2]uint64{n.rest, rest})
	}
}

// likeness gives equal results for nodes that are the same field, by ever weaker tests. A line
// item is found again if it is equal, if only its number has changed, or by its number.
func (c *comparison) likeness(test int, s step) uint64 {
	if s.twin != nil {
		return maphash.Comparable(c.seed, s.twin)
	}
	n := s.node
	switch test {
	case 0:
		return n.whole
	case 1:
		return n.rest
	case 2:
		first := n
		for len(first.children) > 0 && first.value == "" {
			first = first.children[0]
		}
		return c.sum(plain, n.name, first.value)
	}
	return c.sum(plain, n.name, "")
}

const likenesses = 4

// pair is a field in both documents, or in one if a node is nil.
type pair struct{ a, b step }

// align keeps the order of both lists, because in EDI a segment's place gives it its meaning.
func (c *comparison) align(pairs []pair, a, b []step, test int) []pair {
	if len(a) == 0 || len(b) == 0 || test == likenesses {
		for _, s := range a {
			pairs = append(pairs, pair{a: s})
		}
		for _, s := range b {
			pairs = append(pairs, pair{b: s})
		}
		return pairs
	}
	symbols := map[uint64]rune{}
	spell := func(steps []step) []rune {
		text := make([]rune, len(steps))
		for i, s := range steps {
			sum := c.likeness(test, s)
			if symbols[sum] == 0 {
				symbols[sum] = rune(len(symbols) + 1) //nolint:gosec // at most twice maxNodes
			}
			text[i] = symbols[sum]
		}
		return text
	}
	i, j := 0, 0
	for _, d := range append(lcs.DiffRunes(spell(a), spell(b)), lcs.Diff{Start: len(a), End: len(a), ReplStart: len(b), ReplEnd: len(b)}) {
		for ; i < d.Start; i, j = i+1, j+1 {
			if a[i].whole != b[j].whole {
				pairs = append(pairs, pair{a[i], b[j]})
			}
		}
		pairs, i, j = c.align(pairs, a[i:d.End], b[j:d.ReplEnd], test+1), d.End, d.ReplEnd
	}
	return pairs
}

// numbered numbers the nodes whose name repeats in either list.
func numbered(a, b []*node) (stepsA, stepsB []step) {
	repeated := map[string]bool{}
	number := func(nodes []*node) []step {
		steps, counts := make([]step, len(nodes)), map[string]int{}
		for i, n := range nodes {
			counts[n.name]++
			steps[i], repeated[n.name] = step{node: n, nth: counts[n.name]}, repeated[n.name] || counts[n.name] > 1
		}
		return steps
	}
	stepsA, stepsB = number(a), number(b)
	for _, steps := range [][]step{stepsA, stepsB} {
		for i, s := range steps {
			if !repeated[s.name] {
				steps[i].nth = 0
			}
		}
	}
	return stepsA, stepsB
}

// findTwins pairs the groups that are unmistakably the same, in any order: those that are equal
// but for line numbers, and then those with one identifier.
func findTwins(a, b []step) {
	for _, keyOf := range []func(*node) uint64{func(n *node) uint64 { return n.unnumbered }, func(n *node) uint64 { return n.identifier }} {
		inB := singleGroups(b, keyOf)
		for key, first := range singleGroups(a, keyOf) {
			if second := inB[key]; first != nil && second != nil && first.name == second.name {
				first.twin, second.twin = first.node, first.node
			}
		}
	}
}

// singleGroups indexes the groups without a twin. A key that several have maps to nil.
func singleGroups(steps []step, keyOf func(*node) uint64) map[uint64]*step {
	all := map[uint64]*step{}
	for i, s := range steps {
		if key := keyOf(s.node); s.isGroup() && s.twin == nil && key != 0 {
			if _, taken := all[key]; taken {
				all[key] = nil
			} else {
				all[key] = &steps[i]
			}
		}
	}
	return all
}
