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

// feeder is a filtered topic whose keys a renamed one can share.
type feeder struct {
	topic string
	entry rules.Entry // without an ID if a rule has that
	clean string
}

// feedersOf returns them under the configuration. A topic that loses its entry counts with the active one,
// because its keys stay.
func feedersOf(c *config.Config, router *topics.Router, active rules.Entries, filtered []string) (feeders []feeder) {
	former := router.WithEntries(active.Routing())
	for _, topic := range filtered {
		entry, listed := c.Entry(topic)
		clean, err := router.Clean(topic)
		if was, wasListed := active[topic]; !listed && wasListed {
			entry, listed = was, true
			clean, err = former.Clean(topic)
		}
		if scope, bad := topics.ParseScope(c.Topics.Scopes[topic]); !listed && bad == nil && scope.Tenant == topics.DefaultTenant {
			entry, listed = rules.Entry{Tenant: topics.TenantNone, Flow: scope.Flow}, true
		}

		if listed && err == nil {
			feeders = append(feeders, feeder{topic, entry, clean})
		}
	}
	return feeders
}

// badRenames finds the new entries that name the clean topic of filtered topics, but share the keys of none.
func badRenames(c *config.Config, active rules.Entries, filtered []string, feeders []feeder) (refusals []refusal) {
	for _, topic := range slices.Sorted(maps.Keys(c.Topics.IDs)) {
		e, _ := c.Entry(topic)
		isActive := active[topic].Clean == e.Clean && sameKeys(e, active[topic], topic)
		if e.Clean == "" || slices.Contains(filtered, topic) || isActive {
			continue
		}

		if other, members := closestFeeder(e, topic, feeders); len(members) > 0 {
			refusals = append(refusals, refusal{topic, fmt.Sprintf("it would join %s in %s with other keys, so a message on both topics would pass twice. "+
				"To share the keys, write %s.", other, e.Clean, strings.Join(members, " and "))})
		}
	}
	return refusals
}

// closestFeeder returns the feeder of the same clean topic from which an entry differs least, and the
// members that the entry would need.
func closestFeeder(ours rules.Entry, topic string, feeders []feeder) (closest string, members []string) {
	for _, other := range feeders {
		if other.clean != ours.Clean {
			continue
		}
		if other.entry.ID.Extractor == "" {
			other.entry.ID = ours.ID
		}

		needed := neededMembers(ours, topic, other.entry, other.topic)
		if closest == "" || len(needed) < len(members) {
			closest = other.topic
			members = needed
		}
	}
	return closest, members
}

// partedIDs finds the filtered topics that get another ID than one with which they share a clean topic and their keys.
func partedIDs(c *config.Config, active rules.Entries, feeders []feeder) (refusals []refusal) {
	for _, ours := range feeders {
		was, wasListed := active[ours.topic]
		if !wasListed || was.ID.Equal(ours.entry.ID) {
			continue
		}

		n := slices.IndexFunc(feeders, func(other feeder) bool {
			_, stays := c.Entry(other.topic)
			sharedKeys := len(neededMembers(was, ours.topic, active[other.topic], other.topic)) == 0
			return stays && sharedKeys && other.clean == ours.clean && !other.entry.ID.Equal(ours.entry.ID)
		})
		if n >= 0 {
			refusals = append(refusals, refusal{ours.topic, fmt.Sprintf("it would get another ID than %s, so a message on both topics would reach %s twice. "+
				"Give both the same ID.", feeders[n].topic, ours.clean)})
		}
	}
	return refusals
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
