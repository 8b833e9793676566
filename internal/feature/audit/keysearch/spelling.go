package keysearch

import (
	"regexp"
	"slices"
	"strings"

	"dedupledger/internal/core/msgkey"
)

// maxSpellings limits the index probes per scope and month.
const maxSpellings = 64

// spellings returns the forms that a typed byte can have in a key. A "/" may separate
// two fields or belong to an invoice number, where it is encoded.
func spellings(c byte) []string {
	typed := string([]byte{c})
	encoded := msgkey.Encode("", msgkey.Field{typed})[1:]
	if strings.ContainsAny(typed, "/:%~") {
		return []string{typed, encoded}
	}
	return []string{encoded}
}

// expression returns a regular expression for every spelling of text.
func expression(text string) string {
	var b strings.Builder
	for _, c := range []byte(text) {
		switch forms := spellings(c); {
		case c == '*':
			b.WriteString(".*")
		case len(forms) == 1:
			b.WriteString(regexp.QuoteMeta(forms[0]))
		default:
			b.WriteString("(?:" + strings.Join(forms, "|") + ")")
		}
	}
	return b.String()
}

// longestLiteral returns the longest part of text that has only one spelling.
func longestLiteral(text string) (longest string) {
	for part := range strings.FieldsFuncSeq(text, func(r rune) bool { return strings.ContainsRune("*/:%~", r) }) {
		if len(part) >= len(longest) {
			longest = part
		}
	}
	return msgkey.Encode("", msgkey.Field{longest[:min(len(longest), msgkey.MaxKey/3)]})[1:] // a longer one could be hashed
}

// prefixes spells text up to its first wildcard, or as far as maxSpellings allows.
func prefixes(scheme, text string) (disjoint []string) {
	all := []string{scheme}
	for _, c := range []byte(text) {
		forms := spellings(c)
		if c == '*' || len(all)*len(forms) > maxSpellings {
			break
		}
		all = product(all, forms)
	}
	slices.Sort(all)
	for _, prefix := range all {
		if disjoint == nil || !strings.HasPrefix(prefix, disjoint[len(disjoint)-1]) {
			disjoint = append(disjoint, prefix)
		}
	}
	return disjoint
}

// storedKeys returns the forms in which the key versions store a typed key.
func storedKeys(scheme, text string) (keys []string) {
	spelled := []string{scheme + asTyped(text)}
	if len(text) <= msgkey.MaxKey {
		spelled = wholeKeys(scheme, text)
	}
	for _, full := range spelled {
		for v := msgkey.Version1; v <= msgkey.Version3; v++ {
			keys = append(keys, v.Shorten(full))
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

// asTyped encodes text, and takes its separators for separators.
func asTyped(text string) string {
	var b strings.Builder
	for _, c := range []byte(text) {
		b.WriteString(spellings(c)[0])
	}
	return b.String()
}

// wholeKeys spells text from its end, where document numbers are. Beyond maxSpellings,
// separators count as typed.
func wholeKeys(scheme, text string) []string {
	all := []string{""}
	for _, c := range slices.Backward([]byte(text)) {
		forms := spellings(c)
		if len(all) == maxSpellings {
			forms = forms[:1]
		}
		all = product(forms, all)
	}
	slices.Sort(all)
	return product([]string{scheme}, slices.Compact(all))
}

func product(heads, tails []string) (all []string) {
	for _, head := range heads {
		for _, tail := range tails {
			all = append(all, head+tail)
		}
	}
	return all
}
