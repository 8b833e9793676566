package rules

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/decode"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// A listed topic has an entry in topics.ids. For its records, the entry replaces the extractors,
// their options and the aliases of every flow, and no built-in window of a format applies. All
// settings that the entry lacks still come from the flow.

// IDs are the members id of the entries of topics.ids, by raw topic.
type IDs map[string]ID

// idTexts are Entries as the ledger stores them. They are read-only.
type idTexts map[string]string

// parseStored reads a text that Entry.String has made or idTexts.check has passed, or "".
func parseStored(text string) *Entry {
	e, err := ParseEntry(text)
	if err != nil {
		return &Entry{}
	}
	return &e
}

func (t idTexts) parsed() Entries {
	entries := Entries{}
	for topic, text := range t {
		entries[topic] = *parseStored(text)
	}
	return entries
}

// textsUnder returns the entries as a key version stores them.
func (all Entries) textsUnder(v msgkey.Version) idTexts {
	texts := idTexts{}
	for topic, e := range all {
		e.ID = e.ID.under(v)
		e.CheckIgnore = nil
		texts[topic] = e.String()
	}
	return texts
}

// parsed is parseStored with a cache. The result is read-only.
func (s *Set) parsed(text string) *Entry { return s.readers.entries.get([]byte(text), parseStored) }

// entryText returns the entry that covers a topic, or "". An entry without a tenant also covers the
// names that topics.Succeeds accepts, so that a mirror's dr.orders has the ID of orders. The longest
// name wins. One with a tenant does not, because raw-ingest.orders is no mirror of orders.
func (s *Set) entryText(topic string) string {
	if text, listed := s.ids[topic]; listed || len(s.ids) == 0 {
		return text
	}
	for more := true; more; {
		_, topic, more = strings.Cut(topic, ".")
		if text, listed := s.ids[topic]; listed && s.parsed(text).Tenant == "" {
			return text
		}
	}
	return ""
}

// setEntries must be called before the set is shared.
func (s *Set) setEntries(texts idTexts, at setting.Place) {
	s.ids = texts
	s.idsAt = at
	s.routing = sync.OnceValue(func() *topics.Entries { return new(s.entries().Routing()) })
}

func (s *Set) entries() Entries {
	entries := Entries{}
	for topic, text := range s.ids {
		entries[topic] = *s.parsed(text)
	}
	return entries
}

// WithEntries gives a set from New the entries of topics.ids, which are written at the given place.
func (s *Set) WithEntries(entries Entries, at setting.Place) *Set {
	for _, version := range s.versions {
		version.setEntries(entries.textsUnder(version.version), at)
	}
	return s
}

// Route returns a copy of a router that always has the entries in use. s comes from WithEntries.
func (s *Set) Route(router *topics.Router) *topics.Router {
	return router.Following(func() *topics.Entries { return s.inUse().routing() })
}

// Entries returns the entries in use.
func (s *Set) Entries() Entries { return s.inUse().entries() }

// Entry returns the entry in use that covers a topic.
func (s *Set) Entry(topic string) (Entry, bool) {
	s = s.inUse()
	text := s.entryText(topic)
	return *s.parsed(text), text != ""
}

// TopicOfFlow returns the topic whose entry gives its records the flow of a scope, if exactly one does.
func (s *Set) TopicOfFlow(scope topics.Scope) string {
	var found []string
	for topic, e := range s.Entries() {
		hasTenant := e.Tenant != topics.TenantNone || scope.Tenant == topics.DefaultTenant
		if hasTenant && e.FlowOf(topic) == scope.Flow {
			found = append(found, topic)
		}
	}
	if len(found) != 1 {
		return ""
	}
	return found[0]
}

// IDs returns the IDs of the entries in use.
func (s *Set) IDs() IDs { return s.Entries().IDs() }

// ListedTopics returns the topics of the entries, sorted.
func (ids IDs) ListedTopics() []string { return slices.Sorted(maps.Keys(ids)) }

// ID returns the ID of the entry in use that covers a topic.
func (s *Set) ID(topic string) (ID, bool) {
	e, listed := s.Entry(topic)
	return e.ID, listed
}

// ErrNotFiltered refuses a topic that a user has named, because a mistyped one would give other keys.
var ErrNotFiltered = errors.New("names no topic that this hub filters")

// TopicFor checks a topic that a user has named, which may be "". It returns the name for FlowOn and
// OnTopic: none for a topic whose fixed scope comes from no entry, because its flow says where its ID is.
func (s *Set) TopicFor(router *topics.Router, topic string) (string, error) {
	if topic == "" {
		return "", nil
	}
	if e, _ := s.Entry(topic); e.Tenant != "" {
		return topic, nil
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
	id := s.entryText(topic)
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
	e := s.parsed(text)
	if e.ID.Extractor == "" { // the scope has a space
		return nil
	}
	return s.resolveWith(scope, e)
}

// applyEntry completes the flow of a listed topic. clock is the rule that has decided window_clock.
func (f *Flow) applyEntry(e *Entry, clock *Rule) {
	f.Listed = true
	f.Extractors = e.ID.Extractors()
	f.Aliases = nil
	f.with = e.ID.options(f.set.version)

	if e.Window > 0 || e.WindowClock != "" {
		f.entry = e.asRule(f.set.idsAt)
	}
	if e.WindowClock != "" && clock.yieldsToEntry() {
		f.RecordClock = e.WindowClock == ClockRecord
	}
}

// OnTopic returns a Keyer for the records of a raw topic, which may be "".
func (k Keyer) OnTopic(topic string) Keyer {
	k.topic = topic
	return k
}

// ForTopic is OnTopic for the filter.
func (k Keyer) ForTopic(topic string) decode.Keyer { return k.OnTopic(topic) }

// Listed reports whether the topic of OnTopic has an entry.
func (k Keyer) Listed() bool { return k.set.inUse().entryText(k.topic) != "" }

// HasTenant reports whether that entry says where the tenant is.
func (k Keyer) HasTenant() bool {
	e, _ := k.set.Entry(k.topic)
	return e.Tenant != ""
}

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
