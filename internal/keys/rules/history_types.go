package rules

import (
	"maps"
	"slices"
	"strings"
	"time"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/keys/doctype"
)

// typePrefix keeps the settings of a type apart from those of rules, which also have a namespace.
const typePrefix = "type."

// makesNoKey reports whether a stored setting of a type only informs a review.
func makesNoKey(name string) bool {
	return name == typePrefix+"accounts" || name == typePrefix+"payments"
}

// typeRule is a declaration's entry in the key rules.
func typeRule(d doctype.Declaration) KeyRule {
	r := wholeType(d)
	maps.DeleteFunc(r.Set, func(name string, _ []string) bool { return makesNoKey(name) })
	return r
}

func wholeType(d doctype.Declaration) KeyRule {
	r := KeyRule{Path: doctype.Section + "." + d.Value("name"), At: d.At.String(), Set: map[string][]string{}}
	for name, values := range d.Settings {
		r.Set[typePrefix+name] = values
	}
	return r
}

func isType(r KeyRule) bool { return r.Set[typePrefix+"name"] != nil }

// types returns the declarations that typeRule has stored.
func (m KeyRules) types() (all []doctype.Declaration) {
	for _, r := range m {
		if !isType(r) {
			continue
		}

		d := doctype.Declaration{Path: r.Path, At: setting.Place{Name: r.At}, Settings: map[string][]string{}}
		for name, values := range r.Set {
			d.Settings[strings.TrimPrefix(name, typePrefix)] = values
		}
		all = append(all, d)
	}
	return all
}

func (m KeyRules) withoutTypes() KeyRules { return slices.DeleteFunc(slices.Clone(m), isType) }

// typesOf returns the entries of a tenant's types, which name no other tenant.
func (m KeyRules) typesOf(tenant string) (own KeyRules) {
	const match = typePrefix + "match"
	for _, r := range m {
		if globs := r.Set[match]; globs != nil {
			r.Set = maps.Clone(r.Set)
			r.Set[match] = patternsOf(tenant, globs...)
			if r.Set[match] == nil {
				continue
			}
		}
		if isType(r) {
			own = append(own, r)
		}
	}
	return own
}

// outdated returns the patterns of the scopes that must still be looked up under m once next is
// active. It is Changed without the types that next only adds: their files look for the keys that
// they had without a type.
func (m KeyRules) outdated(next KeyRules) []string {
	all := union(m.withoutTypes().Changed(next.withoutTypes()), m.changedTypes(next))
	if slices.Contains(all, AllScopes) {
		return []string{AllScopes}
	}
	return all
}

// changedTypes returns the patterns of the scopes in which a file that has a type under m can get
// another, or none, under next.
func (m KeyRules) changedTypes(next KeyRules) (patterns []string) {
	was, is := m.typeUses(), next.typeUses()
	for id, old := range was {
		if _, kept := is[id]; !kept {
			patterns = append(patterns, old.pattern)
		}
	}

	for id, use := range is {
		before, existed := was[id]
		for otherID, other := range was {
			now, kept := is[otherID]
			first := use.rank < now.rank
			wasFirst := before.rank < other.rank
			sameOrder := existed && first == wasFirst
			if !kept || now.Type == use.Type || sameOrder {
				continue
			}
			if use.TakesFrom(other.Type, first) && overlap(use.pattern, other.pattern) {
				patterns = append(patterns, use.pattern)
			}
		}
	}
	return union(patterns, nil)
}

// typeUse is a type in the scopes of one pattern. So a further tenant in its match is only an addition.
type typeUse struct {
	*doctype.Type
	pattern string
	rank    int
}

// typeUses returns the declared and built-in types, by a fingerprint of their settings and pattern.
func (m KeyRules) typeUses() map[string]typeUse {
	types, _ := compileTypes(m.types()) // checked when the rules were compiled
	for _, t := range doctype.Builtin() {
		types = append(types, &scopedType{t, []string{AllScopes}})
	}

	uses := map[string]typeUse{}
	for rank, t := range types {
		settings := maps.Clone(t.Settings)
		delete(settings, "match")
		for _, pattern := range t.patterns {
			uses[KeyRules{{Match: pattern, Set: settings}}.Fingerprint()] = typeUse{t.Type, pattern, rank}
		}
	}
	return uses
}

// TypesBeyond names the declared types that only m has.
func (m KeyRules) TypesBeyond(o KeyRules) (names []string) {
	for _, d := range m.types() {
		if !slices.ContainsFunc(o, func(r KeyRule) bool { return r.Path == d.Path }) {
			names = append(names, d.Value("name"))
		}
	}
	return names
}

// Renumbered returns the types that take their number, series or issuer from other fields than in was.
func (m KeyRules) Renumbered(was KeyRules) (names []string) {
	for _, r := range m {
		at := slices.IndexFunc(was, func(o KeyRule) bool { return o.Path == r.Path })
		if !isType(r) || at < 0 {
			continue
		}

		differs := func(name string) bool { return !slices.Equal(r.Set[typePrefix+name], was[at].Set[typePrefix+name]) }
		if differs("number") || differs("series") || differs("issuer") {
			names = append(names, r.Set[typePrefix+"name"]...)
		}
	}
	return names
}

// WithUntypedUntil returns a copy in which the types that was lacks have that time, and the others keep theirs.
func (m KeyRules) WithUntypedUntil(was KeyRules, until time.Time) KeyRules {
	m = slices.Clone(m)
	for i := range m {
		if !isType(m[i]) {
			continue
		}

		m[i].UntypedUntil = until
		if at := slices.IndexFunc(was, func(r KeyRule) bool { return r.same(&m[i]) }); at >= 0 {
			m[i].UntypedUntil = was[at].UntypedUntil
		}
	}
	return m
}

// RecentTypes returns the types whose files may have live rows from before them, and until when.
func (m KeyRules) RecentTypes(now time.Time) map[string]time.Time {
	recent := map[string]time.Time{}
	for _, r := range m {
		if isType(r) && now.Before(r.UntypedUntil) {
			recent[strings.Join(r.Set[typePrefix+"name"], "")] = r.UntypedUntil
		}
	}
	return recent
}

// isRecentType reports whether a type's files must look for those rows, which costs a second hash.
func (f *Flow) isRecentType(name string) bool {
	recent := f.set.recentTypes.Load()
	return recent != nil && !(*recent)[name].IsZero()
}
