package config

import (
	"maps"
	"slices"
	"strings"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/keys/rules"
	"dedupledger/topics"
)

// InputKeyRules returns the settings outside flows that belong to the key rules: header names,
// the source of the scope, and whether Avro is decoded.
func (c *Config) InputKeyRules() []rules.KeyRule {
	var names []string
	for _, name := range slices.Sorted(maps.Keys(c.Topics.HeaderNames)) {
		names = append(names, strings.ToLower(name+"="+c.Topics.HeaderNames[name])) // header names ignore case
	}
	all := []rules.KeyRule{
		{Path: "topics.scope_from", At: c.from("topics.scope_from"), Set: map[string][]string{rules.ScopeFrom: c.Topics.ScopeFrom}},
		{Path: "topics.header_names", At: c.from("topics.header_names"), Set: map[string][]string{rules.HeaderNames: names}},
	}
	// The later settings appear only when set, so that earlier fingerprints stay valid.
	var scopes []string
	for _, topic := range slices.Sorted(maps.Keys(c.Topics.Scopes)) {
		scopes = append(scopes, topic+"="+c.Topics.Scopes[topic])
	}
	if len(scopes) > 0 {
		all = append(all, rules.KeyRule{Path: "topics.scopes", At: c.from("topics.scopes"), Set: map[string][]string{rules.Scopes: scopes}})
	}
	if tenant := c.Topics.Names.TenantFromTopic; tenant != "" && slices.Contains(c.Topics.ScopeFrom, topics.ScopeFromTopic) {
		all[0].Set[rules.TenantFromTopic] = []string{tenant}
	}
	if !c.SchemaRegistry.URL.Empty() { // its address may change
		all = append(all, rules.KeyRule{Path: "schema_registry.url", At: c.from("schema_registry.url"), Set: map[string][]string{rules.Avro: {"decoded"}}})
	}
	return all
}

// from returns a setting's source, or "default".
func (c *Config) from(path string) string {
	if at := c.Places[path]; at != (setting.Place{}) {
		return at.String()
	}
	return "default"
}
