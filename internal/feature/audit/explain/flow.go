package explain

import (
	"dedupledger/client"
	"dedupledger/internal/base/setting"
	"dedupledger/internal/keys/rules"
)

// OfFlow returns a flow's settings, narrowed to key (canonical, without the with_date
// suffix) if given. It reports false if no rule matches the flow.
func OfFlow(set *rules.Set, scope, key string) (client.Flow, bool) {
	return OfFlowOn(set, "", scope, key)
}

// OfFlowOn is OfFlow for the records of a raw topic, which may be "".
func OfFlowOn(set *rules.Set, topic, scope, key string) (client.Flow, bool) {
	settings, known := set.ExplainOn(topic, scope, key)
	flow, alsoKnown := set.FlowOn(topic, scope)
	if !known || !alsoKnown {
		return client.Flow{}, false
	}
	f := client.Flow{Scope: scope, Key: key, LedgerScope: flow.LedgerScopeOf(key)}
	for _, s := range settings {
		for _, c := range s.Choices {
			e := client.FlowSetting{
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
