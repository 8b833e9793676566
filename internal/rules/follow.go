package rules

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"dedupledger/topics"
)

// followed is what a Set takes from the rules stored in a ledger.
type followed struct {
	set      *Set          // at the ledger's key version
	replaced []replacedSet // newest first
	earlier  []topics.EarlierRules
}

type replacedSet struct {
	set *Set
	at  time.Time
}

// Follow switches the set to the key version of a ledger's active rules, and to the
// replaced rules whose keys may be live at now.
func (s *Set) Follow(active KeyRules, now time.Time) error {
	inUse, err := s.withAddedScopes(active)
	if err != nil {
		return err
	}
	f := &followed{set: inUse}
	distinct := []string{active.Fingerprint()}
	for _, r := range active.History(now) {
		fingerprint := r.Rules.Fingerprint()
		set, input, err := s.withKeyRules(r.Rules)
		if err != nil {
			return fmt.Errorf("compiling the replaced key rules %s: %w", fingerprint, err)
		}
		wrong, err := MatchScopes(r.Wrong...)
		if err != nil {
			return fmt.Errorf("reading the wrong keys of the replaced rules %s: %w", fingerprint, err)
		}
		f.replaced = append(f.replaced, replacedSet{set, r.At})
		if !slices.Contains(distinct, fingerprint) {
			distinct = append(distinct, fingerprint)
			f.earlier = append(f.earlier, topics.EarlierRules{
				Input: input, Keyer: NewKeyer(set), Avro: r.Rules.Outside(Avro) != nil, Differ: differ(r.Rules, active), Wrong: wrong,
			})
		}
	}
	s.followed.Store(f)
	return nil
}

// withKeyRules compiles a set that makes the keys of m, and takes windows and all other
// settings from s.
func (s *Set) withKeyRules(m KeyRules) (*Set, topics.Input, error) {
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
		all = append(all, r.withoutKeySettings())
	}
	set, err := compileSet(all, false, version)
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

// differ returns a test of whether two sets of key rules treat a scope differently. Most
// changes concern few flows, and the others need no second extraction.
func differ(a, b KeyRules) func(scope string) bool {
	var known cache[bool]
	ofA, ofB := a.byScope(), b.byScope()
	compare := func(scope string) bool { return !reflect.DeepEqual(ofA(scope), ofB(scope)) }
	return func(scope string) bool {
		var text [longestScope]byte
		return known.get(append(text[:0], scope...), compare)
	}
}

// byScope returns a function that selects what applies to a scope, without its source.
func (m KeyRules) byScope() func(scope string) KeyRules {
	globs := make([]glob, len(m))
	for i := range m {
		globs[i], _ = compileGlob(m[i].Match, scopeOctets) // nil for a setting outside flows
	}
	return func(scope string) (applying KeyRules) {
		for i, r := range m {
			if r.Set[Scopes] != nil {
				continue // it chooses scopes, but no key within one
			}
			if globs[i] == nil || globs[i].match(scope) {
				applying = append(applying, KeyRule{Key: r.Key, Set: r.Set})
			}
		}
		return applying
	}
}

// EarlierRules returns the replaced key rules whose keys may be live, newest first.
func (k Keyer) EarlierRules() []topics.EarlierRules {
	if f := k.set.followed.Load(); f != nil {
		return f.earlier
	}
	return nil
}

// LedgerScopeAt is LedgerScope under the rules that were active when a key was first seen.
// A zero time means now.
func (k Keyer) LedgerScopeAt(s topics.Scope, key string, firstSeen time.Time) string {
	if f := k.set.followed.Load(); f != nil && !firstSeen.IsZero() {
		for _, r := range slices.Backward(f.replaced) {
			if firstSeen.Before(r.at) {
				return NewKeyer(r.set).LedgerScope(s, key)
			}
		}
	}
	return k.LedgerScope(s, key)
}
