package rules

import (
	"slices"
	"strings"
)

// Additions are the parts of key rules that concern only some topics. The active rules list
// those that were added without altering a key, so that a process which lacks them can go on.
type Additions struct {
	Topics []string `json:"topics,omitempty"` // entries of topics.scopes, as topic=tenant:flow
	Scopes []string `json:"scopes,omitempty"` // scopes that have rules of their own
}

// Empty reports whether there are none.
func (a Additions) Empty() bool { return len(a.Topics)+len(a.Scopes) == 0 }

// With returns the union of both.
func (a Additions) With(b Additions) Additions {
	return Additions{Topics: union(a.Topics, b.Topics), Scopes: union(a.Scopes, b.Scopes)}
}

func union(a, b []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}

// TopicNames returns the topics without their scopes.
func (a Additions) TopicNames() (names []string) {
	for _, item := range a.Topics {
		names = append(names, topicOf(item))
	}
	return names
}

func topicOf(item string) string {
	topic, _, _ := strings.Cut(item, "=")
	return topic
}

// Added returns what was added since the last other change of the rules.
func (m KeyRules) Added() Additions {
	if !m.versioned() {
		return Additions{}
	}
	return m[0].Added
}

// WithAdded returns a copy that lists these additions. Its fingerprint is the same.
func (m KeyRules) WithAdded(a Additions) KeyRules {
	if m = slices.Clone(m); m.versioned() {
		m[0].Added = a
	}
	return m
}

// ownsScope reports whether the rule concerns exactly one scope. A namespace would let it
// reach the keys of others.
func (m *KeyRule) ownsScope() bool {
	return m.Match != "" && !strings.ContainsAny(m.Match, "*?{") && m.Set["namespace"] == nil
}

// Beyond returns the topics that only m lists, and the scopes for which only m has rules.
func (m KeyRules) Beyond(o KeyRules) (a Additions) {
	theirs := map[string]bool{}
	for _, item := range o.Outside(Scopes) {
		theirs[item] = true
	}
	for i := range o {
		theirs[o[i].Match] = true
	}
	a.Topics = slices.DeleteFunc(slices.Clone(m.Outside(Scopes)), func(item string) bool { return theirs[item] })
	for i := range m {
		if m[i].ownsScope() && !theirs[m[i].Match] {
			a.Scopes, theirs[m[i].Match] = append(a.Scopes, m[i].Match), true
		}
	}
	return a
}

// concerns reports whether the entry is topics.scopes, or a rule of one of the scopes alone.
func (m *KeyRule) concerns(scopes []string) bool {
	return m.Set[Scopes] != nil || m.ownsScope() && slices.Contains(scopes, m.Match)
}

// ApartFrom returns a fingerprint of what decides the keys of all other scopes.
func (m KeyRules) ApartFrom(scopes []string) string {
	return slices.DeleteFunc(slices.Clone(m), func(r KeyRule) bool { return r.concerns(scopes) }).Fingerprint()
}

// DifferOnlyInTopics reports whether m and the active rules agree on every topic and scope that
// both have, and all that m lacks is listed as added.
func (m KeyRules) DifferOnlyInTopics(active KeyRules) bool {
	ours, theirs, added := m.Beyond(active), active.Beyond(m), active.Added()
	all, moved := added.With(theirs), theirs.TopicNames()
	if len(all.Topics) > len(added.Topics) || len(all.Scopes) > len(added.Scopes) ||
		slices.ContainsFunc(ours.TopicNames(), func(topic string) bool { return slices.Contains(moved, topic) }) {
		return false
	}
	if own := added.With(ours).Scopes; m.ApartFrom(own) != active.ApartFrom(own) {
		return false
	}
	// The order of the added rules is free, as long as each scope gets the same ones.
	here, there := m.byScope(), active.byScope()
	return !slices.ContainsFunc(added.Scopes, func(scope string) bool {
		return !slices.Contains(theirs.Scopes, scope) && here(scope).Fingerprint() != there(scope).Fingerprint()
	})
}

// Extend returns m with what only the active rules have. Each rule keeps its place among the
// common ones, so every scope keeps its keys. The two must differ only in topics.
func (m KeyRules) Extend(active KeyRules) (all KeyRules) {
	ours, theirs := m.Beyond(active), active.Beyond(m)
	movable := active.Added().With(ours).Scopes
	listed := union(m.Outside(Scopes), theirs.Topics)
	slices.SortFunc(listed, func(a, b string) int { return strings.Compare(topicOf(a), topicOf(b)) })
	for _, r := range m {
		if r.Set[Scopes] != nil {
			r.Set = map[string][]string{Scopes: listed}
		}
		if !r.concerns(movable) {
			for ; active[0].concerns(movable); active = active[1:] {
				lacking := slices.Contains(theirs.Scopes, active[0].Match) || active[0].Match == "" && m.Outside(Scopes) == nil
				if lacking {
					all = append(all, active[0])
				}
			}
			active = active[1:]
		}
		all = append(all, r)
	}
	return all
}

// LedgerScopesOf returns every ledger scope in which these rules can put the keys of scopes.
func (m KeyRules) LedgerScopesOf(scopes []string) []string {
	all, applying := slices.Clone(scopes), m.byScope()
	for _, scope := range scopes {
		tenant, _, _ := strings.Cut(scope, ":")
		for _, r := range applying(scope) {
			for _, namespace := range r.Set["namespace"] {
				all = append(all, tenant+":"+namespace)
			}
		}
	}
	return all
}

// withAddedScopes returns the set at the active key version. A scope whose rule was added by
// another process gets the active rules' keys. Otherwise a record that names this scope would
// be NEW once in each process.
func (s *Set) withAddedScopes(active KeyRules) (*Set, error) {
	version, err := active.Version()
	if err != nil {
		return nil, err
	}
	own, applying := s.At(version), active.byScope()
	var lacking KeyRules
	for _, scope := range active.Beyond(own.KeyRules()).Scopes {
		if !slices.Contains(active.Added().Scopes, scope) {
			continue
		}
		for _, r := range applying(scope) {
			if slices.ContainsFunc(keySettings(), func(name string) bool { return r.Set[name] != nil }) {
				lacking = append(lacking, KeyRule{At: "the active rules", Match: scope, Key: r.Key, Set: r.Set})
			}
		}
	}
	if len(lacking) == 0 {
		return own, nil
	}
	first, err := lacking.read()
	if err != nil {
		return nil, err
	}
	return compileSet(append(first, own.Rules()...), false, version)
}
