package rules

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"dedupledger/internal/core/msgkey"
)

// Replaced are key rules that were active before. The ledger stores them inside the active
// rules, so a receipt restores both.
type Replaced struct {
	// The ledger has the rules in full, or from key version 7 as a Diff. Its base is the next newer
	// set with the same Tenant, or else the active rules. History resolves both into entries.
	Rules   KeyRules `json:"rules,omitempty"`
	Diff    Diff     `json:"diff,omitempty"`
	Tenant  string   `json:"tenant,omitempty"` // set if the rules are those of one exported tenant
	entries entries

	// Topic is set if the entry of this topic has changed. ID is its former entry, or "" if it had none.
	Topic string  `json:"topic,omitempty"`
	ID    string  `json:"id,omitempty"`
	ids   idTexts // all entries of that time; set by History

	At    time.Time `json:"at"`    // when they were replaced; zero if unknown
	Until time.Time `json:"until"` // when the last of their keys has expired
	// Wrong has the topics, and globs of the scopes, whose keys an operator has declared wrong.
	Wrong []string `json:"wrong,omitempty"`
	// Scopes has patterns of the scopes that had keys and got other rules. Rules may lack the rules
	// of all others.
	Scopes []string `json:"scopes,omitempty"`
	// Keys is set if only rules with these patterns as their key have changed.
	Keys []string `json:"keys,omitempty"`
	// ObservedShared says that no observed channel had documents in its own scope, which spares those look-ups.
	ObservedShared bool `json:"observedShared,omitempty"`
}

// resolved returns the rules of a set that has Rules, or that History has returned.
func (r *Replaced) resolved() entries {
	if r.Rules != nil {
		return r.Rules.entries()
	}
	return r.entries
}

// WithWrong returns a copy whose keys are also wrong in these scopes.
func (r Replaced) WithWrong(globs []string) Replaced {
	r.Wrong = union(r.Wrong, globs)
	return r
}

// MatchScopes returns a test of whether a tenant:flow matches one of the globs.
func MatchScopes(patterns ...string) (func(scope string) bool, error) {
	var all glob
	for _, pattern := range patterns {
		g, err := compileGlob(pattern, scopeOctets)
		if err != nil {
			return nil, fmt.Errorf("%.100q: %w", pattern, err)
		}
		all = append(all, g...)
	}
	return all.match, nil
}

// History returns the replaced rules whose keys may be live at now, newest first.
func (m KeyRules) History(now time.Time) []Replaced {
	if !m.versioned() {
		return nil
	}
	all := slices.Clone(m[0].Replaced)
	if until := m[0].PreviousUntil; now.Before(until) {
		all = append(all, Replaced{Rules: m.At(msgkey.Version1), Until: until})
	}

	bases := newDiffBases(m)
	ids := m.idTexts()
	for i := range all {
		r := &all[i]
		if r.Topic != "" {
			ids = ids.with(r.Topic, r.ID)
		}
		r.ids = ids

		if r.Diff != nil {
			r.entries = r.Diff.apply(bases.of(r.Tenant))
		} else {
			r.entries = r.Rules.entries()
		}
		r.Rules, r.Diff = nil, nil
		bases.newer[r.Tenant] = r.entries

		if r.Scopes == nil { // written by an older release
			r.Scopes = []string{AllScopes}
		}
	}
	return slices.DeleteFunc(all, func(r Replaced) bool { return !now.Before(r.Until) })
}

// diffBases has the base of the next Replaced.Diff while a history is read or written.
type diffBases struct {
	active entries
	newer  map[string]entries // by Replaced.Tenant
}

func newDiffBases(active KeyRules) diffBases {
	return diffBases{active: active.entries(), newer: map[string]entries{}}
}

func (b diffBases) of(tenant string) entries {
	if base, found := b.newer[tenant]; found {
		return base
	}
	return b.active
}

// OfTenant returns the rules and replaced rules of one tenant, which name no other.
func (m KeyRules) OfTenant(tenant string, now time.Time) KeyRules {
	var history []Replaced
	for _, r := range m.History(now) {
		if r.Topic != "" { // topics belong to a hub, and their names can reveal other tenants
			continue
		}
		if r.Scopes, r.Wrong = patternsOf(tenant, r.Scopes...), patternsOf(tenant, r.Wrong...); r.Scopes != nil {
			r.Rules = r.entries.keyRules().narrowedTo(tenant)
			r.Tenant = tenant
			history = append(history, r)
		}
	}
	return m.narrowedTo(tenant).WithHistory(history)
}

func (m KeyRules) narrowedTo(tenant string) KeyRules {
	own := append(m.For().withoutTypes(), m.typesOf(tenant)...)
	for _, r := range m {
		for _, r.Match = range patternsOf(tenant, r.Match) {
			own = append(own, r)
		}
	}
	if own.versioned() {
		own[0].Log = Log{}
	}
	return own
}

// patternsOf narrows globs to one tenant.
func patternsOf(tenant string, globs ...string) (narrowed []string) {
	for _, g := range globs {
		patterns, _ := expand(g) // checked when the rules were compiled
		for _, p := range patterns {
			if tenants, flows, cut := strings.Cut(p, ":"); cut && wildcard(tenants, tenant) {
				narrowed = append(narrowed, tenant+":"+flows)
			} else if !cut && p != "" && wildcard(p, tenant+":") { // --wrong-keys may be "*"
				narrowed = append(narrowed, tenant+":*")
			}
		}
	}
	return narrowed
}

// WithHistory returns a copy that has only this history. Its fingerprint is the same.
func (m KeyRules) WithHistory(history []Replaced) KeyRules {
	if !m.versioned() {
		return m
	}

	history = slices.Clone(history)
	bases := newDiffBases(m)
	for i := range history {
		r := &history[i]
		all := r.resolved()
		r.Rules = nil
		r.Diff = all.diff(bases.of(r.Tenant))
		bases.newer[r.Tenant] = all
	}

	m = slices.Clone(m)
	m[0].Replaced = history
	m[0].PreviousUntil = time.Time{}
	return m
}

// CountDistinct counts the sets of a history that the filter looks up beside the rules m.
func (m KeyRules) CountDistinct(history []Replaced) int {
	sets := newDistinctSets(m)
	for i := range history {
		sets.add(&history[i])
	}
	return len(sets.seen)
}

// distinctSets finds the replaced sets that need a look-up. Going back to earlier rules adds none.
type distinctSets struct {
	active entries
	ids    idTexts
	preset Preset
	seen   map[string]bool
}

func newDistinctSets(active KeyRules) distinctSets {
	return distinctSets{active: active.entries(), ids: active.idTexts(), preset: active.Preset(), seen: map[string]bool{}}
}

// add reports whether r differs from the active rules, and from the sets that were added before.
func (d distinctSets) add(r *Replaced) bool {
	was := r.resolved().reaching(d.preset.withChannels(r.Scopes))
	sameRules := slices.EqualFunc(was.reaching(r.Scopes), d.active.reaching(r.Scopes), func(a, b *entry) bool { return a.id == b.id })
	otherIDs := d.otherIDs(r)
	if sameRules && len(otherIDs) == 0 {
		return false
	}

	id := fmt.Sprintf("%x %s %s %s %q", was.sum(), r.Scopes, r.Keys, r.Topic, otherIDs)
	isNew := !d.seen[id]
	d.seen[id] = true
	return isNew
}

// otherIDs returns the entries of r that differ from the active ones, as topic=ID.
func (d distinctSets) otherIDs(r *Replaced) (items []string) {
	was := r.ids
	switch {
	case r.Topic != "":
		was = d.ids.with(r.Topic, r.ID)
	case was == nil: // it is not stored yet
		return nil
	}

	for _, topic := range was.changed(d.ids) {
		items = append(items, topic+"="+was[topic])
	}
	return items
}
