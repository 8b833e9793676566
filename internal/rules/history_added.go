package rules

import (
	"slices"
	"strings"
)

// Additions are the changes of key rules that altered no key, because their topics and scopes had
// none. The active rules list them, so that a process which lacks them can go on.
type Additions struct {
	Topics []string `json:"topics,omitempty"` // entries of topics.scopes, as topic=tenant:flow
	Scopes []string `json:"scopes,omitempty"` // patterns that got their first rules
	// Edited has the other patterns, as pattern=fingerprint of the rules that it had before.
	Edited []string `json:"edited,omitempty"`
}

// Empty reports whether there are none.
func (a Additions) Empty() bool { return len(a.Topics)+len(a.Scopes)+len(a.Edited) == 0 }

// With returns the union of both.
func (a Additions) With(b Additions) Additions {
	return Additions{Topics: union(a.Topics, b.Topics), Scopes: union(a.Scopes, b.Scopes), Edited: union(a.Edited, b.Edited)}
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

// Patterns returns the patterns whose rules were added or edited.
func (a Additions) Patterns() []string {
	return union(a.Scopes, Additions{Topics: a.Edited}.TopicNames())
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

// TopicsBeyond returns the entries of topics.scopes that only m has.
func (m KeyRules) TopicsBeyond(o KeyRules) Additions {
	theirs := o.Outside(Scopes)
	return Additions{Topics: slices.DeleteFunc(slices.Clone(m.Outside(Scopes)), func(item string) bool { return slices.Contains(theirs, item) })}
}

// Beyond returns what m adds to the active rules. It reports false if m also removes a rule or
// topic, or changes all scopes: a process that was started with the wrong file would do that.
func (m KeyRules) Beyond(active KeyRules) (Additions, bool) {
	a, ours, theirs := m.TopicsBeyond(active), m.byPattern(), active.byPattern()
	for _, p := range m.Changed(active) {
		switch {
		case p == AllScopes || len(ours[p]) < len(theirs[p]):
			return Additions{}, false
		case theirs[p] == nil:
			a.Scopes = append(a.Scopes, p)
		default:
			a.Edited = append(a.Edited, p+"="+theirs[p].Fingerprint())
		}
	}
	return a, active.TopicsBeyond(m).Empty()
}

// Extend returns m with the additions that the active rules have got since m was written, or
// nil if their orders contradict each other.
func (m KeyRules) Extend(active KeyRules) KeyRules {
	added, ours, outdated := active.Added(), m.byPattern(), []string{}
	for _, p := range added.Patterns() {
		if ours[p] == nil && slices.Contains(added.Scopes, p) || slices.Contains(added.Edited, p+"="+ours[p].Fingerprint()) {
			outdated = append(outdated, p)
		}
	}
	listed := m.TopicsBeyond(nil).TopicNames()
	lacking := slices.DeleteFunc(slices.Clone(added.Topics), func(item string) bool { return slices.Contains(listed, topicOf(item)) })
	if len(outdated)+len(lacking) == 0 {
		return m
	}
	outside := m.For()
	if items := union(m.Outside(Scopes), lacking); len(items) > 0 {
		outside = append(outside, KeyRule{Path: "topics.scopes", At: "the active rules", Set: map[string][]string{Scopes: items}})
	}
	current := m.without(outdated)
	flows := active.replace(current.Changed(active.without(outdated)), m)
	if len(current.Changed(flows.without(outdated))) > 0 {
		return nil
	}
	return append(outside, flows...)
}

func (m KeyRules) without(sorted []string) KeyRules {
	return slices.DeleteFunc(m.single(), func(r KeyRule) bool {
		_, found := slices.BinarySearch(sorted, r.Match)
		return found
	})
}

// replace returns m's rules of flows, with those of the sorted patterns taken from o. Each goes
// before the first rule that it precedes in o and that shares a scope with it.
func (m KeyRules) replace(patterns []string, o KeyRules) KeyRules {
	flows, later := m.without(patterns), map[string]int{}
	for _, r := range slices.Backward(o.single()) {
		if slices.Contains(patterns, r.Match) {
			at, passed := len(flows), map[string]int{}
			for i, f := range slices.Backward(flows) {
				if passed[f.Match]++; passed[f.Match] <= later[f.Match] && overlap(f.Match, r.Match) {
					at = i
				}
			}
			flows = slices.Insert(flows, at, r)
		}
		later[r.Match]++
	}
	return flows
}

// withAddedScopes returns the set at the active key version. A scope whose rule was added by
// another process gets the active rules' keys. Otherwise a record that names this scope would
// be NEW once in each process.
func (s *Set) withAddedScopes(active KeyRules) (*Set, error) {
	version, err := active.Version()
	if err != nil {
		return nil, err
	}
	own := s.At(version)
	if own.knownFormats != nil && !active.Preset().AllFormats() {
		own = own.knownFormats
	}
	if active.Added().Empty() {
		return own, nil
	}
	lacking := own.KeyRules().single().Changed(active.single())
	if len(lacking) == 0 {
		return own, nil
	}
	// The last entry has the defaults, which as a rule would make every flow a known one.
	flows := active[:len(active)-1].single()
	for i := range flows {
		if slices.Contains(lacking, flows[i].Match) {
			flows[i].Path, flows[i].At = "", "the active rules" // its line is in another file
		}
	}
	set, _, err := s.withKeyRules(append(active.For(), s.withPartnerModes(flows)...), AllScopes)
	return set, err
}

// withPartnerModes inserts the modes of rules with key, each after the modes that precede it in the
// file. The preset's key rules have only those of whole flows, which would otherwise override them.
func (s *Set) withPartnerModes(flows KeyRules) KeyRules {
	at := 0
	for i := range s.own {
		switch r := &s.own[i]; {
		case !s.preset.Hub || !r.Mode.Set:
		case r.Key.Set:
			made := r.made()
			made.Set = map[string][]string{"mode": {r.Mode.Value}}
			flows, at = slices.Insert(flows, at, made), at+1
		default:
			for _, p := range (KeyRules{r.made()}).single() {
				at = max(at, 1+slices.IndexFunc(flows, func(f KeyRule) bool { return f.sameGlobs(p) && f.Set["mode"] != nil }))
			}
		}
	}
	return flows
}
