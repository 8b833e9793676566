package rules

import (
	"cmp"
	"slices"
	"strings"

	"dedupledger/internal/keys/container"
)

// EveryTenant is for a command that has the whole configuration.
func EveryTenant() Tenants { return Tenants{globs: []glob{{newAlternative("*")}}} }

// ReadersOf returns the different ways in which some tenants' flows read a file whose scope is unknown.
// There is at least one, and the first finds the most documents. s may be nil.
func (s *Set) ReadersOf(value []byte, tenants Tenants) []container.Reader {
	common := s.Reader(AllScopes)
	scopes := s.typedScopes(tenants)
	if len(scopes) == 0 {
		return []container.Reader{common}
	}

	items := common.Inspect(value, nil).Items
	readers := []container.Reader{common}
	readings := [][]string{typedKeys(common, items)}
	for _, scope := range scopes {
		reader := s.Reader(scope)
		keys := typedKeys(reader, items)
		if slices.ContainsFunc(readings, func(known []string) bool { return slices.Equal(known, keys) }) {
			continue
		}

		at := len(readers)
		if len(keys) >= len(readings[0]) {
			at = 0
		}
		readers = slices.Insert(readers, at, reader)
		readings = slices.Insert(readings, at, keys)
	}
	return readers
}

// typedKeys describes what a reader's types make of some files.
func typedKeys(reader container.Reader, items []container.Item) (keys []string) {
	for i := range items {
		if d := reader.ReadType(items[i].Content); d != nil {
			keys = append(keys, d.Type.Name+" "+d.Key())
		}
	}
	return keys
}

// typedScopes returns a scope of the tenants for each match of a type. It may keep a wildcard, which as
// a name matches only wildcards: so "acme:*" has the types that all of acme's flows have.
func (s *Set) typedScopes(tenants Tenants) (scopes []string) {
	if s == nil {
		return nil
	}

	for _, t := range s.inUse().types {
		for _, pattern := range t.patterns {
			tenant, flow, _ := strings.Cut(pattern, ":")
			if tenant = tenants.narrow(tenant); tenant != "" && pattern != AllScopes {
				scopes = append(scopes, tenant+":"+cmp.Or(flow, "*"))
			}
		}
	}
	slices.Sort(scopes)
	return slices.Compact(scopes)
}

// IsUnnumberedType reports whether some of the tenants have a declared type of this name that has no number.
// s may be nil.
func (s *Set) IsUnnumberedType(name string, tenants Tenants) bool {
	if s == nil {
		return false
	}

	for _, t := range s.inUse().types {
		if t.Numbered() || !strings.EqualFold(t.Name, name) {
			continue
		}
		for _, pattern := range t.patterns {
			if tenant, _, _ := strings.Cut(pattern, ":"); tenants.narrow(tenant) != "" {
				return true
			}
		}
	}
	return false
}

// narrow returns the pattern if it lies within the tenants, or one of theirs that lies within it, or "".
func (t Tenants) narrow(pattern string) string {
	if t.Has(pattern) {
		return pattern
	}
	for _, a := range slices.Concat(t.globs...) {
		if own := a.prefix + a.rest; wildcard(pattern, own) {
			return own
		}
	}
	return ""
}
