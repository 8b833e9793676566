package setup

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"dedupledger/internal/base/setting"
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
		after := scopesUnder(is, c.InputKeyRules(), topic)
		switch {
		case wasListed && !isListed:
			refusals = append(refusals, refusal{topic, "the file lacks its entry " + was.String() + ". " + withoutEntry(underLedger(c, used.Rules), router, topic, filtered)})
		case stored != nil && before != after && (isListed || router.IsRaw(topic) && used.mayHaveKeys(topic)):
			why := fmt.Sprintf("it has been filtered with %s, and would get %s. Resends of earlier messages would pass", before, after)
			refusals = append(refusals, refusal{topic, why + untilSeparated(c, router, is, topic) + "."})
		}
	}

	for _, r := range rollout.Regroupings(router, slices.Collect(maps.Keys(c.Topics.IDs)), used.Positions) {
		if !r.IsActive(c, router, stored) {
			refusals = append(refusals, refusal{r.Topic, r.Why})
		}
	}
	feeders := feedersOf(c, router, entries, filtered)
	return slices.Concat(refusals, badRenames(c, entries, filtered, feeders), partedIDs(c, entries, feeders)), nil
}

// withoutEntry says what becomes of a filtered topic that loses its entry.
func withoutEntry(c *config.Config, router *topics.Router, topic string, filtered []string) string {
	if !router.IsRaw(topic) {
		return "A filter has started on it, and it would no longer be filtered."
	}
	text := "topics.raw still matches it, so it would become a topic of EDI files: its IDs would no longer be read, and its resends would pass."
	if retentionOf := c.TopicPlan(router, nil).CleanRetentionOf; retentionOf != nil {
		text += fmt.Sprintf(" The retention of its clean topic would rise to %s, if it is shorter.", setting.FormatDuration(retentionOf(topic)))
	}
	return text + " To take the topic out instead, also narrow topics.raw so that it does not match" + narrowedPattern(c, topic, filtered) +
		", activate that with --accept, and restart the filters."
}

// narrowedPattern returns an example for the default pattern, which keeps the names of the other clean topics.
func narrowedPattern(c *config.Config, topic string, filtered []string) string {
	const most = 20
	var others []string
	for _, other := range filtered {
		if name, is := strings.CutPrefix(other, "raw-ingest."); is && other != topic {
			others = append(others, regexp.QuoteMeta(name))
		}
	}
	if c.Topics.Names.Raw != config.Default().Topics.Names.Raw || len(others) == 0 || len(others) > most {
		return ""
	}
	return `, as in '^raw-ingest\.(` + strings.Join(others, "|") + `)$'`
}

// untilSeparated names the remedy, if there is one: that command finds a record's new scope only by an
// entry or in the record key.
func untilSeparated(c *config.Config, router *topics.Router, e rules.Entry, topic string) string {
	inRecordKey := router.NamesScope(topic) && slices.Contains(c.Topics.ScopeFrom, topics.ScopeFromKey)
	if e.Tenant == "" && !inRecordKey {
		return ""
	}
	return " until `dedup topics separate` has moved their keys"
}

// scopesUnder says how an entry, or else the settings among the key rules, give a topic's records their scopes.
func scopesUnder(e rules.Entry, settings rules.KeyRules, topic string) string {
	tenant := string(e.Tenant)
	flow := e.FlowOf(topic)
	if scope, fixed := fixedScope(settings, topic); fixed && e.ID.Extractor == "" {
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

// fixedScope returns the scope that topics.scopes or topics.scope_from gives a topic under some key rules.
func fixedScope(settings rules.KeyRules, topic string) (scope topics.Scope, fixed bool) {
	for _, pair := range settings.Outside(rules.Scopes) {
		if text, is := strings.CutPrefix(pair, topic+"="); is {
			scope, _ = topics.ParseScope(text) // it was validated
			return scope, true
		}
	}

	scope = topics.TopicScope(topic)
	for _, text := range settings.Outside(rules.TenantFromTopic) {
		pattern, err := regexp.Compile(text)
		if err != nil {
			return topics.Scope{}, false
		}
		if match := pattern.FindStringSubmatch(topic); len(match) > 1 {
			scope.Tenant = match[1]
		}
	}
	return scope, slices.Contains(settings.Outside(rules.ScopeFrom), topics.ScopeFromTopic)
}
