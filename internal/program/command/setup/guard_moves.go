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

	cleans := map[string]move{}
	for _, topic := range used.filtered() {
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
		if clean, err := router.Clean(topic); err == nil {
			cleans[topic] = move{was: clean, is: clean}
		}
	}

	for _, m := range rollout.MovedOutputs(router, used.Positions) {
		cleans[m.Topic] = move{was: m.Was, is: m.Is}
	}
	return slices.Concat(refusals, regrouped(cleans), badRenames(c, stored, cleans)), nil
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

// move has a filtered topic's clean topic so far, and under the new configuration.
type move struct{ was, is string }

// regrouped finds the topics that would begin or cease to share a clean topic with another. Whether
// they share their keys was settled when they started.
func regrouped(cleans map[string]move) (refusals []refusal) {
	names := slices.Sorted(maps.Keys(cleans))
	for _, topic := range names {
		own := cleans[topic]
		n := slices.IndexFunc(names, func(other string) bool { return (cleans[other].was == own.was) != (cleans[other].is == own.is) })
		switch {
		case own.was == own.is, n < 0:
		case cleans[names[n]].is == own.is:
			refusals = append(refusals, refusal{topic, fmt.Sprintf("it would join %s in %s, which could then get a message from both.", names[n], own.is)})
		default:
			refusals = append(refusals, refusal{topic, fmt.Sprintf("it would go to %s and no longer share %s with %s, but the two would still hold back each other's IDs.", own.is, own.was, names[n])})
		}
	}
	return refusals
}
