package rules

import (
	"fmt"
	"slices"
	"strconv"

	"dedupledger/internal/base/setting"
)

// IsFast reports whether the rule sets durability: fast.
func (r *Rule) IsFast() bool { return r.Durability.Value == DurabilityFast }

// fastEntryConflicts rejects durability: fast if an earlier rule gives some of the same flows
// another entry without setting durability:
//
//	flows:
//	  - {match: "acme:*", entry: both}
//	  - {match: "*:rest", entry: api, durability: fast}
func fastEntryConflicts(rules []compiled) (problems setting.Problems) {
	for i := range rules {
		r := &rules[i]
		if !r.IsFast() {
			continue
		}
		j := slices.IndexFunc(rules[:i], func(o compiled) bool {
			return o.Entry.Set && o.Entry.Value != EntryAPI && !o.Durability.Set && o.match.overlaps(r.match)
		})
		if j >= 0 {
			problems = append(problems, setting.Problem{
				At: r.Durability.At, Path: r.Path + ".durability", Value: strconv.Quote(DurabilityFast),
				Why: fmt.Sprintf("needs entry: api, but %s (%s) says entry: %s first; write durability: strict there, or put this rule before it",
					rules[j].Path, rules[j].Entry.At, rules[j].Entry.Value),
			})
		}
	}
	return problems
}
