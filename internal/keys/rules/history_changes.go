package rules

import (
	"maps"
	"slices"
	"strings"

	"dedupledger/ledger"
)

// AllScopes is the pattern of a change that reaches every scope.
const AllScopes = "*:*"

// single returns the rules of flows, with one for each alternative of a glob. A glob without
// braces is a pattern.
func (m KeyRules) single() (all KeyRules) {
	for _, r := range m {
		if r.Match == "" {
			continue
		}
		patterns, _ := expand(r.Match) // checked when the rules were compiled
		for _, r.Match = range patterns {
			all = append(all, r)
		}
	}
	return all
}

func (m KeyRules) byPattern() map[string]KeyRules {
	all := map[string]KeyRules{}
	for _, r := range m.single() {
		all[r.Match] = append(all[r.Match], r)
	}
	return all
}

// overlap reports whether a scope can match both patterns.
func overlap(p, q string) bool {
	if p == AllScopes || q == AllScopes {
		return true
	}
	a, b := newAlternative(p), newAlternative(q)
	startAlike := strings.HasPrefix(a.prefix, b.prefix) || strings.HasPrefix(b.prefix, a.prefix)
	return startAlike && glob{a}.overlaps(glob{b})
}

// reaches reports whether a scope can match both the glob and one of the patterns.
func reaches(match string, patterns []string) bool {
	own, _ := expand(match) // checked when the rules were compiled
	return anyOverlap(own, patterns)
}

func anyOverlap(these, those []string) bool {
	return slices.ContainsFunc(these, func(p string) bool {
		return slices.ContainsFunc(those, func(q string) bool { return overlap(p, q) })
	})
}

// For returns what decides the keys of the scopes that match the patterns. It leaves out
// topics.scopes, which chooses scopes but no key within one, and topics.ids, which goes by topic.
func (m KeyRules) For(patterns ...string) KeyRules {
	return slices.DeleteFunc(slices.Clone(m), func(r KeyRule) bool {
		forOtherScopes := r.Match != "" && !reaches(r.Match, patterns)
		return r.Set[Scopes] != nil || isIDs(r) || forOtherScopes
	})
}

func (m KeyRules) equal(o KeyRules) bool {
	return slices.EqualFunc(m, o, func(a, b KeyRule) bool { return a.same(&b) })
}

// Changed returns sorted patterns that cover every scope to which m and o can give different keys.
func (m KeyRules) Changed(o KeyRules) []string {
	ours, theirs := m.byPattern(), o.byPattern()
	changed, places := map[string]bool{}, map[string][]int{}
	for i, r := range o.single() {
		if places[r.Match] = append(places[r.Match], i); ours[r.Match] == nil {
			changed[r.Match] = true
		}
	}
	edited := map[string]bool{}
	for pattern := range ours {
		edited[pattern] = !ours[pattern].equal(theirs[pattern])
	}
	// An insertion sort by the order of o meets each pair of rules that have changed places.
	var patterns []string
	var order []int
	for _, r := range m.single() {
		if edited[r.Match] {
			changed[r.Match] = true
			continue
		}
		at, _ := slices.BinarySearch(order, places[r.Match][0])
		for _, passed := range patterns[at:] {
			if wildcard(r.Match, passed) { // either would do, so take the narrower one
				changed[passed] = true
			} else if overlap(r.Match, passed) {
				changed[r.Match] = true
			}
		}
		patterns, order = slices.Insert(patterns, at, r.Match), slices.Insert(order, at, places[r.Match][0])
		places[r.Match] = places[r.Match][1:]
	}
	if changed[AllScopes] || !m.For().equal(o.For()) {
		return []string{AllScopes}
	}
	return slices.Sorted(maps.Keys(changed))
}

// ReplacedBy returns m for each group of records that must still be looked up under it once next
// is active: those of a topic, those of whole scopes, and those that match the key of a changed rule.
func (m KeyRules) ReplacedBy(next KeyRules) []Replaced {
	// The topics come first, so that History gives the other sets the former entries.
	return append(m.replacedIDs(next), m.withoutIDs().replacedFlows(next)...)
}

func (m KeyRules) replacedFlows(next KeyRules) (all []Replaced) {
	was, is := m.singleKeys(), next.singleKeys()

	from, _ := m.Version()
	to, _ := next.Version()
	if mark := markOfMove(from, to); mark != "" {
		was[0] = is[0]
		all = append(all, Replaced{Rules: m, Scopes: []string{AllScopes}, Keys: []string{mark}})
	}

	partners := Replaced{Rules: m}
	changed := map[[2]string]bool{}
	for _, r := range slices.Concat(was.only(is), is.only(was)) {
		if r.Key != "" {
			changed[[2]string{r.Match, r.Key}] = true
			partners.Scopes = append(partners.Scopes, r.Match)
			partners.Keys = append(partners.Keys, r.Key)
		}
	}

	ofPartner := func(r KeyRule) bool { return changed[[2]string{r.Match, r.Key}] }
	scopes := slices.DeleteFunc(was, ofPartner).outdated(slices.DeleteFunc(is, ofPartner))
	if slices.Contains(scopes, AllScopes) {
		return []Replaced{{Rules: m, Scopes: scopes}}
	}
	if len(scopes) > 0 {
		all = append(all, Replaced{Rules: m, Scopes: scopes})
	}
	if len(changed) > 0 {
		partners.Scopes = union(partners.Scopes, nil)
		partners.Keys = union(partners.Keys, nil)
		all = append(all, partners)
	}
	return all
}

// singleKeys returns a copy in which a rule with key is repeated for each alternative of its
// globs. So a further partner in {a,b} changes nothing for the others.
func (m KeyRules) singleKeys() (all KeyRules) {
	for _, r := range m {
		if r.Key == "" {
			all = append(all, r)
			continue
		}

		keys, _ := expand(r.Key) // checked when the rules were compiled
		for _, r.Key = range union(keys, nil) {
			all = append(all, KeyRules{r}.single()...)
		}
	}
	return all
}

// WithKeys returns those of the patterns whose flows can have keys in one of the ledger scopes.
// That includes a flow without records if it shares the keys of another.
func (m KeyRules) WithKeys(patterns, ledgerScopes []string) []string {
	channels := m.Preset().Channels
	return slices.DeleteFunc(slices.Clone(patterns), func(pattern string) bool {
		tenant, flows, _ := strings.Cut(pattern, ":")
		spaces := glob{newAlternative(pattern)}
		spaces = append(spaces, newAlternative(tenant+":"+ledger.FurtherNamespace+"*")) // its name may be shortened
		if slices.ContainsFunc(channels, func(flow string) bool { return wildcard(flows, flow) }) {
			spaces = append(spaces, newAlternative(ledger.SharedScope(pattern)), newAlternative(ledger.ObservedScope(pattern)))
		}
		for _, r := range m.For(pattern) {
			for _, namespace := range r.Set["namespace"] {
				spaces = append(spaces, newAlternative(tenant+":"+namespace))
			}
		}
		return !slices.ContainsFunc(ledgerScopes, spaces.match)
	})
}
