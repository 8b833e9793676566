package rollout

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// listedScope returns the scope that topics.scopes gives a topic, or "".
func listedScope(m rules.KeyRules, topic string) string {
	for _, item := range m.Outside(rules.Scopes) {
		if scope, is := strings.CutPrefix(item, topic+"="); is {
			return scope
		}
	}
	return ""
}

// under returns m's rules under the key version of theirs, so that an upgraded ledger can add topics
// before it moves to the newest. Versions before 3 lack the extractors that such topics use.
func (m *KeyRules) under(theirs rules.KeyRules) rules.KeyRules {
	if v, err := theirs.Version(); err == nil && v >= msgkey.Version3 && v < msgkey.CurrentVersion() {
		m = &m.older[v-msgkey.Version1]
	}
	return m.withFormatsOf(theirs).definition
}

// additions returns what m adds to the key rules of theirs, with the patterns of its other new rules. It is
// empty if they also differ in another way: an outdated file with one more topic would undo an activation.
func (m *KeyRules) additions(theirs rules.KeyRules) rules.Additions {
	added, only := m.under(theirs).Beyond(theirs)
	if !only || added.Empty() || m.movesRecords(theirs, m.definition) {
		return rules.Additions{}
	}
	if !theirs.HasFile() {
		return added
	}

	flows, only := m.set.FlowsBeyond(theirs)
	for _, pattern := range flows.Patterns() {
		switch {
		case slices.Contains(added.Patterns(), pattern):
		case slices.Contains(flows.Scopes, pattern):
			added.Scopes = append(added.Scopes, pattern)
		default:
			only = false
		}
	}
	if !only {
		return rules.Additions{}
	}
	return added
}

// Preview gives the rule set what a filter would use once it has started with m.
func (m *KeyRules) Preview(active *ledger.Rules, u *ledger.Usage) error {
	if !m.Adds(active, u) {
		return m.Follow(active, time.Now())
	}

	was := readable(active)
	return m.set.Follow(m.under(was).WithFile(m.set).ObeyingAs(was), time.Now())
}

func (m *KeyRules) matchesPattern(topic string) bool {
	raw, _ := regexp.MatchString(m.cleanNames.Raw, topic) // the pattern was validated
	return raw
}

// reads reports whether a filter with m reads the topic.
func (m *KeyRules) reads(topic string) bool { return m.router.IsRaw(topic) }

// inUse returns the topics and patterns of a whose keys it could alter.
func inUse(a rules.Additions, was rules.KeyRules, u *ledger.Usage) []string {
	if u.Emptied { // a recovery may bring back keys of any
		return slices.Concat(a.TopicNames(), a.ListedTopics(), a.Patterns())
	}

	used := slices.DeleteFunc(a.TopicNames(), func(topic string) bool { return !slices.Contains(u.Topics, topic) })
	var listed []string
	for _, item := range a.IDs {
		topic, text, _ := strings.Cut(item, "=")
		if entry, _ := rules.ParseEntry(text); wasFiltered(topic, entry, u) { // the configuration was checked
			listed = append(listed, topic)
		}
	}
	return slices.Concat(used, listed, was.WithKeys(a.Patterns(), u.Scopes))
}

// wasFiltered reports whether a filter has started a topic that an entry covers.
func wasFiltered(topic string, entry rules.Entry, u *ledger.Usage) bool {
	if entry.Tenant != "" {
		return slices.Contains(u.Topics, topic)
	}
	return slices.ContainsFunc(u.Topics, func(started string) bool { return topics.Succeeds(started, topic) })
}

// Adds reports whether a filter with m activates it by itself, because that alters no key. Key rules that
// were active before are never activated that way, so a restart does not bring back what was taken out.
func (m *KeyRules) Adds(active *ledger.Rules, u *ledger.Usage) bool {
	was := readable(active)
	added := m.additions(was)
	return !added.Empty() && m.isNew(active, u) && len(inUse(added, was, u)) == 0
}

// add activates ours under the ledger's key version, if that alters no key. If a filter registers a
// key between the check and the fence, the replaced rules are kept as in any activation.
func add(ctx context.Context, l Adder, ours *KeyRules, active *ledger.Rules, actor string) (added rules.Additions, err error) {
	was := readable(active)
	added = ours.additions(was)

	next, err := ours.with(ours.under(was))
	if err != nil {
		return added, err
	}
	c, err := newChange(&next, active, false)
	if err != nil {
		return added, err
	}

	c.next = c.next.ObeyingAs(was).WithCleanNames(was.CleanNames()) // nobody has seen a preview

	if c.usage, err = l.Usage(ctx); err != nil {
		return added, err
	}
	if used := inUse(added, was, c.usage); len(used) > 0 {
		return added, fmt.Errorf("the ledger already has records of %s, whose keys could change", someOf(used))
	}
	out := &Activation{Fingerprint: next.Fingerprint, Was: active.Fingerprint, Added: added}
	return added, out.store(ctx, l, c, active, actor, "the configuration alters no key")
}

// added returns what an activation adds, if it alters no key.
func (c *change) added() rules.Additions {
	added, only := c.ours.definition.Beyond(c.was)
	if !only || len(c.restart) > 0 || len(inUse(added, c.was, c.usage)) > 0 {
		return rules.Additions{}
	}
	return added
}

// keepsFixedScopes reports whether every filtered topic had a fixed scope, and is now listed
// with the same one.
func (c *change) keepsFixedScopes() bool {
	byName := slices.Contains(c.was.Outside(rules.ScopeFrom), topics.ScopeFromTopic) && c.was.Outside(rules.TenantFromTopic) == nil
	return byName && len(c.usage.Topics) > 0 && !slices.ContainsFunc(c.usage.Topics, func(topic string) bool {
		return listedScope(c.ours.definition, topic) != cmp.Or(listedScope(c.was, topic), topics.TopicScope(topic).String())
	})
}

// movesRecords reports whether a change of topics.scopes gives a filtered topic another scope.
func (m *KeyRules) movesRecords(was, is rules.KeyRules) bool {
	added, removed := is.TopicsBeyond(was), was.TopicsBeyond(is)
	return len(removed.Topics) > 0 || slices.ContainsFunc(added.TopicNames(), m.matchesPattern)
}
