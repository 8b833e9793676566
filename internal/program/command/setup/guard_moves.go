package setup

import (
	"fmt"
	"maps"
	"slices"

	"dedupledger/internal/config"
	"dedupledger/internal/config/rollout"
	"dedupledger/internal/keys/rules"
	"dedupledger/topics"
)

// movesOf finds the changes after which a filtered topic no longer meets its keys, and the topics
// that would continue one without them.
func movesOf(c *config.Config, used *InUse) (refusals []refusal, err error) {
	router, err := c.Router()
	if err != nil {
		return nil, err
	}
	stored, _ := rules.ParseKeyRules(used.Rules.Text) // the activation reports rules that cannot be read
	entries := stored.Entries()

	filtered := used.filtered()
	for _, topic := range filtered {
		was, wasListed := entries[topic]
		is, isListed := c.Entry(topic)
		before := scopesUnder(was, stored, topic)
		switch {
		case wasListed && !isListed:
			refusals = append(refusals, refusal{topic, "the file lacks its entry " + was.String() + ". A filter has started on it, so its resends would pass, or it would no longer be filtered."})
		case isListed && stored != nil && before != scopesUnder(is, nil, topic):
			refusals = append(refusals, refusal{topic, fmt.Sprintf("it has been filtered with %s, and would get %s. "+
				"Resends of earlier messages would pass until `dedup topics separate` has moved their keys.", before, scopesUnder(is, nil, topic))})
		}
	}

	for _, r := range rollout.Regroupings(router, slices.Collect(maps.Keys(c.Topics.IDs)), used.Positions) {
		refusals = append(refusals, refusal{r.Topic, r.Why})
	}
	feeders := feedersOf(c, router, entries, filtered)
	return slices.Concat(refusals, badRenames(c, entries, filtered, feeders), partedIDs(c, entries, feeders)), nil
}

// scopesUnder says how an entry, or else the stored rules, give a topic's records their scopes.
func scopesUnder(e rules.Entry, stored rules.KeyRules, topic string) string {
	tenant := string(e.Tenant)
	flow := e.FlowOf(topic)
	if scope, fixed := storedScope(stored, topic); fixed && e.ID.Extractor == "" {
		return "the scope " + scope.String()
	}
	switch e.Tenant {
	case "":
		return "the tenant:flow that each record names"
	case topics.TenantNone:
		return "the scope " + topics.Scope{Tenant: topics.DefaultTenant, Flow: flow}.String()
	default:
		return "the tenant " + tenant + " and the flow " + flow
	}
}
