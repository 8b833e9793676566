package rules

import (
	"cmp"
	"errors"
	"strconv"
	"strings"

	"dedupledger/topics/msgkey"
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
