package rollout

import (
	"regexp"
	"slices"
	"strings"

	"dedupledger/internal/rules"
)

// listedScopes returns the scopes that topics.scopes gives.
func listedScopes(m rules.KeyRules) (scopes []string) {
	for _, item := range m.Outside(rules.Scopes) {
		_, scope, _ := strings.Cut(item, "=")
		scopes = append(scopes, scope)
	}
	return scopes
}

// apartFrom returns a fingerprint of what decides the keys of all other scopes. A rule with a
// namespace stays in, because recovery needs to know when it began to apply.
func apartFrom(m rules.KeyRules, scopes []string) string {
	return slices.DeleteFunc(slices.Clone(m), func(r rules.KeyRule) bool {
		return r.Set[rules.Scopes] != nil || slices.Contains(scopes, r.Match) && r.Set["namespace"] == nil
	}).Fingerprint()
}

// standIn returns the index of a set in history that makes it needless to keep was, or -1.
//
// If ours only adds topics, it makes the same keys as was except in their scopes. was may have
// keyed those, since records can name any scope, but so does every set that differs from was
// only in other listed scopes. Adding any number of topics therefore keeps one set.
func standIn(history []rules.Replaced, was, ours rules.KeyRules) int {
	before := listedScopes(was)
	added := slices.DeleteFunc(listedScopes(ours), func(scope string) bool { return slices.Contains(before, scope) })
	if apartFrom(was, nil) != apartFrom(ours, added) {
		return -1
	}
	common := apartFrom(was, before)
	return slices.IndexFunc(history, func(r rules.Replaced) bool { return apartFrom(r.Rules, before) == common })
}

// movesRecords reports whether the change of topics.scopes gives a filtered topic another scope.
func (c *change) movesRecords() bool {
	was, is := c.was.Outside(rules.Scopes), c.ours.definition.Outside(rules.Scopes)
	for _, item := range is {
		topic, _, _ := strings.Cut(item, "=")
		if raw, _ := regexp.MatchString(c.ours.rawPattern, topic); raw && !slices.Contains(was, item) { // the pattern was validated
			return true
		}
	}
	return slices.ContainsFunc(was, func(item string) bool { return !slices.Contains(is, item) })
}
