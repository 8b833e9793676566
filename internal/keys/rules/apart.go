package rules

import (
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
		if keyed.Code != "" && keyed.Previous != nil { // a batch, which the stage will split
			keyed = *keyed.Previous
		}
		numbered := slices.ContainsFunc(append(keyed.Aliases, keyed.Key.Key), ledger.HasNumber)
		if scheme, _, _ := strings.Cut(keyed.Key.Key, ":"); numbered || scheme == msgkey.EDIFACT || scheme == msgkey.X12 {
			t[name] = numbered
		}
	}
}

// MayKeepApart reports whether any flow can be without aliases. If not, KeptApart finds nothing in any traffic.
func (s *Set) MayKeepApart() bool {
	s = s.inUse()
	withoutAliases := func(r compiled) bool { return r.Aliases.Set && len(r.Aliases.Value) == 0 }
	return !s.preset.Hub || slices.ContainsFunc(s.rules, withoutAliases)
}

// KeptApart returns the sorted scopes whose documents can pass twice, because their rules have no aliases.
func (s *Set) KeptApart(traffic Traffic, intended func(scope string) bool) (scopes []string) {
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
			if !f.ownKeys {
				flows, place = append(flows, f), f.space
			}
		}
		if first[tenant] == "" {
			first[tenant] = place
		}
		several[tenant] = several[tenant] || first[tenant] != place
	}

	for _, f := range flows {
		if knownByEnvelope := !traffic[f.scope]; knownByEnvelope || several[ledger.Tenant(f.scope)] {
			scopes = append(scopes, f.scope)
		}
	}
	slices.Sort(scopes)
	return scopes
}

// readsOnlyIDs reports whether a flow has a rule for its producers' own IDs. Its earlier records
// were unknown files to the preset, but no documents.
func (f *Flow) readsOnlyIDs() bool {
	extractors := slices.DeleteFunc(slices.Clone(f.Extractors), func(name string) bool { return name == msgkey.Header })
	ofIDs := []string{msgkey.JSON, msgkey.Headers, msgkey.CE, msgkey.Content}
	return !f.ownKeys && len(extractors) == 1 && slices.Contains(ofIDs, extractors[0])
}
