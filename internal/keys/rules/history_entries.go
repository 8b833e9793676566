package rules

import (
	"crypto/sha256"
	"slices"
	"time"
)

// A hub can have hundreds of replaced sets, each of which differs from the next in one rule. So
// the sets share their entries, in memory and in the ledger.

// entry is a KeyRule that several sets can share. It is read-only.
type entry struct {
	KeyRule
	id       string   // equal for entries that have the same effect
	patterns []string // of the scopes that it applies to
}

type entries []*entry

func newEntry(r KeyRule) *entry {
	r.Log = Log{}
	r.UntypedUntil = time.Time{}
	e := &entry{KeyRule: r, id: KeyRules{r}.Fingerprint()}
	if r.At == builtinPlace().Name { // a user's rule with the same settings can mean something else
		e.id += r.At
	}

	globs := r.Set[typePrefix+"match"]
	if r.Match != "" {
		globs = []string{r.Match}
	}
	for _, g := range globs {
		patterns, _ := expand(g) // checked when the rules were compiled
		e.patterns = append(e.patterns, patterns...)
	}
	if globs == nil && r.Set[Scopes] == nil && !isIDs(r) { // see KeyRules.For
		e.patterns = []string{AllScopes}
	}
	return e
}

func (m KeyRules) entries() entries {
	all := make(entries, len(m))
	for i := range m {
		all[i] = newEntry(m[i])
	}
	return all
}

func (all entries) keyRules() KeyRules {
	m := make(KeyRules, len(all))
	for i, e := range all {
		m[i] = e.KeyRule
	}
	return m
}

// reaching returns the rules and types that decide the keys of the scopes that match the patterns.
func (all entries) reaching(patterns []string) entries {
	return slices.DeleteFunc(slices.Clone(all), func(e *entry) bool { return !anyOverlap(e.patterns, patterns) })
}

// sum is equal for lists with equal entries in the same order.
func (all entries) sum() [sha256.Size]byte {
	var ids []byte
	for _, e := range all {
		ids = append(ids, e.id...)
	}
	return sha256.Sum256(ids)
}

// Diff is a list of entries in terms of another list, its base.
type Diff []DiffItem

// DiffItem stands for Count entries of the base from the index From on, or else for Rule.
type DiffItem struct {
	From  int      `json:"from,omitempty"`
	Count int      `json:"count,omitempty"`
	Rule  *KeyRule `json:"rule,omitempty"`
}

// diff returns the Diff that turns base into these entries.
func (all entries) diff(base entries) (d Diff) {
	for len(all) > 0 {
		from := slices.IndexFunc(base, func(e *entry) bool { return e.id == all[0].id })
		if from < 0 {
			d = append(d, DiffItem{Rule: &all[0].KeyRule})
			all = all[1:]
			continue
		}

		count := 1
		for count < min(len(all), len(base)-from) && all[count].id == base[from+count].id {
			count++
		}
		d = append(d, DiffItem{From: from, Count: count})
		all = all[count:]
	}
	return d
}

// apply returns the entries that d stands for, or nil if it does not fit the base.
func (d Diff) apply(base entries) (all entries) {
	for _, item := range d {
		switch {
		case item.Rule != nil:
			all = append(all, newEntry(*item.Rule))
		case item.From < 0 || item.Count < 0 || item.Count > len(base)-item.From:
			return nil
		default:
			all = append(all, base[item.From:item.From+item.Count]...)
		}
	}
	return all
}
