package rules

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/doctype"
)

// scopedType is a declared type with the scopes that it applies to.
type scopedType struct {
	*doctype.Type
	patterns []string
}

func compileTypes(declared []doctype.Declaration) (all []*scopedType, problems setting.Problems) {
	types, problems := doctype.Compile(declared)
	for _, t := range types {
		globs := t.Settings["match"]
		if globs == nil {
			globs = []string{AllScopes}
		}

		scoped := &scopedType{Type: t}
		for _, match := range globs {
			c := checker{rule: &Rule{Match: builtin(match)}}
			c.compile()
			for _, p := range c.problems {
				problems = append(problems, t.Problem("match", match, p.Why))
			}

			patterns, _ := expand(match) // the checker has reported any error
			scoped.patterns = append(scoped.patterns, patterns...)
		}
		all = append(all, scoped)
	}
	return all, problems
}

// checkTypes reports types that cannot apply, and moves of types that do not exist.
func (p Preset) checkTypes(own []Rule) (problems setting.Problems) {
	if !p.Hub && len(p.Types) > 0 {
		why := "types apply only under the preset; add the line preset: hub"
		return setting.Problems{{At: p.Types[0].At, Path: doctype.Section, Why: why}}
	}

	types, _ := doctype.Compile(p.Types) // New has checked them
	catalog := doctype.NewCatalog(types)
	for i := range own {
		moves := own[i].DocumentClasses
		for _, move := range moves.Value {
			name, class, _ := strings.Cut(move, "=")
			why := "no type has this name; declare it in document_types, or write an EDIFACT message such as DELFOR"
			if t := catalog.Named(name); t != nil {
				why = t.CheckClass(class)
			}

			if doctype.IsName(name) && why != "" {
				path := own[i].Path + ".document_classes"
				problems = append(problems, setting.Problem{At: moves.At, Path: path, Value: strconv.Quote(move), Why: why})
			}
		}
	}
	return problems
}

// catalogOf returns the types of a flow, or nil if none apply. Most flows share one catalog.
func (s *Set) catalogOf(f *Flow) *doctype.Catalog {
	if !f.ownKeys || s.version < msgkey.Version6 {
		return nil
	}

	var types []*doctype.Type
	id := fmt.Append(nil, s.version)
	for _, t := range s.types {
		if slices.ContainsFunc(t.patterns, func(p string) bool { return wildcard(p, f.scope) }) {
			types = append(types, t.Type)
			id = fmt.Appendf(id, " %p", t.Type) // an edited type keeps its name
		}
	}
	return s.readers.catalogs.get(id, func(string) *doctype.Catalog { return doctype.NewCatalogAt(s.version, types) })
}

// Types returns the types of a tenant:flow. It returns nil if none apply, or if s is nil.
func (s *Set) Types(scope string) *doctype.Catalog {
	if s == nil {
		return nil
	}
	if f, known := s.Flow(scope); known {
		return f.types
	}
	return nil
}

// Types returns those of the flow, or nil.
func (f *Flow) Types() *doctype.Catalog { return f.types }

// DeclaredTypes returns document_types.
func (k Keyer) DeclaredTypes() []doctype.Declaration { return k.set.Preset().Types }

// Recognize returns the one file inside a value's wrappers, and what a type reads in it. Either may be nil.
func (f *Flow) Recognize(value []byte) (d *doctype.Document, content []byte) {
	opened := f.Reader().Inspect(value, nil)
	switch {
	case f.types == nil:
		return nil, nil
	case opened.Document != nil:
		content = opened.Document.Value
	case len(opened.Files) == 1:
		content = opened.Files[0]
	}
	return f.readType(content, ""), content
}
