package rules

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"dedupledger/topics"
)

// The key rules have all of topics.ids in one entry, whose items are topic=ID. Replaced sets lack it:
// each change of a topic's ID is a Replaced of its own, and History undoes those in turn.
const (
	idsSetting = "ids"
	idsPath    = "topics.ids"
)

func isIDs(r KeyRule) bool { return r.Set[idsSetting] != nil }

func (s *Set) idsRule() KeyRule {
	return KeyRule{Path: idsPath, At: s.idsAt.String(), Set: map[string][]string{idsSetting: s.ids.items()}}
}

func (t idTexts) items() (items []string) {
	for _, topic := range slices.Sorted(maps.Keys(t)) {
		items = append(items, topic+"="+t[topic])
	}
	return items
}

// Entries returns the stored entries of topics.ids.
func (m KeyRules) Entries() Entries { return m.idTexts().parsed() }

// IDs returns their IDs.
func (m KeyRules) IDs() IDs { return m.Entries().IDs() }

func (m KeyRules) idTexts() idTexts {
	texts := idTexts{}
	for _, item := range m.Outside(idsSetting) {
		topic, id, _ := strings.Cut(item, "=")
		texts[topic] = id
	}
	return texts
}

// check fails for an entry that only a newer release understands.
func (t idTexts) check() error {
	for topic, text := range t {
		if _, err := ParseEntry(text); err != nil {
			return fmt.Errorf("%s: %s: %q: %w", idsPath, topic, text, err)
		}
	}
	return nil
}

// with returns a copy in which a topic has another entry, or none for "".
func (t idTexts) with(topic, id string) idTexts {
	next := idTexts{}
	maps.Copy(next, t)

	delete(next, topic)
	if id != "" {
		next[topic] = id
	}
	return next
}

// changed returns the sorted topics whose entries differ.
func (t idTexts) changed(o idTexts) []string {
	all := union(slices.Collect(maps.Keys(t)), slices.Collect(maps.Keys(o)))
	return slices.DeleteFunc(all, func(topic string) bool { return t[topic] == o[topic] })
}

// otherIDs is changed for the member id, because no other one makes keys within a scope.
func (t idTexts) otherIDs(o idTexts) []string {
	return slices.DeleteFunc(t.changed(o), func(topic string) bool {
		return parseStored(t[topic]).ID.Equal(parseStored(o[topic]).ID)
	})
}

func (m KeyRules) withoutIDs() KeyRules { return slices.DeleteFunc(slices.Clone(m), isIDs) }

// idsBeyond returns the entries that only m has. It reports false if m lacks or changes one of o.
func (m KeyRules) idsBeyond(o KeyRules) (items []string, only bool) {
	ours := m.idTexts()
	theirs := o.idTexts()
	for _, topic := range ours.changed(theirs) {
		if theirs[topic] != "" {
			return nil, false
		}
		items = append(items, topic+"="+ours[topic])
	}
	return items, true
}

// idDifferences is Differences for topics.ids.
func (m KeyRules) idDifferences(active KeyRules) (diffs []string) {
	ours := m.idTexts()
	theirs := active.idTexts()
	shownID := func(id string) string { return shown([]string{id}, id != "") }

	for _, topic := range ours.changed(theirs) {
		diffs = append(diffs, fmt.Sprintf("%s: %s is %s here and %s in the active rules",
			idsPath, topic, shownID(ours[topic]), shownID(theirs[topic])))
	}
	return diffs
}

// replacedIDs returns m for each topic whose ID next adds, changes or removes.
func (m KeyRules) replacedIDs(next KeyRules) (all []Replaced) {
	was := m.idTexts()
	rest := m.withoutIDs()
	version, _ := m.Version() // a later one may only add the case of header names
	for _, topic := range was.otherIDs(next.Entries().textsUnder(version)) {
		all = append(all, Replaced{Rules: rest, Scopes: []string{AllScopes}, Topic: topic, ID: was[topic]})
	}
	return all
}

// Covers reports whether the records of a raw topic are looked up under r.
func (r *Replaced) Covers(topic string) bool { return coversTopic(r.Topic, topic) }

func coversTopic(only, topic string) bool { return only == "" || topics.Succeeds(topic, only) }

// NamesTopic reports whether a value of --wrong-keys is a topic. It could match no tenant:flow.
func NamesTopic(glob string) bool { return glob != "" && !strings.ContainsAny(glob, ":*?{") }

// needsIDs is a further item of the key version, in the rules that 0.11.0 has stored with an entry.
const needsIDs = "with topics.ids"

// unmark removes needsIDs.
func (m KeyRules) unmark() {
	if !m.versioned() {
		return
	}
	if items := m[0].Set[versionSetting]; slices.Contains(items, needsIDs) {
		m[0].Set[versionSetting] = slices.DeleteFunc(items, func(item string) bool { return item == needsIDs })
	}
}
