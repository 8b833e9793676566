package diff

import (
	"hash/maphash"
	"slices"
	"strconv"
	"strings"

	"github.com/aymanbagabas/go-udiff/lcs"

	"dedupledger/client"
)

// maxChanges bounds the list of changed fields.
const maxChanges = 100

// The list has bank accounts first, then totals, then the other fields in the document's order.
const (
	rankBank = iota
	rankTotal
	rankOther
)

// step is a node on the way to a field.
type step struct {
	*node
	nth  int // among the siblings of its name, from 1; 0 if it is the only one in both documents
	bank bool
}

// comparison collects the changed fields of two trees.
type comparison struct {
	syntax syntax
	seed   maphash.Seed
	path   []step
	ranked [rankOther + 1][]client.FieldChange
	count  int
}

// changedFields returns at most maxChanges, and the number of all.
func changedFields(a, b *tree) ([]client.FieldChange, int) {
	c := &comparison{syntax: a.syntax, seed: maphash.MakeSeed()}
	c.hash(&a.root)
	c.hash(&b.root)
	c.children(a.root.children, b.root.children)
	all := slices.Concat(c.ranked[:]...)
	return all[:min(len(all), maxChanges)], c.count
}

// changedAccounts compares documents that have no fields in common, such as UBL and CII.
func changedAccounts(a, b *tree) []client.FieldChange {
	before, after := accountsOf(&a.root), accountsOf(&b.root)
	if slices.Equal(before, after) {
		return nil
	}
	change := newChange(kindOf(len(before) > 0, len(after) > 0), strings.Join(before, ", "), strings.Join(after, ", "))
	change.Name, change.BankAccount = "IBAN", true
	return []client.FieldChange{change}
}

func (c *comparison) sum(kind nodeKind, name, value string) uint64 {
	return maphash.Comparable(c.seed, struct {
		kind        nodeKind
		name, value string
	}{kind, name, value})
}

func (c *comparison) hash(n *node) {
	n.whole, n.rest = c.sum(n.kind, n.name, n.value), c.sum(n.kind, n.name, "")
	for i, child := range n.children {
		c.hash(child)
		rest := child.whole
		if i == 0 {
			rest = child.rest
		}
		n.whole, n.rest = maphash.Comparable(c.seed, [2]uint64{n.whole, child.whole}), maphash.Comparable(c.seed, [2]uint64{n.rest, rest})
	}
}

// likeness gives equal results for nodes that are the same field, by ever weaker tests. A line
// item is found again if it is equal, if only its number has changed, or by its number.
func (c *comparison) likeness(test int, n *node) uint64 {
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
			sum := c.likeness(test, s.node)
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

func (c *comparison) children(a, b []*node) {
	if len(a)+len(b) == 0 {
		return
	}
	stepsA, stepsB := numbered(a, b)
	pairs := c.align(nil, stepsA, stepsB, 0)
	removed, added := map[uint64]int{}, map[uint64]int{}
	for _, p := range pairs {
		if p.b.node == nil {
			removed[p.a.whole]++
		} else if p.a.node == nil {
			added[p.b.whole]++
		}
	}
	for _, p := range pairs {
		switch {
		case p.b.node == nil && added[p.a.whole] > 0: // reported where it is now
			added[p.a.whole]--
		case p.a.node == nil && removed[p.b.whole] > 0:
			removed[p.b.whole]--
			c.moved(p.b)
		default:
			c.compare(p)
		}
	}
}

func (c *comparison) enter(s step) step {
	parent := step{node: &node{}}
	if len(c.path) > 0 {
		parent = c.path[len(c.path)-1]
	}
	c.path = append(c.path, parent.below(s))
	return c.path[len(c.path)-1]
}

func (c *comparison) leave() { c.path = c.path[:len(c.path)-1] }

func (c *comparison) moved(s step) {
	defer c.leave()
	c.report(client.FieldMoved, "", "", c.enter(s).holdsAccount())
}

func (c *comparison) compare(p pair) {
	a, b, at := p.a.node, p.b.node, p.b
	if b == nil {
		b, at = &node{}, p.a
	} else if a == nil {
		a = &node{}
	}
	at = c.enter(at)
	defer c.leave()
	before, after := a.value, b.value
	leaves := len(a.children)+len(b.children) == 0
	if before == after && leaves {
		before, after = a.literal(), b.literal()
	}
	if before != after || leaves {
		kind := kindOf(p.a.node != nil, p.b.node != nil)
		c.report(kind, before, after, at.bank || !slices.Equal(ibans(before), ibans(after)))
	}
	c.children(a.children, b.children)
}

// literal tells apart JSON values with the same text, such as 1 and "1".
func (n *node) literal() string {
	switch n.kind {
	case quoted:
		return strconv.Quote(n.value)
	case array:
		return "[]"
	case object:
		return "{}"
	default:
		return n.value
	}
}

func kindOf(before, after bool) string {
	switch {
	case !before:
		return client.FieldAdded
	case !after:
		return client.FieldRemoved
	}
	return client.FieldChanged
}

// report counts a change of the field at c.path, and lists it if its rank has room.
func (c *comparison) report(kind, before, after string, isBank bool) {
	c.count++
	rank := rankOther
	if len(c.ranked[rankBank]) == maxChanges {
		return
	}
	if isBank {
		rank = rankBank
	} else if isTotal(c.syntax, c.path) {
		rank = rankTotal
	}
	if len(c.ranked[rank]) < maxChanges {
		change := newChange(kind, before, after)
		change.Name, change.Where = describe(c.syntax, c.path)
		change.BankAccount = rank == rankBank
		c.ranked[rank] = append(c.ranked[rank], change)
	}
}
