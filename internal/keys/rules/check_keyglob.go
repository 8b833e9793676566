package rules

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"regexp/syntax"
	"slices"
	"strconv"
	"strings"

	"dedupledger/internal/core/msgkey"
	"dedupledger/ledger"
)

// explicitScheme is that of a sender's own key. Its text is one encoded part.
const explicitScheme = "hdr"

// ownShapes are those of the keys that no extractor makes. A file's rule is also chosen by its transfer ID.
var ownShapes = map[string]string{
	explicitScheme: `[^/:]+`,
	ledger.Unkeyed: `[^/:]+`,
	"file":         `[0-9a-f]+`,
	"transfer":     `[^/]+`,
}

// keyShapes holds, for each scheme, an automaton of the keys that its extractor makes.
type keyShapes struct {
	schemes  []string
	automata []*syntax.Prog
}

func newKeyShapes() *keyShapes {
	k := &keyShapes{}
	for _, scheme := range slices.Concat(msgkey.Names(), []string{SchemeInvoice}, slices.Sorted(maps.Keys(ownShapes))) {
		shape := cmp.Or(ownShapes[scheme], msgkey.Shape(scheme))
		if shape == "" {
			continue // header and auto
		}
		parsed, _ := syntax.Parse(scheme+":"+shape, syntax.Perl) // msgkey has compiled the shape
		automaton, _ := syntax.Compile(parsed.Simplify())
		k.schemes, k.automata = append(k.schemes, scheme), append(k.automata, automaton)
	}
	return k
}

// impossible explains why a glob without braces matches no key, or returns "".
func (k *keyShapes) impossible(pattern string) string {
	if fixed := encoded(pattern); fixed != pattern {
		return "can never match: keys escape exactly the characters other than letters, digits and -._@+=, in upper case, " +
			"and no field ends in a colon; write " + k.repaired(fixed)
	}
	if k.possible(pattern) {
		return ""
	}
	if fixed := k.repaired(pattern); k.possible(fixed) {
		if strings.Count(fixed, "%") > strings.Count(pattern, "%") {
			return "can never match: inside a value, a colon is stored as %3A and a slash as %2F; write " + fixed
		}
		return "can never match; write " + fixed
	}
	if scheme, _, _ := strings.Cut(pattern, ":"); slices.Contains(k.schemes, scheme) {
		return "can never match: keys of this scheme have other fields; dedup key shows the key of a message"
	}
	return "can never match: a key starts with a scheme and a colon; the schemes are " + strings.Join(k.schemes, ", ")
}

// possible reports whether an extractor makes a key that the glob matches. A hashed key
// has no shape, so only its scheme counts.
func (k *keyShapes) possible(pattern string) bool {
	if strings.Contains(pattern, "~") {
		return slices.ContainsFunc(k.schemes, func(scheme string) bool { return patternsOverlap(pattern, scheme+":?*") })
	}
	return slices.ContainsFunc(k.automata, func(a *syntax.Prog) bool { return intersects(a, pattern) })
}

// maxSeparators bounds the search for the separators that were meant as text.
const maxSeparators = 8

// repaired returns the possible glob that needs the fewest changes, or else pattern.
func (k *keyShapes) repaired(pattern string) string {
	scheme, rest, _ := strings.Cut(pattern, ":")
	if k.possible(pattern) || strings.ContainsAny(scheme, "*?") {
		return pattern
	}
	for _, try := range escapings(rest) {
		for _, suffix := range []string{"", "/*", "*"} {
			if fixed := strings.ToLower(scheme) + ":" + try + suffix; k.possible(fixed) {
				return fixed
			}
		}
	}
	return pattern
}

// escapings returns text with every choice of its colons and slashes escaped. Those with
// fewer escapes come first, and of these the ones that escape later separators.
func escapings(text string) []string {
	if text == "" {
		return []string{"*"}
	}
	all := []string{text}
	for i, n := len(text)-1, 0; i >= 0 && n < maxSeparators; i-- {
		if c := text[i]; c == ':' || c == '/' {
			for _, t := range slices.Clone(all) {
				all = append(all, t[:i]+escape(c)+t[i+1:])
			}
			n++
		}
	}
	slices.SortStableFunc(all, func(a, b string) int { return len(a) - len(b) })
	return all
}

func escape(c byte) string { return fmt.Sprintf("%%%02X", c) }

var (
	// A percent sign with its digits, or with a wildcard that may stand for them.
	escapes        = regexp.MustCompile(`%([0-9a-fA-F]{2}|[0-9a-fA-F]?[*?])?`)
	trailingColons = regexp.MustCompile(`:+(/|$)`)
)

// encoded returns a glob with its literal text spelled as in keys.
func encoded(pattern string) string {
	var b strings.Builder
	for _, c := range []byte(pattern) {
		if strings.IndexByte(keyOctets+"*?{}", c) >= 0 {
			b.WriteByte(c)
		} else {
			b.WriteString(escape(c))
		}
	}
	if strings.Contains(pattern, "~") {
		return b.String() // the cut of a hashed key may fall into an escape
	}
	pattern = escapes.ReplaceAllStringFunc(b.String(), func(e string) string {
		c, err := strconv.ParseUint(e[1:], 16, 8)
		switch {
		case e == "%":
			return escape('%')
		case err == nil && strings.IndexByte(plainOctets, byte(c)) >= 0:
			return string(rune(c))
		default:
			return strings.ToUpper(e)
		}
	})
	if scheme, rest, ok := strings.Cut(pattern, ":"); ok && !strings.ContainsAny(scheme, "*?") {
		return scheme + ":" + trailingColons.ReplaceAllString(rest, "$1")
	}
	return pattern
}

// intersects reports whether the automaton accepts a text that the glob matches. It walks
// through the pairs of an instruction and a position in the glob.
func intersects(a *syntax.Prog, pattern string) bool {
	visited := make([]bool, len(a.Inst)*(len(pattern)+1))
	var from func(pc uint32, at int) bool
	from = func(pc uint32, at int) bool {
		state := int(pc)*(len(pattern)+1) + at
		if visited[state] {
			return false
		}
		visited[state] = true
		inst, rest := &a.Inst[pc], pattern[at:]
		switch op := inst.Op; {
		case op == syntax.InstMatch:
			return strings.Trim(rest, "*") == ""
		case op == syntax.InstAlt || op == syntax.InstAltMatch:
			return from(inst.Out, at) || from(inst.Arg, at)
		case op == syntax.InstCapture || op == syntax.InstEmptyWidth || op == syntax.InstNop:
			return from(inst.Out, at)
		case op == syntax.InstFail || rest == "":
			return false
		case rest[0] == '*':
			return from(pc, at+1) || from(inst.Out, at)
		default:
			return (rest[0] == '?' || inst.MatchRune(rune(rest[0]))) && from(inst.Out, at+1)
		}
	}
	return from(uint32(a.Start), 0) //nolint:gosec // an index
}
