package changed

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

const (
	shownFields = 8
	longestPath = 200
)

func (a *Advice) finding() string {
	subject := fmt.Sprintf("%d changed copies differ from their first copy", a.Copies)
	if a.Copies == 1 {
		subject = "1 changed copy differs from its first copy"
	}
	if len(a.Fields) == 0 {
		return subject + ", but in no field of JSON or XML that can be named"
	}
	return subject + " in " + list(a.Fields, func(f Field) string { return fmt.Sprintf("%s (%d)", shown(f.Path), f.Copies) })
}

func (a *Advice) remedy() string {
	var parts []string
	if len(a.Rules) > 0 {
		parts = append(parts, fmt.Sprintf("if they are retries, put %s first under flows, and %d of the %d would still need a review",
			strings.Join(a.Rules, " and "), a.Left, a.Copies))
	}

	const ownID = "the ID may be an entity's, which has several events, and then needs a version beside it or the event's ID in its place"
	content := slices.DeleteFunc(slices.Clone(a.Fields), func(f Field) bool { return f.OfRetry })
	switch {
	case a.Left == 0:
	case len(content) == 0:
		parts = append(parts, "compare a pair with dedup diff: "+ownID)
	default:
		parts = append(parts, "do not ignore "+list(content, func(f Field) string { return shown(f.Path) })+": "+ownID)
	}
	return strings.Join(parts, "; ")
}

func list(fields []Field, text func(Field) string) string {
	var items []string
	for _, f := range fields[:min(len(fields), shownFields)] {
		items = append(items, text(f))
	}
	if more := len(fields) - len(items); more > 0 {
		items = append(items, fmt.Sprintf("%d more", more))
	}

	last := len(items) - 1
	if last == 0 {
		return items[0]
	}
	return strings.Join(items[:last], ", ") + " and " + items[last]
}

func printable(path string) bool {
	return len(path) <= longestPath && utf8.ValidString(path) && !strings.ContainsFunc(path, func(r rune) bool { return !strconv.IsPrint(r) })
}

func shown(path string) string {
	if printable(path) {
		return path
	}
	return fmt.Sprintf("%.*q", longestPath, path)
}

// rulesFor returns a rule for each scope. Only the first rule with hash_ignore counts, so each
// repeats the paths that its scope has. Tenants that have none share the rule of their flow.
func rulesFor(pairs []Pair, paths []string) []string {
	ignored := map[string][]string{} // by scope
	for _, p := range pairs {
		ignored[p.Scope] = p.Ignored
	}
	plainTenants := map[string]int{} // by flow
	for scope, own := range ignored {
		if _, flow, _ := strings.Cut(scope, ":"); len(own) == 0 {
			plainTenants[flow]++
		}
	}

	var own, shared []string
	for _, scope := range slices.Sorted(maps.Keys(ignored)) {
		_, flow, _ := strings.Cut(scope, ":")
		if len(ignored[scope]) == 0 && plainTenants[flow] > 1 {
			shared = append(shared, rule("*:"+flow, paths))
		} else {
			own = append(own, rule(scope, slices.Concat(ignored[scope], paths)))
		}
	}
	slices.Sort(shared)
	return append(own, slices.Compact(shared)...)
}

var plainYAML = regexp.MustCompile(`^[\w/*@.~-]+$`)

func rule(match string, paths []string) string {
	var items []string
	for _, path := range paths {
		if !plainYAML.MatchString(path) {
			path = strconv.Quote(path)
		}
		if !slices.Contains(items, path) {
			items = append(items, path)
		}
	}
	return fmt.Sprintf("{match: %q, hash_ignore: [%s]}", match, strings.Join(items, ", "))
}
