package rules

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/core/msgkey"
)

// hash rejects an unknown mode, and paths that the rule's mode cannot leave out.
func (c *checker) hash() {
	h, ignore := c.rule.Hash, c.rule.HashIgnore
	if _, err := msgkey.NewMode(h.Value); err != nil && h.Set {
		c.report(h.At, "hash", strconv.Quote(h.Value), "no such mode; write "+strings.Join(msgkey.ModeNames(), ", "))
		return
	}
	mode, _ := msgkey.NewMode(cmp.Or(h.Value, msgkey.HashBody))
	_, err := mode.Ignoring(ignore.Value)
	if refused, ok := errors.AsType[*msgkey.OptionError](err); ok {
		c.report(ignore.At, "hash_ignore", strconv.Quote(refused.Value), refused.Why)
	}
}

var (
	xmlRoots  = regexp.MustCompile(`^/([^/:]+:)?(Invoice|CreditNote|Order|CrossIndustry(Invoice|Document)|FatturaElettronica|Faktura|cXML)$`)
	envelopes = regexp.MustCompile(`^/([^/:]+:)?(StandardBusinessDocument(/|$)|Envelope/([^/:]+:)?(Header|Body))`)
)

// deadIgnores warns of paths that leave out nothing. They are no errors, because a JSON
// member may have any name.
func (r *Rule) deadIgnores() (warnings setting.Problems) {
	for i, path := range r.HashIgnore.Value {
		var why string
		switch {
		case strings.Contains(path, "[") && strings.Contains(path, "]"):
			why = "[…] is read as part of a name; write a JSON index as /lines/0, and an XML element without a position"
		case r.Hash.Value != msgkey.HashJCS && xmlRoots.MatchString(path), r.Hash.Value == msgkey.HashC14N && strings.Count(path, "/") == 1:
			why = "the root of an XML document is never left out; name an element or attribute in it"
		case r.Hash.Value == msgkey.HashBody && envelopes.MatchString(path):
			why = "XML paths start at the document inside the envelope"
		default:
			continue
		}
		warnings = append(warnings, setting.Problem{At: r.HashIgnore.At, Path: fmt.Sprintf("%s.hash_ignore[%d]", r.Path, i), Value: strconv.Quote(path), Why: why})
	}
	return warnings
}

// hashRules holds the indexes of the rules that decide hash and hash_ignore.
type hashRules struct{ mode, ignore int }

func (h *hashRules) take(i int, r *Rule) {
	first(&h.mode, i, r.Hash.Set)
	first(&h.ignore, i, r.HashIgnore.Set)
}

// of cannot fail, because the rules were checked when they were compiled.
func (h *hashRules) of(rules []compiled) msgkey.Mode {
	mode, _ := msgkey.NewMode(rules[h.mode].Hash.Value)
	mode, _ = mode.Ignoring(rules[h.ignore].HashIgnore.Value)
	return mode
}

// withImplied returns r with the hash settings that follow from its own: paths without a
// mode mean hash: body, and a mode that cannot leave out paths means hash_ignore: []. So
// two rules never combine into paths that have no effect, on any key version.
func (r *Rule) withImplied() Rule {
	out := *r
	mode, _ := msgkey.NewMode(r.Hash.Value)
	_, err := mode.Ignoring([]string{"/any"})
	switch {
	case len(r.HashIgnore.Value) > 0 && !r.Hash.Set:
		out.Hash = Setting[string]{msgkey.HashBody, true, r.HashIgnore.At}
	case r.Hash.Set && err != nil && !r.HashIgnore.Set:
		out.HashIgnore = Setting[[]string]{nil, true, r.Hash.At}
	}
	return out
}
