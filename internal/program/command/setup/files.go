package setup

import (
	"slices"

	"dedupledger/internal/config"
	"dedupledger/internal/keys/rules"
	"dedupledger/topics"
)

// FilesTopic stands for the raw topic when `dedup try` reads files.
const FilesTopic = "files"

// ForFiles changes c so that FilesTopic holds the records of one scope, with the key of r if
// that has one.
func ForFiles(c *config.Config, scope topics.Scope, r Rule, lenient bool) error {
	c.Topics.Names, c.Topics.Scopes = config.Default().Topics.Names, map[string]string{FilesTopic: scope.String()}
	c.Topics.IDs = nil
	if lenient {
		all := rules.Setting[string]{Value: "*:*", Set: true}
		c.Flows = slices.Insert(c.Flows, 0, rules.Rule{Match: all, Lenient: rules.Setting[bool]{Value: true, Set: true}})
	}
	if r.ID.Extractor == "" {
		return nil
	}
	r.Match, r.Aliases = "*:*", []string{}
	return r.AddTo(c)
}
