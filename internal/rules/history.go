package rules

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"dedupledger/topics/msgkey"
)

// Replaced are key rules that were active before. The ledger stores them inside the active
// rules, so a receipt restores both, and older releases ignore them.
type Replaced struct {
	Rules KeyRules  `json:"rules"`
	At    time.Time `json:"at"`    // when they were replaced; zero if unknown
	Until time.Time `json:"until"` // when the last of their keys has expired
	// Wrong has globs of the scopes whose keys an operator has declared wrong.
	Wrong []string `json:"wrong,omitempty"`
	// Scopes has patterns of the scopes that had keys and got other rules. Rules may lack the rules
	// of all others.
	Scopes []string `json:"scopes,omitempty"`
	// ObservedShared says that no observed channel had documents in its own scope, which spares those look-ups.
	ObservedShared bool `json:"observedShared,omitempty"`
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
	for i := range all {
		if all[i].Scopes == nil { // written by an older release
			all[i].Scopes = []string{AllScopes}
		}
	}
	return slices.DeleteFunc(all, func(r Replaced) bool { return !now.Before(r.Until) })
}

// OfTenant returns the rules and replaced rules of one tenant, which name no other.
func (m KeyRules) OfTenant(tenant string, now time.Time) KeyRules {
	own := append(m.For().withoutTypes(), m.typesOf(tenant)...)
	for _, r := range m {
		for _, r.Match = range patternsOf(tenant, r.Match) {
			own = append(own, r)
		}
	}
	var history []Replaced
	for _, r := range m.History(now) {
		if r.Scopes, r.Wrong = patternsOf(tenant, r.Scopes...), patternsOf(tenant, r.Wrong...); r.Scopes != nil {
			r.Rules = r.Rules.OfTenant(tenant, now)
			history = append(history, r)
		}
	}
	return own.WithAdded(Additions{}).WithHistory(history)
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
	if m = slices.Clone(m); m.versioned() {
		m[0].Replaced, m[0].PreviousUntil = history, time.Time{}
	}
	return m
}
