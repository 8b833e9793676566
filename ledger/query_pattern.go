package ledger

import (
	"regexp"
	"slices"
)

// KeyPattern selects the keys that are in Keys or match Regexp.
type KeyPattern struct {
	Keys []string // canonical and distinct
	// Regexp is optional. Its source must mean the same to PostgreSQL.
	Regexp *regexp.Regexp
	// Prefixes, if any, are disjoint and cover every match of Regexp.
	Prefixes []string
	// Contains is in every match of Regexp, ignoring case. It is much cheaper to test.
	Contains string
}

// Match reports whether the pattern selects a key.
func (p *KeyPattern) Match(key string) bool {
	return slices.Contains(p.Keys, key) || p.Regexp != nil && p.Regexp.MatchString(key)
}
