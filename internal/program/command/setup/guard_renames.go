package setup

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"dedupledger/internal/config"
	"dedupledger/internal/keys/rules"
	"dedupledger/topics"
)

// badRenames finds the new entries that name the clean topic of filtered topics, but share the keys of none.
func badRenames(c *config.Config, stored rules.KeyRules, cleans map[string]move) (refusals []refusal) {
	active := stored.Entries()
	for _, topic := range slices.Sorted(maps.Keys(c.Topics.IDs)) {
		e, _ := c.Entry(topic)
		_, isFiltered := cleans[topic]
		isActive := active[topic].Clean == e.Clean && sameKeys(e, active[topic], topic)
		if e.Clean == "" || isFiltered || isActive {
			continue
		}

		if other, members := closestFeeder(c, topic, cleans); len(members) > 0 {
			refusals = append(refusals, refusal{topic, fmt.Sprintf("it would join %s in %s with other keys, so a message on both topics would pass twice. "+
				"To share the keys, write %s.", other, e.Clean, strings.Join(members, " and "))})
		}
	}
	return refusals
}

// closestFeeder returns the filtered listed topic with the same clean topic from which a topic's entry
// differs least, and the members that the entry would need.
func closestFeeder(c *config.Config, topic string, cleans map[string]move) (closest string, members []string) {
	ours, _ := c.Entry(topic)
	for _, other := range slices.Sorted(maps.Keys(cleans)) {
		theirs, listed := c.Entry(other)
		if scope, err := topics.ParseScope(c.Topics.Scopes[other]); !listed && err == nil && scope.Tenant == topics.DefaultTenant {
			theirs = rules.Entry{ID: ours.ID, Tenant: topics.TenantNone, Flow: scope.Flow} // a rule has its ID
			listed = true
		}
		if !listed || cleans[other].is != ours.Clean {
			continue
		}

		needed := neededMembers(ours, topic, theirs, other)
		if closest == "" || len(needed) < len(members) {
			closest = other
			members = needed
		}
	}
	return closest, members
}

// neededMembers returns what ours must say to make the keys of theirs.
func neededMembers(ours rules.Entry, topic string, theirs rules.Entry, other string) (members []string) {
	need := func(name, has, wanted string) {
		switch {
		case has == wanted:
		case wanted == "":
			members = append(members, "no "+name)
		case strings.ContainsAny(wanted, ", "):
			members = append(members, fmt.Sprintf("%s: %q", name, wanted))
		default:
			members = append(members, name+": "+wanted)
		}
	}
	need("id", ours.ID.String(), theirs.ID.String())
	need("tenant", string(ours.Tenant), string(theirs.Tenant))
	need("flow", ours.FlowOf(topic), theirs.FlowOf(other))
	return members
}
