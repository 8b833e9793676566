package rules

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"dedupledger/internal/doctype"
	"dedupledger/ledger"
	"dedupledger/topics"
	"dedupledger/topics/msgkey"
)

// followed is what a Set takes from the rules stored in a ledger.
type followed struct {
	set      *Set          // at the ledger's key version
	replaced []replacedSet // newest first
	earlier  []topics.EarlierRules
}

type replacedSet struct {
	set    *Set
	at     time.Time
	covers func(scope string) bool
}

// Follow switches the set to the key version of a ledger's active rules, and to the
// replaced rules whose keys may be live at now.
func (s *Set) Follow(active KeyRules, now time.Time) error {
	inUse, err := s.withAddedScopes(active)
	if err != nil {
		return err
	}
	f, newer := &followed{set: inUse}, inUse
	var distinct []string
	var withTypes []*Set
	for _, r := range active.History(now) {
		reached := inUse.preset.withChannels(r.Scopes)
		was := r.Rules.For(reached...)
		fingerprint := was.Fingerprint()
		set, input, err := s.withKeyRules(was, reached...)
		if err != nil {
			return fmt.Errorf("compiling the replaced key rules %s: %w", fingerprint, err)
		}
		wrong, err := MatchScopes(r.Wrong...)
		if err != nil {
			return fmt.Errorf("reading the wrong keys of the replaced rules %s: %w", fingerprint, err)
		}
		if set.preset.Hub || newer.preset.Hub {
			set.active, set.observedShared = inUse, r.ObservedShared
		}
		for _, later := range f.replaced {
			later.set.afterVersion3 = later.set.afterVersion3 || later.set.active != nil && set.version == msgkey.Version3
		}
		if len(set.preset.Types) > 0 {
			withTypes = append(withTypes, set)
		}
		newer = set
		covers, changed := globOf(reached).match, globOf(inUse.preset.withChannels(r.Rules.For(r.Scopes...).Outdated(active.For(r.Scopes...))))
		f.replaced = append(f.replaced, replacedSet{set, r.At, globOf(r.Scopes).match})
		if id := fmt.Sprint(fingerprint, r.Scopes); len(changed) > 0 && !slices.Contains(distinct, id) {
			distinct = append(distinct, id)
			f.earlier = append(f.earlier, topics.EarlierRules{
				Input: input, Keyer: NewKeyer(set), Avro: r.Rules.Outside(Avro) != nil, Wrong: wrong,
				Differ: func(scope string) bool { return covers(scope) && changed.match(scope) },
			})
		}
	}
	inUse.recentTypes.Store(new(active.RecentTypes(now)))
	inUse.formerTypes.Store(&withTypes)
	s.followed.Store(f)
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

// withKeyRules compiles a set that makes the keys of m, and takes windows and all other
// settings from s. It serves only the scopes that match the patterns.
func (s *Set) withKeyRules(m KeyRules, patterns ...string) (*Set, topics.Input, error) {
	version, err := m.Version()
	if err != nil {
		return nil, topics.Input{}, err
	}
	input, err := m.input()
	if err != nil {
		return nil, topics.Input{}, err
	}
	all, err := m.read()
	if err != nil {
		return nil, topics.Input{}, err
	}
	for _, r := range s.At(version).Rules() {
		if reaches(r.Match.Value, patterns) {
			all = append(all, r.withoutKeySettings())
		}
	}

	preset := m.Preset()
	for i, stored := range preset.Types {
		same := func(d doctype.Declaration) bool { return KeyRules{typeRule(d)}.equal(KeyRules{typeRule(stored)}) }
		if at := slices.IndexFunc(s.preset.Types, same); at >= 0 {
			preset.Types[i] = s.preset.Types[at] // with its accounts
		}
	}
	set, err := compileSet(all, false, version, preset)
	return set, input, err
}

func (r *Rule) withoutKeySettings() Rule {
	texts := slices.DeleteFunc(r.Texts(), func(t Text) bool { return slices.Contains(keySettings(), t.Name) })
	rest, _ := Read(r.Path, r.At, entriesOf(texts)) // Read takes what Texts writes
	return rest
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
	return topics.NewInput(m.Outside(ScopeFrom), names)
}

func globOf(patterns []string) (g glob) {
	for _, p := range patterns {
		g = append(g, newAlternative(p))
	}
	return g
}

// EarlierRules returns the replaced key rules whose keys may be live, newest first.
func (k Keyer) EarlierRules() []topics.EarlierRules {
	if f := k.set.followed.Load(); f != nil {
		return f.earlier
	}
	return nil
}

// LedgerScopeAt guesses the ledger scope of an output that does not name it, from the rules that
// were active when its key was first seen. A zero time means now.
func (k Keyer) LedgerScopeAt(s topics.Scope, key string, firstSeen time.Time) string {
	scope := NewKeyer(k.setAt(s, firstSeen)).LedgerScope(s, key)
	if scope == ledger.ObservedScope(scope) { // whose outputs all name it
		return s.String()
	}
	return scope
}

func (k Keyer) setAt(s topics.Scope, firstSeen time.Time) *Set {
	if f := k.set.followed.Load(); f != nil && !firstSeen.IsZero() {
		for _, r := range slices.Backward(f.replaced) {
			if firstSeen.Before(r.at) && r.covers(s.String()) {
				return r.set
			}
		}
	}
	return k.set.inUse()
}

// formerFlows returns the flow under each replaced set of rules that declares types.
func (f *Flow) formerFlows() (all []*Flow) {
	former := f.set.formerTypes.Load()
	if former == nil {
		return nil
	}
	for _, s := range *former {
		if then, existed := s.flowOf([]byte(f.scope)); existed {
			all = append(all, then)
		}
	}
	return all
}
