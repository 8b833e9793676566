package rules

import (
	"slices"

	"dedupledger/internal/keys/decode"
	"dedupledger/topics"
)

// earlierSet is a replaced set that records are looked up under.
type earlierSet struct {
	decode.EarlierRules
	set         *Set
	topic       string   // as in Replaced
	wrongTopics []string // whose keys under it an operator has declared wrong
}

// topicHistory has the replaced sets that the records of one raw topic are looked up under.
type topicHistory struct {
	earlier []decode.EarlierRules         // newest first
	byScope cache[[]*decode.EarlierRules] // those that differ for a scope
}

// history returns nil if the Keyer follows no replaced rules.
func (k Keyer) history() *topicHistory {
	f := k.set.followed.Load()
	if f == nil || len(f.earlier) == 0 {
		return nil
	}

	var text [longestScope]byte
	return f.byTopic.get(append(text[:0], k.topic...), f.historyOf)
}

func (f *followed) historyOf(topic string) *topicHistory {
	h := &topicHistory{}
	for i := range f.earlier {
		e := &f.earlier[i]
		if !coversTopic(e.topic, topic) {
			continue
		}

		rules := e.EarlierRules
		rules.Keyer = NewKeyer(e.set).OnTopic(topic)
		if slices.ContainsFunc(e.wrongTopics, func(wrong string) bool { return topics.Succeeds(topic, wrong) }) {
			rules.Wrong = func(string) bool { return true }
		}
		h.earlier = append(h.earlier, rules)
	}
	return h
}

// EarlierRules returns the replaced key rules whose keys may be live, newest first.
func (k Keyer) EarlierRules() []decode.EarlierRules {
	if h := k.history(); h != nil {
		return h.earlier
	}
	return nil
}

// EarlierRulesOf returns those of EarlierRules that differ for a tenant:flow. They are read-only.
func (k Keyer) EarlierRulesOf(scope string) []*decode.EarlierRules {
	h := k.history()
	if h == nil || len(h.earlier) == 0 {
		return nil
	}

	var text [longestScope]byte
	return h.byScope.get(append(text[:0], scope...), h.differingFor)
}

func (h *topicHistory) differingFor(scope string) (all []*decode.EarlierRules) {
	for i := range h.earlier {
		if h.earlier[i].Differ(scope) {
			all = append(all, &h.earlier[i])
		}
	}
	return all
}
