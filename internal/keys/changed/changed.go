// Package changed names the fields in which a sample of changed copies differ from their first
// copies, and words the advice of `dedup try`, `dedup init` and `dedup doctor`.
package changed

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"dedupledger/internal/core/msgkey"
)

// Pair is a changed copy and the first copy of its key. Avro is given as JSON.
type Pair struct {
	Scope       string   // tenant:flow
	Ignored     []string // the flow's hash_ignore
	First, Copy []byte
}

// Field is a path as hash_ignore takes it, with the number of copies that differ in it.
type Field struct {
	Path   string
	Copies int
	// OfRetry says that it is a time, a counter of attempts or an attempt's ID, and that it
	// differs in most copies that have it.
	OfRetry bool
}

// Advice is the result of Advise. Finding and Remedy are one line each, safe for a terminal,
// and start in lower case.
type Advice struct {
	Copies int      // those that differ under their flow's hash_ignore
	Fields []Field  // the most frequent first
	Ignore []string // the paths that Rules add
	Rules  []string // entries for the top of flows, in YAML
	Left   int      // the copies that would still need a review under Rules

	Finding, Remedy string
}

// String is the whole advice, or "" if no copy differs.
func (a *Advice) String() string {
	if a.Copies == 0 {
		return ""
	}
	return a.Finding + "; " + a.Remedy
}

// Advise compares each pair. It offers a rule only if the filter's own hash then finds
// copies equal.
func Advise(pairs []Pair) *Advice {
	var copies []comparison
	for _, p := range pairs {
		if !p.equalWithout(nil) {
			copies = append(copies, compare(p))
		}
	}

	a := &Advice{Copies: len(copies), Fields: countFields(copies)}
	a.Ignore = a.worthIgnoring(copies)
	var helped []Pair
	for _, c := range copies {
		if len(a.Ignore) > 0 && c.equalWithout(a.Ignore) {
			helped = append(helped, c.Pair)
		}
	}
	if len(helped) == 0 {
		a.Ignore = nil
	}

	a.Left = a.Copies - len(helped)
	a.Rules = rulesFor(helped, a.Ignore)
	a.Finding = a.finding()
	a.Remedy = a.remedy()
	return a
}

// equalWithout reports whether the filter would call the copy a resend, if it also ignored the paths.
func (p *Pair) equalWithout(paths []string) bool {
	mode, _ := msgkey.NewMode(msgkey.HashBody) // which a rule with hash_ignore implies
	mode, err := mode.Ignoring(slices.Concat(p.Ignored, paths))
	if err != nil {
		return false
	}

	first, readFirst := mode.Canonical(&msgkey.Message{Value: p.First})
	second, readSecond := mode.Canonical(&msgkey.Message{Value: p.Copy})
	if !readFirst || !readSecond {
		return slices.Equal(p.First, p.Copy)
	}
	return first == second
}

// comparison is a pair with what has become of each field.
type comparison struct {
	Pair
	changes map[string]change
}

type change int

const (
	unchanged change = iota
	likeRetry
	likeContent
)

func compare(p Pair) comparison {
	c := comparison{Pair: p, changes: map[string]change{}}
	first := ValuesOf(p.First)
	second := ValuesOf(p.Copy)
	if first == nil || second == nil {
		return c
	}

	for _, side := range []Values{first, second} {
		for path := range side {
			if _, done := c.changes[path]; !done && !IsIgnored(path, p.Ignored) {
				c.changes[path] = changeOf(path, first[path], second[path])
			}
		}
	}
	return c
}

func changeOf(path string, was, is []string) change {
	switch {
	case slices.Equal(was, is):
		return unchanged
	case KindOf(path, slices.Concat(was, is)...) != Content:
		return likeRetry
	default:
		return likeContent
	}
}

// IsIgnored reports whether one of the rule's paths leads to the field, or to a parent of it.
func IsIgnored(path string, ignored []string) bool {
	names := strings.Split(path, "/")
	return slices.ContainsFunc(ignored, func(rule string) bool {
		steps := strings.Split(rule, "/")
		return len(steps) <= len(names) &&
			slices.EqualFunc(steps, names[:len(steps)], func(step, name string) bool { return step == name || step == anyItem })
	})
}

func countFields(copies []comparison) []Field {
	counts := map[string][likeContent + 1]int{}
	for _, c := range copies {
		for path, how := range c.changes {
			n := counts[path]
			n[how]++
			counts[path] = n
		}
	}

	var fields []Field
	for path, n := range counts {
		// A time that changes in only a few retries is their content, such as a new time of delivery.
		ofRetry := n[likeContent] == 0 && n[likeRetry] > n[unchanged]
		if differing := n[likeRetry] + n[likeContent]; differing > 0 {
			fields = append(fields, Field{Path: path, Copies: differing, OfRetry: ofRetry})
		}
	}
	slices.SortFunc(fields, func(a, b Field) int { return cmp.Or(b.Copies-a.Copies, strings.Compare(a.Path, b.Path)) })
	return fields
}

// worthIgnoring returns the fields of retries that differ in a copy whose content is the same.
func (a *Advice) worthIgnoring(copies []comparison) []string {
	var paths []string
	for _, f := range a.Fields {
		if f.OfRetry {
			paths = append(paths, f.Path)
		}
	}

	needed := map[string]bool{}
	for _, c := range copies {
		if len(paths) == 0 || !c.equalWithout(paths) {
			continue
		}
		for _, path := range paths {
			if c.changes[path] != unchanged {
				needed[path] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(needed))
}
