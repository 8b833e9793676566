package diff

import (
	"cmp"
	"fmt"
	"hash/maphash"
	"slices"
	"strconv"
	"strings"
	"sync"

	"dedupledger/client"
)

// maxChanges bounds the list of changed fields.
const maxChanges = 100

// The list is in this order, and within a rank in the document's.
const (
	rankBank = iota
	rankPayee
	rankTotal // and the document's number
	rankChanged
	rankAdded // or removed
	rankMoved
	rankRenumbered // one entry for all lines
)

// step is a node on the way to a field.
type step struct {
	*node
	twin  *node // the original's node of a pair that findTwins has made
	nth   int   // among the siblings of its name, from 1; 0 if it is the only one in both documents
	bank  bool
	alone bool // only one document has it
}

// comparison collects the changed fields of two trees.
type comparison struct {
	syntax            syntax
	seed              maphash.Seed
	accounts          func() map[string]bool // of the original
	path              []step
	ranked            [rankRenumbered + 1][]client.FieldChange
	count, renumbered int
	newFile           bool // the copy embeds a file that the original lacks
}

// listChanges lists at most maxChanges, and counts all.
func (r *Result) listChanges(a, b *tree) {
	c := &comparison{syntax: a.syntax, seed: maphash.MakeSeed()}
	c.accounts = sync.OnceValue(func() map[string]bool { return step{node: &a.root}.addAccounts(map[string]bool{}) })
	c.hash(&a.root)
	c.hash(&b.root)
	c.children(a.root.children, b.root.children)
	if c.renumbered > 1 {
		first := &c.ranked[rankRenumbered][0]
		first.Name, first.Where = fmt.Sprintf("Numbers of %d lines", c.renumbered), ""
		first.Old, first.New = first.Old+", …", first.New+", …"
	}
	all := slices.Concat(c.ranked[:]...)
	if r.Changes, r.ChangeCount = all[:min(len(all), maxChanges)], c.count; c.newFile {
		r.Bank, r.finding = client.BankUnchecked, "An embedded file differs, and may show another bank account"+downloadBoth
	}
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

func (c *comparison) children(a, b []*node) {
	if len(a)+len(b) == 0 {
		return
	}
	stepsA, stepsB := numbered(a, b)
	findTwins(stepsA, stepsB)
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
		case p.b.node == nil && p.a.twin != nil: // reported where it is now
		case p.a.node == nil && p.b.twin != nil:
			if c.moved(p.b); p.b.twin.whole != p.b.whole {
				c.compare(pair{step{node: p.b.twin}, p.b})
			}
		case p.b.node == nil && added[p.a.whole] > 0:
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
	c.report(client.FieldMoved, "", "", c.enter(s).movesAccount())
}

func (c *comparison) compare(p pair) {
	a, b, at := p.a.node, p.b.node, p.b
	if b == nil {
		b, at = &node{}, p.a
	} else if a == nil {
		a = &node{}
	}
	at.alone, at.bank = p.a.node == nil || p.b.node == nil, a.hasBankRole()
	c.enter(at)
	defer c.leave()
	before, after := a.value, b.value
	leaves := len(a.children)+len(b.children) == 0
	if before == after && leaves {
		before, after = a.literal(), b.literal()
	}
	if before != after || leaves {
		kind := kindOf(p.a.node != nil, p.b.node != nil)
		c.report(kind, before, after, c.redirects(before, after))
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

func (c *comparison) rank(kind string, isBank bool) int {
	switch n := len(c.path); {
	case isBank && slices.ContainsFunc(c.path, func(s step) bool { return payeeName.MatchString(s.name) }):
		return rankPayee
	case isBank:
		return rankBank
	case kind == client.FieldMoved:
		return rankMoved
	case isTotal(c.syntax, c.path):
		return rankTotal
	case kind != client.FieldChanged:
		return rankAdded
	case n > 1 && lineNumbers.has(c.path[n-2].node, c.path[n-1].node):
		return rankRenumbered
	}
	return rankChanged
}

// report counts a change of the field at c.path, and lists it if its rank has room.
func (c *comparison) report(kind, before, after string, isBank bool) {
	rank := c.rank(kind, isBank)
	if rank == rankRenumbered {
		if c.renumbered++; c.renumbered > 1 {
			return
		}
	}
	c.newFile = c.newFile || strings.Contains(after, embeddedPrefix)
	if c.count++; len(c.ranked[rank]) == maxChanges {
		return
	}
	change := newChange(kind, before, after)
	change.Name, change.Where = describe(c.syntax, c.path)
	if change.BankAccount = isBank; strings.HasPrefix(cmp.Or(after, before), embeddedPrefix) {
		change.Name += strings.TrimSuffix(" "+fileName(c.path), " ")
	}
	c.ranked[rank] = append(c.ranked[rank], change)
}
