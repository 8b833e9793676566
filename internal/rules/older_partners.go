package rules

import "slices"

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
		c.prefixes.entries[at].each(c.all, func(i int) bool {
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
