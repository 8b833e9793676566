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

// Unreachable returns a warning for each configured rule, glob or extractor that can never
// apply.
func (s *Set) Unreachable() (warnings setting.Problems) {
	shapes := newKeyShapes()
	for i := range s.rules {
		r := &s.rules[i]
		if r.At == builtinPlace() {
			break
		}
		warn := func(name string, pattern Setting[string], why string) {
			if why != "" {
				warnings = append(warnings, setting.Problem{At: pattern.At, Path: r.Path + "." + name, Value: strconv.Quote(pattern.Value), Why: why})
			}
		}
		for _, a := range r.match {
			warn("match", r.Match, impossibleScope(a.prefix+a.rest))
		}
		for _, a := range r.key {
			warn("key", r.Key, shapes.impossible(a.prefix+a.rest))
			if scheme, _, literal := strings.Cut(a.prefix, ":"); literal {
				warn("key", r.Key, s.wrongScheme(&r.Rule, scheme))
			}
			if r.Namespace.Value != "" && r.WithDate.Value && !strings.HasSuffix(a.rest, "*") {
				warn("key", r.Key, "does not match the key with its date, by which recovery and the API choose the namespace; end it with *")
			}
		}
		warnings = append(warnings, r.deadExtractors()...)
		warnings = append(warnings, r.deadIgnores()...)
		warnings = append(warnings, s.deadSettings(r)...)
		if j := slices.IndexFunc(s.rules[:i], r.shadowedBy); j >= 0 {
			warn("match", r.Match, fmt.Sprintf("has no effect: %s comes first and sets the same settings; put this rule before it", s.rules[j].Path))
		}
	}
	return warnings
}

// wrongScheme says why a rule cannot apply in full to the keys of a scheme, or returns "".
func (s *Set) wrongScheme(r *Rule, scheme string) string {
	if !s.preset.Hub || scheme != msgkey.Document {
		return unless(!s.onlyAlias(scheme), "matches only primary keys, and "+scheme+" is only in aliases; an alias has the settings of its primary key")
	}

	// The preset makes that key the primary one, but only after the class is chosen.
	movesMessage := slices.ContainsFunc(r.DocumentClasses.Value, func(move string) bool { return !doctype.IsName(move) })
	return unless(!movesMessage, "selects no class for an EDIFACT, X12, UBL or cXML message; name the envelope's sender, as in edifact:ACME:14/* or x12:ZZ:ACME/*")
}

// onlyAlias reports that some rule makes aliases of a scheme, and none primary keys.
func (s *Set) onlyAlias(scheme string) (alias bool) {
	for i := range s.rules {
		if position(s.rules[i].Extractors.Value, scheme) >= 0 {
			return false
		}
		alias = alias || position(s.rules[i].Aliases.Value, scheme) >= 0
	}
	return alias
}

func impossibleScope(pattern string) string {
	for part := range strings.SplitSeq(pattern, ":") {
		if part == "" || len(strings.ReplaceAll(part, "*", "")) > maxTenant || strings.Contains(part, ",") {
			return "can never match: tenant and flow each have 1 to 40 of letters, digits, . _ -; write * for any and {a,b} for a choice"
		}
	}
	return ""
}

// deadExtractors warns of the extractors of a rule that can never give a key.
func (r *Rule) deadExtractors() (warnings setting.Problems) {
	warn := func(list string, of Setting[[]string], i int, why string) {
		warnings = append(warnings, setting.Problem{At: of.At, Path: fmt.Sprintf("%s.%s[%d]", r.Path, list, i), Value: strconv.Quote(of.Value[i]), Why: why})
	}
	chain := r.Extractors.Value
	for i, name := range chain {
		switch {
		case slices.Contains(chain[:i], msgkey.Content):
			warn("extractors", r.Extractors, i, "is never reached: content gives every payload a key; put content last")
		case slices.Contains(chain[:i], msgkey.Auto) && slices.Contains(msgkey.Sniffed(), name):
			warn("extractors", r.Extractors, i, "has no effect: auto has tried it already; put it before auto, or remove it")
		}
	}
	if i := slices.IndexFunc(r.Aliases.Value, func(name string) bool { return len(chain) > 0 && name == chain[0] }); i >= 0 {
		warn("aliases", r.Aliases, i, "has no effect: it is the first extractor, so its key is the primary key")
	}
	return warnings
}

// shadowedBy reports whether an earlier rule decides everything that r sets.
func (r *compiled) shadowedBy(earlier compiled) bool {
	coversKeys := !earlier.keyed
	if earlier.keyed && r.keyed {
		coversKeys = earlier.key.covers(r.key)
	}
	if !coversKeys || !earlier.match.covers(r.match) {
		return false
	}
	theirs := earlier.all()
	for i, t := range r.all() {
		if t.set && !theirs[i].set && t.Name != "key" {
			return false
		}
	}
	return true
}

// covers reports whether g certainly matches everything that o does.
func (g glob) covers(o glob) bool {
	for _, b := range o {
		text := b.prefix + b.rest
		if !slices.ContainsFunc(g, func(a alternative) bool {
			if a == b {
				return true
			}
			mayTakeStarAsByte := b.rest != "" && strings.Contains(a.rest, "?")
			return !mayTakeStarAsByte && glob{a}.match(text)
		}) {
			return false
		}
	}
	return true
}
