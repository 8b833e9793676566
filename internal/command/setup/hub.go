package setup

import (
	"slices"

	"dedupledger/internal/config"
	"dedupledger/internal/rules"
	"dedupledger/ledger"
	"dedupledger/topics/msgkey"
)

// AddDocuments makes a document's number a further key in a hub's new configuration. It can
// then be searched, and a resend under a new control number is held. A ledger that is in use
// without that alias keeps its rules, because the filter would wait for an activation.
func (a *Addition) AddDocuments(c *config.Config, active ledger.Rules) (added bool, err error) {
	if !c.BuiltinRules || !active.Empty && !hasDocuments(active) {
		return false, nil
	}
	hub := []Rule{
		{Match: "*:peppol*", Aliases: []string{msgkey.SBDH, msgkey.Document}}, // the next rule would override the built-in sbdh
		{Match: "*:*", Aliases: []string{msgkey.Document}},
	}
	for _, r := range slices.Backward(hub) {
		if err := r.AddTo(c); err != nil {
			return false, err
		}
	}
	a.Rules = append(a.Rules, hub...)
	return true, nil
}

func hasDocuments(active ledger.Rules) bool {
	stored, _ := rules.ParseKeyRules(active.Text) // doctor reports rules that cannot be read
	return slices.ContainsFunc(stored, func(r rules.KeyRule) bool {
		return r.Match == "*:*" && slices.Contains(r.Set["aliases"], msgkey.Document)
	})
}
