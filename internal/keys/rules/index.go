package rules

import (
	"maps"
	"math/bits"
	"slices"
	"strings"
)

// bitset holds rule numbers.
type bitset []uint64

func newBitset(n int) bitset { return make(bitset, (n+63)/64) }

func (b bitset) add(i int)      { b[i/64] |= 1 << (i % 64) }
func (b bitset) has(i int) bool { return b[i/64]&(1<<(i%64)) != 0 }

// manyRules is how many rules of one prefix make a bitset worth its memory.
const manyRules = 32

// prefixIndex finds the rules whose key glob's literal prefix matches a key, without
// scanning the rules of hundreds of partners.
//
// Prefixes are sorted. Every prefix of the key is also a prefix of the last entry ≤ the
// key, because strings between p and p+x start with p. So a binary search followed by a
// walk up the parents (each entry's longest proper prefix) finds them all.
type prefixIndex struct {
	prefixes []string
	entries  []prefixEntry
	rules    []int          // the rule numbers of one entry after another, each ascending
	many     map[int]bitset // the same by entry, where it has more than manyRules
}

// prefixEntry has no pointers for the GC to scan, because every replaced set has its own index.
type prefixEntry struct {
	parent   int // or -1
	from, to int // in prefixIndex.rules
}

// newKeyIndex indexes each alternative by prefix, or by n-gram if many share its prefix.
func newKeyIndex(keys []glob) (prefixIndex, *gramIndex) {
	alike := map[string]int{}
	for _, g := range keys {
		for _, a := range g {
			alike[a.prefix]++
		}
	}
	var literals []string
	var rules []int
	byPrefix := make([]glob, len(keys))
	for i, g := range keys {
		for _, a := range g {
			if alike[a.prefix] > manyRules && len(a.literal) >= gramLength {
				literals, rules = append(literals, a.literal), append(rules, i)
			} else {
				byPrefix[i] = append(byPrefix[i], a)
			}
		}
	}
	return newPrefixIndex(byPrefix), newGramIndex(literals, rules)
}

func newPrefixIndex(keys []glob) prefixIndex {
	rules := map[string][]int{}
	for i, g := range keys {
		for _, a := range g {
			if at := rules[a.prefix]; len(at) == 0 || at[len(at)-1] != i {
				rules[a.prefix] = append(at, i)
			}
		}
	}
	x := prefixIndex{prefixes: slices.Sorted(maps.Keys(rules)), many: map[int]bitset{}}
	for i, p := range x.prefixes {
		from := len(x.rules)
		x.rules = append(x.rules, rules[p]...)
		x.entries = append(x.entries, prefixEntry{parent: x.beginning(p, i-1), from: from, to: len(x.rules)})
		if len(rules[p]) > manyRules {
			x.many[i] = newBitset(len(keys))
			for _, rule := range rules[p] {
				x.many[i].add(rule)
			}
		}
	}
	return x
}

// find is the entry of the longest prefix that key begins with, or -1.
func (x *prefixIndex) find(key string) int {
	at, exact := slices.BinarySearch(x.prefixes, key)
	if exact {
		return at
	}
	return x.beginning(key, at-1)
}

// beginning walks from entry at over its parents to one that key begins with.
func (x *prefixIndex) beginning(key string, at int) int {
	for at >= 0 && !strings.HasPrefix(key, x.prefixes[at]) {
		at = x.entries[at].parent
	}
	return at
}

// each calls visit with the rules of entry at that are also in among, in
// ascending order, until it answers false.
func (x *prefixIndex) each(at int, among bitset, visit func(rule int) bool) {
	if e := x.entries[at]; e.to-e.from <= manyRules {
		for _, rule := range x.rules[e.from:e.to] {
			if among.has(rule) && !visit(rule) {
				return
			}
		}
		return
	}
	for w, word := range x.many[at] {
		for word &= among[w]; word != 0; word &= word - 1 {
			if !visit(w*64 + bits.TrailingZeros64(word)) {
				return
			}
		}
	}
}
