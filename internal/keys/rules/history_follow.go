package rules

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/decode"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// followed is what a Set takes from the rules stored in a ledger.
type followed struct {
	set      *Set          // at the ledger's key version
	source   source        // of set
	replaced []replacedSet // newest first
	earlier  []earlierSet  // those of them that need a look-up
	byTopic  cache[*topicHistory]

	hasVersion3 bool // among the replaced sets
}

type replacedSet struct {
	set    *Set
	at     time.Time
	covers func(scope string) bool
	topic  string // as in Replaced
}

// Follow switches the set to the key version and formats of a ledger's active rules, and to the
// replaced rules whose keys may be live at now.
func (s *Set) Follow(active KeyRules, now time.Time) error {
	preset := s.preset
	if s.FollowsFormats() && !active.Preset().AllFormats() {
		preset.Formats = FormatsKnown
	}
	return s.follow(source{s.own, s.builtinRules, preset}, active, now)
}

func (s *Set) follow(today source, active KeyRules, now time.Time) error {
	version, err := active.Version()
	if err != nil {
		return err
	}
	today.preset.Separate = s.preset.Separate // the ledger does not store it
	inUse, err := compileSet(today.own, today.builtinRules, version, today.preset)
	if err != nil {
		return err
	}
	inUse.setEntries(active.idTexts(), setting.Place{Name: "the active rules"})
	if err := inUse.ids.check(); err != nil {
		return err
	}
	inUse.ignoresInvalid = !active.ObeysInvalid()
	inUse.recentTypes.Store(new(active.RecentTypes(now)))

	f := &followed{set: inUse, source: today}
	compiler, distinct := newHistoryCompiler(today, inUse), newDistinctSets(active)
	for _, r := range active.History(now) {
		if err := f.add(&r, compiler, distinct.add(&r)); err != nil {
			return fmt.Errorf("compiling the key rules that were replaced at %s: %w", r.At.Format(time.RFC3339), err)
		}
	}
	f.traceChangedKeys()

	s.followed.Store(f)
	return nil
}

// add appends the next older set. lookUp says whether records are looked up under it.
func (f *followed) add(r *Replaced, compiler *historyCompiler, lookUp bool) error {
	reached := f.set.preset.withChannels(r.Scopes)
	set, input, err := compiler.compile(r.entries, reached)
	if err != nil {
		return err
	}
	set.ids = r.ids
	set.ignoresInvalid = true // only its keys are of interest

	wrong, err := MatchScopes(r.Wrong...)
	if err != nil {
		return err
	}

	newer := f.set
	if len(f.replaced) > 0 {
		newer = f.replaced[len(f.replaced)-1].set
	}
	if set.preset.Hub || newer.preset.Hub {
		set.active = f.set
		set.observedShared = r.ObservedShared
	}
	if set.version == msgkey.Version3 {
		f.hasVersion3 = true
		for _, later := range f.replaced {
			later.set.afterVersion3 = later.set.active != nil
		}
	}

	f.replaced = append(f.replaced, replacedSet{set, r.At, globOf(r.Scopes).match, r.Topic})
	if len(set.types) > 0 && r.Keys == nil && r.Topic == "" {
		f.set.formerTypes = append(f.set.formerTypes, replacedSet{set, r.At, globOf(reached).match, ""})
	}
	if lookUp {
		rules := decode.EarlierRules{
			Input: input, Avro: r.entries.outside().Outside(Avro) != nil,
			Differ: globOf(reached).match, KeyGlobs: r.Keys, Wrong: wrong,
		}
		wrongTopics := slices.DeleteFunc(slices.Clone(r.Wrong), func(glob string) bool { return !NamesTopic(glob) })
		f.earlier = append(f.earlier, earlierSet{rules, set, r.Topic, wrongTopics})
	}
	return nil
}

// withChannels adds all of a tenant's channels to the patterns that match one, because its documents may return on any.
func (p Preset) withChannels(patterns []string) []string {
	all := slices.Clone(patterns)
	for _, pattern := range patterns {
		tenant, flows, _ := strings.Cut(pattern, ":")
		others := slices.DeleteFunc(slices.Clone(p.Channels), func(name string) bool { return wildcard(flows, name) })
		for _, name := range others {
			if len(others) < len(p.Channels) {
				all = append(all, tenant+":"+name)
			}
		}
	}
	return all
}

// Names of the settings outside flows that belong to the key rules.
const (
	ScopeFrom       = "scope_from"
	HeaderNames     = "header_names"      // each item is ours=theirs
	Scopes          = "scopes"            // each item is topic=tenant:flow
	TenantFromTopic = "tenant_from_topic" // only if the scope comes from the topic
	Avro            = "avro"
)

// Outside returns the value of a setting outside flows.
func (m KeyRules) Outside(name string) []string {
	for _, r := range m {
		if items, ok := r.Set[name]; ok && r.Match == "" {
			return items
		}
	}
	return nil
}

func (m KeyRules) input() (topics.Input, error) {
	names := map[string]string{}
	for _, item := range m.Outside(HeaderNames) {
		ours, theirs, _ := strings.Cut(item, "=")
		names[ours] = theirs
	}
	return decode.NewInput(m.Outside(ScopeFrom), names)
}

func globOf(patterns []string) (g glob) {
	for _, p := range patterns {
		g = append(g, newAlternative(p))
	}
	return g
}

// LedgerScopeAt guesses the ledger scope of an output that does not name it, from the rules that
// were active when its key was first seen. A zero time means now.
func (k Keyer) LedgerScopeAt(s topics.Scope, key string, firstSeen time.Time) string {
	scope := NewKeyer(k.setAt(s, firstSeen)).OnTopic(k.topic).LedgerScope(s, key)
	if scope == ledger.ObservedScope(scope) { // whose outputs all name it
		return s.String()
	}
	return scope
}

// setAt returns the rules that a scope had on the Keyer's topic at a time. A zero time means now.
func (k Keyer) setAt(s topics.Scope, firstSeen time.Time) *Set {
	if f := k.set.followed.Load(); f != nil && !firstSeen.IsZero() {
		for _, r := range slices.Backward(f.replaced) {
			if firstSeen.Before(r.at) && coversTopic(r.topic, k.topic) && r.covers(s.String()) {
				return r.set
			}
		}
	}
	return k.set.inUse()
}

// formerFlows returns the flow under each replaced set of rules that declares types.
func (f *Flow) formerFlows() (all []*Flow) {
	for _, former := range f.set.formerTypes {
		if !former.covers(f.scope) {
			continue
		}
		if then, existed := former.set.flowOf([]byte(f.scope)); existed {
			all = append(all, then)
		}
	}
	return all
}
