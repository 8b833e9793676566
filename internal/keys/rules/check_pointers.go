package rules

import (
	"fmt"
	"slices"
	"strings"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/core/msgkey"
)

// emptied rejects json_pointers: [] if it overrides the pointers of a later rule's json
// extractor. An empty list is valid and stops auto from reading JSON, but json cannot work
// without pointers:
//
//	flows:
//	  - {match: "acme:*", json_pointers: []}
//	  - {match: "*:*", extractors: [json], json_pointers: [/order/id]}
//
// The check is conservative: it may reject a list that a rule in between makes harmless.
// The same holds for xml_paths and xml, and for key_headers and headers.
func emptied(rules []compiled) setting.Problems {
	return slices.Concat(
		requiredList{"json_pointers", "pointers", "/order/id", msgkey.JSON, pointersOf}.emptied(rules),
		requiredList{"xml_paths", "paths", "/Order/Number", msgkey.XML, pathsOf}.emptied(rules),
		requiredList{"key_headers", "header names", "event-id", msgkey.Headers, headersOf}.emptied(rules))
}

// requiredList is a list setting that an extractor cannot work without.
type requiredList struct {
	name, items, example, extractor string
	of                              func(*Rule) Setting[[]string]
}

func (l requiredList) emptied(rules []compiled) (problems setting.Problems) {
	for i := range rules {
		r := &rules[i]
		if p := l.of(&r.Rule); !p.Set || len(p.Value) > 0 || r.keyed || r.decided(rules[:i], l.of) {
			continue
		}
		for _, list := range []struct {
			name string
			of   func(*Rule) Setting[[]string]
		}{{"extractors", extractorsOf}, {"aliases", aliasesOf}} {
			later := r.takesFrom(rules, i, l.extractor, list.of)
			if later == nil {
				continue
			}
			problems = append(problems, setting.Problem{
				At: l.of(&r.Rule).At, Path: r.Path + "." + l.name, Value: "[]",
				Why: fmt.Sprintf("leaves %s in %s of %s (%s) without %s; write at least one, as [%s], or give this rule %s without %s",
					l.extractor, list.name, later.Path, list.of(later).At, l.items, l.example, list.name, l.extractor),
			})
			break
		}
	}
	return problems
}

func pointersOf(r *Rule) Setting[[]string]   { return r.JSONPointers }
func pathsOf(r *Rule) Setting[[]string]      { return r.XMLPaths }
func headersOf(r *Rule) Setting[[]string]    { return r.KeyHeaders }
func extractorsOf(r *Rule) Setting[[]string] { return r.Extractors }
func aliasesOf(r *Rule) Setting[[]string]    { return r.Aliases }

// takesFrom returns the first rule after r (index i) that overlaps r and names extractor in
// list, or nil.
func (r *compiled) takesFrom(rules []compiled, i int, extractor string, list func(*Rule) Setting[[]string]) *Rule {
	if r.decided(rules[:i+1], list) {
		return nil
	}
	for j := i + 1; j < len(rules); j++ {
		later := &rules[j]
		if slices.Contains(list(&later.Rule).Value, extractor) && !later.keyed && r.match.overlaps(later.match) {
			return &later.Rule
		}
		if r.decided(rules[j:j+1], list) {
			return nil
		}
	}
	return nil
}

// decided reports that one of these rules sets a list for every scope of r.
func (r *compiled) decided(rules []compiled, list func(*Rule) Setting[[]string]) bool {
	return slices.ContainsFunc(rules, func(o compiled) bool {
		coversScopes := o.Match.Value == r.Match.Value || o.Match.Value == "*:*"
		return list(&o.Rule).Set && !o.keyed && coversScopes
	})
}

// overlaps reports whether a scope matches both globs. Each alternative has one colon.
func (g glob) overlaps(o glob) bool {
	for _, a := range g {
		tenant, flow, _ := strings.Cut(a.prefix+a.rest, ":")
		for _, b := range o {
			t, f, _ := strings.Cut(b.prefix+b.rest, ":")
			if patternsOverlap(tenant, t) && patternsOverlap(flow, f) {
				return true
			}
		}
	}
	return false
}

// patternsOverlap reports whether some string matches both patterns. now[j] holds the result for
// p[i:] and q[j:], and behind[j] for p[i+1:] and q[j:].
func patternsOverlap(p, q string) bool {
	behind, now := make([]bool, len(q)+1), make([]bool, len(q)+1)
	for i := len(p); i >= 0; i-- {
		behind, now = now, behind
		for j := len(q); j >= 0; j-- {
			left, right := i < len(p), j < len(q)
			switch {
			case left && p[i] == '*':
				starGoesOn := right && now[j+1]
				now[j] = behind[j] || starGoesOn
			case right && q[j] == '*':
				starGoesOn := left && behind[j]
				now[j] = now[j+1] || starGoesOn
			case left && right:
				bytesMatch := p[i] == '?' || q[j] == '?' || p[i] == q[j]
				now[j] = bytesMatch && behind[j+1]
			default:
				now[j] = left == right
			}
		}
	}
	return now[0]
}
