package setup

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"dedupledger/internal/config"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/rules"
)

// keepAliases repeats in a new file the rules for all tenants that earlier releases of init have written.
// Without them the filter would wait for an activation.
func (a *Addition) keepAliases(c *config.Config, stored rules.KeyRules) error {
	for _, r := range slices.Backward(stored) {
		if r.Path == "" || !strings.HasPrefix(r.Match, "*:") || !slices.Contains(r.Set["aliases"], msgkey.Document) {
			continue
		}
		kept := Rule{Match: r.Match, Aliases: r.Set["aliases"], InvoiceDate: cmp.Or(r.Set["invoice_date"]...)}
		if err := kept.AddTo(c); err != nil {
			return err
		}
		a.Rules = slices.Insert(a.Rules, 0, kept)
	}
	return nil
}

// keepIDs repeats in a new file the ledger's entries of topics.ids, which an activation would otherwise remove.
func (a *Addition) keepIDs(c *config.Config, stored rules.KeyRules) {
	for topic, e := range stored.Entries() {
		_, given := c.Topics.IDs[topic]
		if _, err := c.WithEntry(topic, e); !given && err == nil {
			a.list(c, topic, e)
		}
	}
}

// hasAliases reports whether the user has chosen aliases for all flows, such as document.
func hasAliases(c *config.Config) bool {
	return slices.ContainsFunc(c.Flows, func(r rules.Rule) bool { return r.Match.Value == "*:*" && r.Aliases.Set })
}

// addSplitRule gives each message of an interchange its own key in a hub without the preset. The
// rule comes last, so the user's own take precedence.
func (a *Addition) addSplitRule(c *config.Config) error {
	hasLevel := slices.ContainsFunc(c.Flows, func(r rules.Rule) bool { return r.Match.Value == "*:*" && r.MessageLevel.Set })
	switch {
	case c.BuiltinRules && !hasLevel:
		return a.addLast(c, Rule{Match: "*:*", MessageLevel: rules.LevelMessage})
	case c.SplitsAnyFlow():
		return nil
	case hasLevel:
		return errors.New(`the rule for "*:*" has another message_level; change it to message`)
	}
	// A rule for *:* would admit every flow.
	return errors.New("builtin_rules is false, so first give the flows with batches message_level: message and aliases: [document]")
}
