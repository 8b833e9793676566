package rules

import (
	"fmt"
	"slices"
	"strings"

	"dedupledger/internal/core/msgkey"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// Traffic has the scopes that carry EDI or numbered documents. The value is false if only the
// envelopes were read. A tenant's shared ledger scope stands for any of its channels.
type Traffic map[string]bool

// Add notes what a record holds.
func (t Traffic) Add(set *Set, scope topics.Scope, value []byte) {
	if name := scope.String(); !t[name] {
		keyed := NewKeyer(set).WholeKey(scope, value, func(string, int) ([]byte, bool) { return nil, false })
		numbered := slices.ContainsFunc(append(keyed.Aliases, keyed.Key.Key), ledger.HasNumber)
		if scheme, _, _ := strings.Cut(keyed.Key.Key, ":"); numbered || scheme == msgkey.EDIFACT || scheme == msgkey.X12 {
			t[name] = numbered
		}
	}
}

// Apart is a cause for which some flows do not share their numbered documents.
type Apart struct{ Cause, Remedy string }

// KeptApart returns the scopes whose documents can pass twice, by cause. It ignores modes, so that
// a misnamed flow shows while it is still observed.
func (s *Set) KeptApart(traffic Traffic, intended func(scope string) bool) map[Apart][]string {
	var flows []*Flow
	first, several := map[string]string{}, map[string]bool{} // the ledger scopes of each tenant
	for scope, numbered := range traffic {
		tenant, place := ledger.Tenant(scope), ledger.SharedScope(scope)
		if scope != place {
			f, known := s.Flow(scope)
			if !known || intended(scope) || f.readsOnlyIDs() {
				continue
			}
			if hasNothingToShare := f.ownKeys && !numbered; hasNothingToShare {
				continue
			}
			if f.whyApart() != (Apart{}) {
				flows, place = append(flows, f), f.space
			}
		}
		if first[tenant] == "" {
			first[tenant] = place
		}
		several[tenant] = several[tenant] || first[tenant] != place
	}
	all := map[Apart][]string{}
	for _, f := range flows {
		knownByEnvelope := !f.ownKeys && !traffic[f.scope]
		if several[ledger.Tenant(f.scope)] || knownByEnvelope {
			why := f.whyApart()
			all[why] = append(all[why], f.scope)
		}
	}
	return all
}

// readsOnlyIDs reports whether a flow has a rule for its producers' own IDs. Its earlier records
// were unknown files to the preset, but no documents.
func (f *Flow) readsOnlyIDs() bool {
	extractors := slices.DeleteFunc(slices.Clone(f.Extractors), func(name string) bool { return name == msgkey.Header })
	ofIDs := []string{msgkey.JSON, msgkey.Headers, msgkey.CE, msgkey.Content}
	return !f.ownKeys && len(extractors) == 1 && slices.Contains(ofIDs, extractors[0])
}

func (f *Flow) whyApart() Apart {
	const effect = ", so a copy on another flow of the tenant passes again"
	_, name, _ := strings.Cut(f.scope, ":")
	switch channels := f.set.preset.Channels; {
	case !f.ownKeys:
		return Apart{"a flow without aliases is outside the preset, so a copy in a new envelope or on another flow can pass again", "set aliases: [document] in its rule, in place of aliases: []"}
	case f.set.rules[f.chosen.namespace].Namespace.Value != "":
		return Apart{"the flow has a namespace" + effect, "remove namespace from its rule"}
	case !slices.Contains(channels, name):
		return Apart{name + " is not a channel" + effect, fmt.Sprintf("set channels: [%s]", strings.Join(append(slices.Clip(channels), name), ", "))}
	}
	return Apart{}
}
