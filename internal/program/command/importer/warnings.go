package importer

import (
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"dedupledger/internal/core/msgkey"
)

// maxWarningKinds bounds memory, since every JSON object may have other members.
const maxWarningKinds = 100

// roundedNumber matches a long number as Excel saves it, such as 4.09877E+12.
var roundedNumber = regexp.MustCompile(`^\d([.,]\d+)?[Ee]\+\d+$`)

// warn records a warning, at most limit times for each kind.
func (r *reader) warn(kind string, limit int, f *fieldError) {
	if r.warned[kind] < limit {
		r.warned[kind]++
		r.warnings = append(r.warnings, r.problem(f))
	}
}

// ignore warns about an unknown column, which may be a misspelled window.
func (r *reader) ignore(heading string) {
	if heading != "" && len(r.warned) < maxWarningKinds {
		r.warn("column "+heading, 1, &fieldError{"column", heading, "is ignored"})
	}
}

// checkKey counts keys that match only messages with the same explicit key, and warns if
// one looks as if it was meant to match more.
func (r *reader) checkKey(c *chunk, f *fields, key string) {
	written := strings.Trim(f.Key, " \t\r\n")
	flow, _ := r.terms.Rules.FlowOn(r.terms.Topic, strings.TrimSpace(f.Scope)) // the line is valid
	neverMade := flow.NeverMade(key)
	if neverMade != "" && r.terms.Topic == "" && len(r.terms.Rules.IDs()) > 0 {
		neverMade += ", so name its topic with --topic if that is in topics.ids"
	}
	if key != written && strings.HasPrefix(key, "hdr:") {
		c.opaque++
	}
	scheme, _, hasScheme := strings.Cut(strings.ToLower(strings.TrimSpace(written)), ":")
	switch {
	case hasScheme && (msgkey.Known(scheme) || scheme == "inv") && !msgkey.Extractable(key):
		c.suspect++
		r.warn(columnKey, maxErrorsShown, &fieldError{columnKey, written, "no extractor produces this key, so it matches only an explicit key; " +
			"compare with `dedup key --scope SCOPE FILE` (a / inside a value is %2F)"})
	case neverMade != "":
		c.suspect++
		r.warn(columnKey, maxErrorsShown, &fieldError{columnKey, written, neverMade + "; compare with `dedup key --scope " + strings.TrimSpace(f.Scope) + " FILE`"})
	case !hasScheme && roundedNumber.MatchString(written):
		r.warn("rounded", maxErrorsShown, &fieldError{columnKey, written, "looks like a number rounded by Excel and will not match the original; " +
			"export the column again as text"})
	case !utf8.ValidString(written):
		r.warn("encoding", 1, &fieldError{columnKey, written, "is not UTF-8 and is stored byte for byte; if senders use UTF-8, save the file as UTF-8"})
	case strings.ContainsFunc(written, func(c rune) bool { return !unicode.IsPrint(c) || unicode.Is(unicode.Mn, c) }):
		r.warn("invisible", 1, &fieldError{columnKey, written, "has invisible or combining characters; it matches only the same bytes"})
	}
}
