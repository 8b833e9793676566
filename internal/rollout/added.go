package rollout

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"dedupledger/internal/rules"
	"dedupledger/ledger"
	"dedupledger/topics"
	"dedupledger/topics/msgkey"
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
		return m.older[v-msgkey.Version1].definition
	}
	return m.withFormatsOf(theirs).definition
}

// extended returns m's rules with the additions that they lack, and what they add themselves.
// It returns nil if they differ from the active rules in another way.
func (m *KeyRules) extended(active *ledger.Rules) (rules.KeyRules, rules.Additions) {
	theirs, err := rules.ParseKeyRules(active.Text)
	if err != nil || theirs.Fingerprint() != active.Fingerprint {
		return nil, rules.Additions{}
	}
	all := m.under(theirs).Extend(theirs)
	added, only := all.Beyond(theirs)
	// A process that does not list such a topic would filter it too, with another scope.
	if !only || slices.ContainsFunc(added.With(theirs.TopicsBeyond(m.definition)).TopicNames(), m.matchesPattern) {
		return nil, rules.Additions{}
	}
	return all, added
}

// LackingRepair is the remedy for what Lacking reports.
const LackingRepair = "if you removed them on purpose, run dedup config activate; otherwise restart with the newest configuration"

// Lacking describes the additions to the active rules that the configuration lacks, or returns "".
func (m *KeyRules) Lacking(active *ledger.Rules) string {
	all, _ := m.extended(active)
	if all == nil {
		return ""
	}
	if differ := m.under(all).Differences(all); len(differ) > 0 {
		return "rules that this configuration lacks are still in use: " + strings.Join(differ, "; ")
	}
	return ""
}

// Preview gives the rule set what a filter would use once it has started with m.
func (m *KeyRules) Preview(active *ledger.Rules) error {
	if all, added := m.extended(active); !added.Empty() {
		return m.set.Follow(all.WithAdded(added), time.Now())
	}
	return m.Follow(active, time.Now())
}

// mayAdd reports whether a filter with m activates it, provided that this alters no key.
func (m *KeyRules) mayAdd(active *ledger.Rules) bool {
	_, added := m.extended(active)
	return !added.Empty()
}

func (m *KeyRules) matchesPattern(topic string) bool {
	raw, _ := regexp.MatchString(m.rawPattern, topic) // the pattern was validated
	return raw
}

// reads reports whether a filter with m reads the topic.
func (m *KeyRules) reads(topic string) bool {
	return m.matchesPattern(topic) || listedScope(m.definition, topic) != ""
}

// inUse returns the topics and patterns of a whose keys it could alter.
// After a restore, only the replaced rules may show that an outdated file would undo an activation.
func inUse(a rules.Additions, was, is rules.KeyRules, u *ledger.Usage) []string {
	used := slices.DeleteFunc(a.TopicNames(), func(topic string) bool { return !slices.Contains(u.Topics, topic) })
	for _, p := range a.Patterns() {
		goesBack := func(r rules.Replaced) bool { return r.Rules.For(p).Fingerprint() == is.For(p).Fingerprint() }
		if u.Incomplete && slices.ContainsFunc(was.History(u.At), goesBack) {
			used = append(used, p)
		}
	}
	return append(used, was.WithKeys(a.Patterns(), u.Scopes)...)
}

// Adds reports whether a filter with m activates it by itself, because that alters no key.
func (m *KeyRules) Adds(active *ledger.Rules, u *ledger.Usage) bool {
	is, added := m.extended(active)
	was, _ := rules.ParseKeyRules(active.Text) // unreadable rules get no additions
	return !added.Empty() && len(inUse(added, was, is, u)) == 0
}

// add extends the active rules by what ours adds, if that alters no key. It removes nothing, so
// processes that add different tenants do not undo each other's change. If a filter registers a
// key between the check and the fence, the replaced rules are kept as in any activation.
func add(ctx context.Context, l Adder, ours *KeyRules, active *ledger.Rules) (added rules.Additions, err error) {
	extended := *ours
	extended.definition, added = ours.extended(active)
	extended.Fingerprint = extended.definition.Fingerprint()
	c, err := newChange(&extended, active, false)
	if err != nil {
		return added, err
	}
	if c.usage, err = l.Usage(ctx); err != nil {
		return added, err
	}
	if used := inUse(added, c.was, c.ours.definition, c.usage); len(used) > 0 {
		return added, fmt.Errorf("the ledger already has records of %s, whose keys could change", someOf(used))
	}
	c.added = c.was.Added().With(added)
	out := &Activation{Fingerprint: extended.Fingerprint, Was: active.Fingerprint, Added: added}
	return added, out.store(ctx, l, c, active, "dedup run", "the configuration alters no key")
}

// keepAdded lets running filters go on after an activation by hand that alters no key.
func (c *change) keepAdded() rules.Additions {
	added, only := c.ours.definition.Beyond(c.was)
	if !only || c.movesRecords() || len(inUse(added, c.was, c.ours.definition, c.usage)) > 0 {
		return rules.Additions{}
	}
	c.added = c.was.Added().With(added)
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

// movesRecords reports whether the change of topics.scopes gives a filtered topic another scope.
func (c *change) movesRecords() bool {
	added, removed := c.ours.definition.TopicsBeyond(c.was), c.was.TopicsBeyond(c.ours.definition)
	return len(removed.Topics) > 0 || slices.ContainsFunc(added.TopicNames(), c.ours.matchesPattern)
}
