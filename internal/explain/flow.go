package explain

import (
	"dedupledger/internal/rules"
	"dedupledger/internal/setting"
)

// Flow is what the rules say of a tenant:flow, and which rule says so.
type Flow struct {
	_ struct{} `additionalProperties:"true"`

	Scope       string    `json:"scope"`
	Key         string    `json:"key,omitempty" doc:"the key it was asked for"`
	LedgerScope string    `json:"ledgerScope" doc:"where its keys are unique, unless a rule for some keys says otherwise"`
	Settings    []Setting `json:"settings" nullable:"false" doc:"without a key there may be several of a name: the first that fits a key decides"`
}

// Setting is one value and where it is written.
type Setting struct {
	_ struct{} `additionalProperties:"true"`

	Name  string `json:"name"`
	Value any    `json:"value" doc:"text, or a list of texts"`
	Keys  string `json:"keys" doc:"glob; * for all that are left"`
	From  string `json:"from" doc:"file and line, or built in"`
	Match string `json:"match,omitempty" doc:"what the rule matches"`
	Rule  string `json:"rule,omitempty" doc:"flows[4]"`
}

// OfFlow explains a flow, or with a canonical key (before with_date is appended) what
// applies to that one. A flow that no rule speaks of is not known.
func OfFlow(set *rules.Set, scope, key string) (Flow, bool) {
	settings, known := set.Explain(scope, key)
	flow, alsoKnown := set.Flow(scope)
	if !known || !alsoKnown {
		return Flow{}, false
	}
	f := Flow{Scope: scope, Key: key, LedgerScope: flow.Decide(key).LedgerScope}
	for _, s := range settings {
		for _, c := range s.Choices {
			e := Setting{
				Name: s.Name, Value: setting.Plain(c.Shape, c.Value, c.Items, nil), Keys: "*",
				From: c.At.String(), Match: c.Rule.Match.Value, Rule: c.Rule.Path,
			}
			if c.Rule.Key.Set {
				e.Keys = c.Rule.Key.Value
			}
			f.Settings = append(f.Settings, e)
		}
	}
	return f, true
}
