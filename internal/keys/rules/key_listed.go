package rules

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"dedupledger/internal/base/setting"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// A listed topic has an entry in topics.ids. For its records, the entry replaces the extractors,
// their options and the aliases of every flow. All other settings still come from the flow.

// IDs are the entries of topics.ids, by raw topic.
type IDs map[string]ID

// idTexts are IDs as the ledger stores them. They are read-only.
type idTexts map[string]string

// of returns a topic's entry, or "". An entry also covers the names that topics.Succeeds accepts, so
// that a mirror's dr.orders has the ID of orders. The longest name wins.
func (t idTexts) of(topic string) string {
	for more := len(t) > 0; more; _, topic, more = strings.Cut(topic, ".") {
		if text, listed := t[topic]; listed {
			return text
		}
	}
	return ""
}

func (t idTexts) parsed() IDs {
	ids := IDs{}
	for topic, text := range t {
		ids[topic], _ = ParseID(text) // see check
	}
	return ids
}

// WithIDs gives a set from New the entries of topics.ids, which are written at the given place.
func (s *Set) WithIDs(ids IDs, at setting.Place) *Set {
	texts := idTexts{}
	for topic, id := range ids {
		texts[topic] = id.String()
	}

	for _, version := range s.versions {
		version.ids = texts
		version.idsAt = at
	}
	return s
}

// IDs returns the entries in use.
func (s *Set) IDs() IDs { return s.inUse().ids.parsed() }

// ListedTopics returns the topics of the entries, sorted.
func (ids IDs) ListedTopics() []string { return slices.Sorted(maps.Keys(ids)) }

// ID returns the entry in use that covers a topic.
func (s *Set) ID(topic string) (ID, bool) {
	id, err := ParseID(s.inUse().ids.of(topic))
	return id, err == nil
}

// ErrNotFiltered refuses a topic that a user has named, because a mistyped one would give other keys.
var ErrNotFiltered = errors.New("names no topic that this hub filters")

// TopicFor checks a topic that a user has named, which may be "". It returns the name for FlowOn and
// OnTopic: none for a topic with a fixed scope, whose flow says where its ID is.
func (s *Set) TopicFor(router *topics.Router, topic string) (string, error) {
	if topic == "" {
		return "", nil
	}
	if _, fixed := router.FixedScope(topic); fixed {
		return "", nil
	}
	if _, hasEntry := s.inUse().ids[topic]; !hasEntry && !router.IsRaw(topic) {
		return "", ErrNotFiltered
	}
	return topic, nil
}

// FlowOn is Flow for the records of a raw topic, which may be "".
func (s *Set) FlowOn(topic, scope string) (*Flow, bool) {
	var text [longestScope]byte
	return s.inUse().flowOn(topic, append(text[:0], scope...))
}

func (s *Set) flowOn(topic string, scope []byte) (*Flow, bool) {
	id := s.ids.of(topic)
	if id == "" {
		return s.flowOf(scope)
	}

	var text [2 * longestScope]byte
	f := s.listedFlows.get(append(append(append(text[:0], scope...), ' '), id...), s.resolveListed)
	return f, f != nil
}

// resolveListed is resolve for a scope that a space and an entry follow.
func (s *Set) resolveListed(scopeAndID string) *Flow {
	scope, text, _ := strings.Cut(scopeAndID, " ")
	id, err := ParseID(text)
	if err != nil { // the scope has a space
		return nil
	}
	return s.resolveWith(scope, &id)
}

// OnTopic returns a Keyer for the records of a raw topic, which may be "".
func (k Keyer) OnTopic(topic string) Keyer {
	k.topic = topic
	return k
}

// ForTopic is OnTopic for the filter.
func (k Keyer) ForTopic(topic string) topics.Keyer { return k.OnTopic(topic) }

// Listed reports whether the topic of OnTopic has an entry.
func (k Keyer) Listed() bool { return k.set.inUse().ids.of(k.topic) != "" }

// flow returns the flow that the rules in use give a scope on the Keyer's topic.
func (k Keyer) flow(s topics.Scope) (*Flow, bool) { return k.set.FlowOn(k.topic, s.String()) }

// observeAsToday gives a record under replaced rules today's mode. Under the preset they have their own.
func (s *Set) observeAsToday(was *ledger.Keyed, of topics.Scope) {
	if s.active == nil {
		return
	}
	if now, known := s.active.flowOf([]byte(of.String())); known {
		was.Observe = now.Decide(was.Key.Key).Observe
	}
}
