package config

import (
	"fmt"
	"maps"
	"slices"

	"dedupledger/internal/keys/rules"
	"dedupledger/topics"
)

// TopicLine says what becomes of the records of one raw topic.
type TopicLine struct {
	Topic    string `json:"topic"`
	Listed   bool   `json:"listed"`   // it has an entry in topics.ids
	ID       string `json:"id"`       // where its records have their ID
	Compared string `json:"compared"` // whose IDs are compared
	Clean    string `json:"clean"`
}

// TenantOf says where the records of a route have their tenant, in the words of topics.ids as far as it has them.
func TenantOf(route *topics.Route) string {
	switch {
	case route.Fixed():
		return "always " + route.Scope.Tenant
	case route.TenantFrom != "":
		return string(route.TenantFrom)
	case route.Tenant != "":
		return "always " + route.Tenant
	}
	return "each record's tenant:flow"
}

func (l TopicLine) String() string {
	return fmt.Sprintf("%s: ID from %s; compared within %s; to %s", l.Topic, l.ID, l.Compared, l.Clean)
}

// TopicLines returns a line for each topic that the configuration names, and for each raw topic among
// names. Without names, a last line stands for the other topics of topics.raw. set is c.Rules().
func (c *Config) TopicLines(set *rules.Set, names ...string) []TopicLine {
	router, err := c.Router()
	if err != nil { // Load reports it
		return nil
	}
	router = set.Route(router)

	all := slices.Concat(names, router.Listed())
	for _, topic := range set.IDs().ListedTopics() {
		filtered, _ := c.filteredAs(router, topic)
		all = append(all, filtered)
	}
	slices.Sort(all)

	var lines []TopicLine
	for _, topic := range slices.Compact(all) {
		if route, err := router.Route(topic); err == nil {
			lines = append(lines, c.lineOf(set, route))
		}
	}
	if len(names) == 0 {
		lines = append(lines, c.lineOfOthers(set, len(lines) > 0))
	}
	return lines
}

func (c *Config) lineOf(set *rules.Set, route *topics.Route) TopicLine {
	line := TopicLine{Topic: route.Raw, Clean: route.Clean}
	entry, listed := set.Entry(route.Raw)
	id := entry.ID

	switch {
	case entry.Tenant != "":
		line.Listed = true
		line.ID = id.String()
		line.Compared = comparedUnderTenant(set, route)
	case route.Fixed():
		line.ID, line.Compared = describeScope(set, route.Scope.String())
	case listed:
		line.Listed = true
		line.ID = id.String()
		line.Compared = comparedWithin(set, eachScope)
	default:
		line.ID, line.Compared = c.describeFlows(set)
	}
	return line
}

func (c *Config) lineOfOthers(set *rules.Set, afterOthers bool) TopicLine {
	line := TopicLine{Topic: "any topic of " + c.Topics.Names.Raw, Clean: c.Topics.Names.Clean}
	if afterOthers {
		line.Topic = "any other topic of " + c.Topics.Names.Raw
	}

	line.ID, line.Compared = c.describeFlows(set)
	if slices.Contains(c.Topics.ScopeFrom, topics.ScopeFromTopic) {
		line.Compared = comparedWithin(set, "the topic")
	}
	return line
}

const eachScope = "each tenant:flow"

// comparedUnderTenant serves a topic whose entry says where its tenant is.
func comparedUnderTenant(set *rules.Set, route *topics.Route) string {
	if route.Fixed() {
		return comparedWithin(set, route.Scope.String())
	}
	return comparedWithin(set, fmt.Sprintf("the flow %s of each tenant in %s", route.Flow, route.TenantFrom))
}

// describeScope serves a topic with a fixed scope.
func describeScope(set *rules.Set, scope string) (id, compared string) {
	flow, known := set.Flow(scope)
	if !known {
		return "nowhere, because no rule matches " + scope, scope
	}
	return flow.DescribeID(), flow.Decide("").LedgerScope
}

// describeFlows serves a topic whose records name their flows.
func (c *Config) describeFlows(set *rules.Set) (id, compared string) {
	fixed := slices.Collect(maps.Values(c.Topics.Scopes))
	ofSomeFlows := func(r rules.Rule) bool {
		isOwn := r.Path != ""
		return isOwn && r.Extractors.Set && r.Match.Value != rules.AllScopes && !slices.Contains(fixed, r.Match.Value)
	}

	id = "each flow's rule (dedup config flow)"
	flow, known := set.Flow("any:any")
	if known && !slices.ContainsFunc(set.Rules(), ofSomeFlows) {
		id = flow.DescribeID()
	}

	compared = comparedWithin(set, eachScope)
	if set.Preset().Hub {
		compared += ", and documents across a tenant's channels"
	}
	return id, compared
}

func comparedWithin(set *rules.Set, scope string) string {
	if slices.ContainsFunc(set.Rules(), func(r rules.Rule) bool { return r.Namespace.Value != "" }) {
		return scope + " or its namespace"
	}
	return scope
}
