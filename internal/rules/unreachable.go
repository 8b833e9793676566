package rules

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"dedupledger/internal/setting"
	"dedupledger/topics/msgkey"
)

// Unreachable returns a warning for each configured rule that can never apply.
func (s *Set) Unreachable() (warnings setting.Problems) {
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
			warn("key", r.Key, impossibleKey(a.prefix+a.rest))
		}
		if j := slices.IndexFunc(s.rules[:i], r.shadowedBy); j >= 0 {
			warn("match", r.Match, fmt.Sprintf("has no effect: %s comes first and sets the same settings; put this rule before it", s.rules[j].Path))
		}
	}
	return warnings
}

func impossibleScope(pattern string) string {
	for part := range strings.SplitSeq(pattern, ":") {
		if part == "" || len(strings.ReplaceAll(part, "*", "")) > maxTenant || strings.Contains(part, ",") {
			return "can never match: tenant and flow each have 1 to 40 of letters, digits, . _ -; write * for any and {a,b} for a choice"
		}
	}
	return ""
}

var escapePattern = regexp.MustCompile(`%[0-9a-fA-F]{2}`)

func impossibleKey(pattern string) string {
	if upper := escapePattern.ReplaceAllStringFunc(pattern, strings.ToUpper); upper != pattern {
		return "can never match: escapes are in upper case; write " + upper
	}
	schemes := slices.DeleteFunc(msgkey.Names(), func(name string) bool { return name == msgkey.Header || name == msgkey.Auto })
	schemes = append(schemes, "hdr", SchemeInvoice)
	possible := func(p string) bool {
		return slices.ContainsFunc(schemes, func(scheme string) bool { return patternsOverlap(p, scheme+":?*") })
	}
	if possible(pattern) {
		return ""
	}
	scheme, rest, _ := strings.Cut(pattern, ":")
	if rest == "" {
		rest = "*"
	}
	if meant := strings.ToLower(scheme) + ":" + rest; possible(meant) {
		return "can never match; write " + meant
	}
	return "can never match: a key starts with a scheme and a colon; the schemes are " + strings.Join(schemes, ", ")
}

// shadowedBy reports whether an earlier rule decides everything that r sets.
func (r *compiled) shadowedBy(earlier compiled) bool {
	if earlier.keyed && (!r.keyed || !earlier.key.covers(r.key)) || !earlier.match.covers(r.match) {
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
			return a == b || (b.rest == "" || !strings.Contains(a.rest, "?")) && glob{a}.match(text)
		}) {
			return false
		}
	}
	return true
}
