package rules

import (
	"strings"
	"time"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/doctype"
	"dedupledger/ledger"
)

// Flow holds the settings of a tenant:flow that do not depend on the key.
type Flow struct {
	// Extractors are tried in order until one finds a key. Each of Aliases may add a further
	// key. Both are read-only.
	Extractors, Aliases []string
	// Entry is the allowed ingress. Durability selects the store behind API responses.
	Entry, Durability string
	// RecordClock is window_clock: record. PurgeAfter is zero if the flow's rows are never purged.
	RecordClock bool
	PurgeAfter  time.Duration
	// HashIgnore has the paths that the hash leaves out. It is read-only.
	HashIgnore []string
	// PassesUnkeyed sends records without the ID to clean (on_missing_key: pass).
	PassesUnkeyed bool
	// Listed says that an entry of topics.ids has chosen the extractors.
	Listed bool

	set           *Set
	entry         *Rule            // the window and window_clock of that entry; nil if it has neither
	chain         msgkey.Chain     // of Extractors
	aliases       []msgkey.Chain   // of one extractor each
	formats, sbdh msgkey.Chain     // for the preset
	transports    msgkey.Chain     // of the IDs that gateways put into headers
	with          msgkey.Options   // of the chains
	hash          msgkey.Mode      // compares payloads whose bytes differ
	types         *doctype.Catalog // nil without the preset, and before key version 6
	scope         string
	keyed         bitset // rules with key that match the scope
	hashed        bitset // those of them that name hashed keys

	// The deciding rules among those without key, and the resulting ledger scope.
	chosen            chosen
	space             string
	ownKeys           bool     // the preset applies, which aliases: [] prevents
	allFormats        bool     // it does so with formats: all
	documents         string   // the ledger scope of numbered documents under the preset
	observed          string   // of a channel: as in ledger.Document
	peers             string   // likewise
	builtinExtractors bool     // no rule of the user names its extractors
	refusesUnkeyed    bool     // a rule of the user has on_missing_key: invalid
	skippedTypes      []string // in a copy, for lookUpUntypedPackage
	options           options  // the rules that decide with

	trace *keyTrace // in a copy for one record; otherwise nil
}

// chosen holds the index of the deciding rule for each key-dependent setting.
type chosen struct{ window, ttlMax, namespace, withDate, mode, payload, onDrift, classes int }

func noneChosen() chosen { return chosen{unset, unset, unset, unset, unset, unset, unset, unset} }

// take chooses rule i for each setting that it sets and no earlier rule does.
func (c *chosen) take(i int, r *Rule) {
	first(&c.window, i, r.Window.Set)
	first(&c.ttlMax, i, r.TTLMax.Set)
	first(&c.namespace, i, r.Namespace.Set)
	first(&c.withDate, i, r.WithDate.Set)
	first(&c.mode, i, r.Mode.Set)
	first(&c.payload, i, r.Payload.Set)
	first(&c.onDrift, i, r.OnDrift.Set)
	first(&c.classes, i, r.DocumentClasses.Set)
}

// before reports whether every setting is decided by a rule before i.
func (c *chosen) before(i int) bool {
	return max(c.window, c.ttlMax, c.namespace, c.withDate, c.mode, c.payload, c.onDrift, c.classes) < i
}

// Decision holds the settings that depend on the key.
type Decision struct {
	Window    time.Duration // whole seconds, MinWindow to MaxWindow
	TTLMax    time.Duration // the longest window that an API caller may ask for
	Namespace string        // "" where the flow has keys of its own
	WithDate  bool          // the interchange date is part of the key
	Observe   bool          // nothing is dropped: repeats go to clean, marked
	NoPayload bool          // repeats go to duplicates without their value
	OnDrift   ledger.OnDrift
	Classes   []string // document_classes; read-only
	// LedgerScope is the key space: tenant:namespace, or the scope itself.
	LedgerScope string
	// WindowRule is the rule that set the window, for explanations and labels.
	WindowRule *Rule
}

// Observes reports whether records without a key are in observe mode.
func (f *Flow) Observes() bool { return f.set.rules[f.chosen.mode].Mode.Value == ModeObserve }

// Decide finds, for each setting, the first rule that applies to key and sets it. key is
// the full key, before with_date is appended. A caller that has only the stored form of a
// long key gets the same ledger scope, but may get other settings.
func (f *Flow) Decide(key string) Decision {
	s := f.set
	c := f.choose(f.chosen, key, f.keyed)
	if len(key) > msgkey.MaxKey {
		stored := s.version.Shorten(key)
		c = f.choose(c, stored, f.hashed)
		byStored := f.choose(f.chosen, stored, f.keyed)
		c.namespace = byStored.namespace
		if s.seesStoredKey("with_date") {
			c.withDate = byStored.withDate
		}
	}
	return f.decision(c)
}

func (f *Flow) decision(c chosen) Decision {
	s := f.set
	d := Decision{
		Window:      s.rules[c.window].Window.Value,
		TTLMax:      s.rules[c.ttlMax].TTLMax.Value,
		Namespace:   s.rules[c.namespace].Namespace.Value,
		WithDate:    s.rules[c.withDate].WithDate.Value,
		Observe:     s.rules[c.mode].Mode.Value == ModeObserve,
		NoPayload:   s.rules[c.payload].Payload.Value == PayloadNone,
		OnDrift:     onDrift(s.rules[c.onDrift].OnDrift.Value),
		Classes:     s.rules[c.classes].DocumentClasses.Value,
		LedgerScope: f.space,
		WindowRule:  &s.rules[c.window].Rule,
	}
	if f.entry != nil && f.entry.Window.Set && d.WindowRule.yieldsToEntry() {
		d.Window = f.entry.Window.Value
		d.WindowRule = f.entry
	}
	if c.namespace != f.chosen.namespace {
		d.LedgerScope = LedgerScope(f.scope, d.Namespace)
	}
	return d
}

// choose lets those of the rules among that match key take precedence over c.
func (f *Flow) choose(c chosen, key string, among bitset) chosen {
	f.trace.note(key)
	s := f.set
	for at := s.keys.find(key); at >= 0; at = s.keys.entries[at].parent {
		s.keys.each(at, among, func(rule int) bool {
			if c.before(rule) {
				return false
			}
			if r := &s.rules[rule]; r.key.match(key) {
				c.take(rule, &r.Rule)
			}
			return true
		})
	}
	s.grams.each(key, among, func(rule int) {
		if r := &s.rules[rule]; !c.before(rule) && r.key.match(key) {
			c.take(rule, &r.Rule)
		}
	})
	return c
}

// seesStoredKey reports whether globs choose a setting by the stored form of a long key.
// Recovery and the API have no other form to find the namespace by, and the keys of
// versions 1 and 2 must not change.
func (s *Set) seesStoredKey(name string) bool {
	if name == "with_date" {
		return s.version < msgkey.Version3
	}
	return name == "namespace"
}

// namesHashedKeys reports whether the rule's glob is written for the stored form of long keys.
func (r *Rule) namesHashedKeys() bool { return strings.Contains(r.Key.Value, "~") }

func onDrift(value string) ledger.OnDrift {
	switch value {
	case OnDriftDrop:
		return ledger.DriftDrop
	case OnDriftPass:
		return ledger.DriftPass
	default:
		return ledger.DriftReview
	}
}

// LedgerScope is where a key of scope (tenant:flow) is unique: tenant:namespace,
// or without a namespace the scope itself (docs/glossary.md).
func LedgerScope(scope, namespace string) string {
	if namespace == "" {
		return scope
	}
	tenant, _, _ := strings.Cut(scope, ":")
	return tenant + ":" + namespace
}
