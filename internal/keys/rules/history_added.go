package rules

import (
	"slices"
	"strings"
)

// Additions are the changes of key rules that alter no key as long as their topics and scopes
// have none. A filter activates them by itself.
type Additions struct {
	Topics []string `json:"topics,omitempty"` // entries of topics.scopes, as topic=tenant:flow
	IDs    []string `json:"ids,omitempty"`    // entries of topics.ids, as topic=ID
	Scopes []string `json:"scopes,omitempty"` // patterns that got their first rules
	// Edited has the other patterns, as pattern=fingerprint of the rules that it had before.
	Edited []string `json:"edited,omitempty"`
}

// Empty reports whether there are none.
func (a Additions) Empty() bool { return len(a.Topics)+len(a.IDs)+len(a.Scopes)+len(a.Edited) == 0 }

func union(a, b []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}

// TopicNames returns the topics without their scopes.
func (a Additions) TopicNames() (names []string) {
	for _, item := range a.Topics {
		names = append(names, topicOf(item))
	}
	return names
}

// ListedTopics returns the topics of IDs.
func (a Additions) ListedTopics() []string { return Additions{Topics: a.IDs}.TopicNames() }

// Patterns returns the patterns whose rules were added or edited.
func (a Additions) Patterns() []string {
	return union(a.Scopes, Additions{Topics: a.Edited}.TopicNames())
}

func topicOf(item string) string {
	topic, _, _ := strings.Cut(item, "=")
	return topic
}

// TopicsBeyond returns the entries of topics.scopes that only m has.
func (m KeyRules) TopicsBeyond(o KeyRules) Additions {
	theirs := o.Outside(Scopes)
	return Additions{Topics: slices.DeleteFunc(slices.Clone(m.Outside(Scopes)), func(item string) bool { return slices.Contains(theirs, item) })}
}

// Beyond returns what m adds to the active rules. It reports false if m also removes a rule or
// topic, or changes an ID or all scopes: a process that was started with the wrong file would do that.
func (m KeyRules) Beyond(active KeyRules) (Additions, bool) {
	a, ours, theirs := m.TopicsBeyond(active), m.byPattern(), active.byPattern()
	for _, p := range m.Changed(active) {
		switch {
		case p == AllScopes || len(ours[p]) < len(theirs[p]):
			return Additions{}, false
		case theirs[p] == nil:
			a.Scopes = append(a.Scopes, p)
		default:
			a.Edited = append(a.Edited, p+"="+theirs[p].Fingerprint())
		}
	}

	ids, keepsIDs := m.idsBeyond(active)
	a.IDs = ids
	return a, keepsIDs && active.TopicsBeyond(m).Empty()
}
