package config

import (
	"maps"
	"slices"
	"strings"

	"dedupledger/internal/rules"
	"dedupledger/internal/setting"
)

// InputKeyRules returns the settings outside flows that belong to the key rules: header names
// and the source of the scope.
func (c *Config) InputKeyRules() []rules.KeyRule {
	var names []string
	for _, name := range slices.Sorted(maps.Keys(c.Topics.HeaderNames)) {
		names = append(names, strings.ToLower(name+"="+c.Topics.HeaderNames[name])) // header names ignore case
	}
	return []rules.KeyRule{
		{Path: "topics.scope_from", At: c.from("topics.scope_from"), Set: map[string][]string{"scope_from": c.Topics.ScopeFrom}},
		{Path: "topics.header_names", At: c.from("topics.header_names"), Set: map[string][]string{"header_names": names}},
	}
}

// from returns a setting's source, or "default".
func (c *Config) from(path string) string {
	if at := c.Places[path]; at != (setting.Place{}) {
		return at.String()
	}
	return "default"
}
