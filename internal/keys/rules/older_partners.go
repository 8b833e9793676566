package rules

import (
	"slices"
	"sync"
)

// A rule with key applies to one partner, usually in every scope. If none of a record's keys matches
// its glob, the record is read in the same way with and without that rule. So after such a rule
// has changed, only the records that match it are looked up under the replaced rules.

// changedKeys indexes the key globs of the rules that activations have added, edited or removed.
type changedKeys struct {
	patterns []string
	globs    []glob
	all      bitset
	prefixes prefixIndex
	grams    *gramIndex
	flows    sync.Pool // the copies that traced returns
}

// newChangedKeys returns nil if there are no patterns.
func newChangedKeys(patterns []string) *changedKeys {
	if len(patterns) == 0 {
		return nil
	}

	c := &changedKeys{patterns: patterns, all: newBitset(len(patterns))}
	for i, pattern := range patterns {
		c.globs = append(c.globs, glob{newAlternative(pattern)})
		c.all.add(i)
	}
	c.prefixes, c.grams = newKeyIndex(c.globs)
	return c
}

// traceChangedKeys makes every set report the changed globs that a record matches. Replaced sets
// do so too, because a partner's rule may match only a key that today's rules no longer make.
func (f *followed) traceChangedKeys() {
	var patterns []string
	for i := range f.earlier {
		patterns = append(patterns, f.earlier[i].KeyGlobs...)
	}
	patterns = slices.DeleteFunc(patterns, IsVersionMark)
	changed := newChangedKeys(union(patterns, nil))

	sets := []*Set{f.set}
	for _, r := range f.replaced {
		sets = append(sets, r.set)
	}

	// A set skips the keys that none of its rules can need. It must not skip those of a removed rule.
	movesTypes := slices.ContainsFunc(sets, func(s *Set) bool { return s.movesTypes })
	keyedNamespaces := slices.ContainsFunc(sets, func(s *Set) bool { return s.keyedNamespaces })
	for _, s := range sets {
		s.changedKeys = changed
		s.movesTypes = movesTypes
		s.keyedNamespaces = keyedNamespaces
	}
}

// traced returns a copy of a flow that notes the keys of one record. It is too large to allocate for each.
func (c *changedKeys) traced(f *Flow) *Flow {
	traced, reused := c.flows.Get().(*Flow)
	if !reused {
		traced = new(Flow)
	}
	*traced = *f
	traced.trace = &keyTrace{changed: c}
	return traced
}

// keyTrace collects the changed globs that the keys of one record match. A nil trace collects nothing.
type keyTrace struct {
	changed *changedKeys
	matched []string
}

// note is called with every key by which a rule is chosen for the record.
func (t *keyTrace) note(key string) {
	if t == nil {
		return
	}

	c := t.changed
	try := func(i int) {
		if c.globs[i].match(key) && !slices.Contains(t.matched, c.patterns[i]) {
			t.matched = append(t.matched, c.patterns[i])
		}
	}
	for at := c.prefixes.find(key); at >= 0; at = c.prefixes.entries[at].parent {
		c.prefixes.each(at, c.all, func(i int) bool {
			try(i)
			return true
		})
	}
	c.grams.each(key, c.all, try)
}

// globs returns the value of ledger.Keyed.KeyGlobs.
func (t *keyTrace) globs() []string {
	if t == nil {
		return nil
	}
	return t.matched
}
