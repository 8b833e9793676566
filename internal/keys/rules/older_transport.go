package rules

import (
	"slices"

	"dedupledger/internal/core/msgkey"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// TransportScopes returns the ledger scopes in which a document may have a row under only its transport
// ID, from before it could be read. An imported file lacks that ID, so its row must be found by its bytes.
func (k Keyer) TransportScopes(of topics.Scope, facts *ledger.Facts) (scopes []string) {
	flow, known := k.set.Flow(of.String())
	if !known || readAsByVersion6(facts) {
		return nil
	}

	var sets []*Set
	if flow.isRecentType(facts.Type) {
		sets = append(sets, flow.set)
	}
	for _, earlier := range k.EarlierRulesOf(of.String()) {
		if before, ours := earlier.Keyer.(Keyer); ours {
			sets = append(sets, before.set)
		}
	}

	for _, set := range sets {
		for _, channel := range set.sharing(flow.set, of) {
			if channel != nil && !channel.takesUnknownFiles() {
				scopes = append(scopes, channel.LedgerScopeOf(msgkey.AS2+":"))
			}
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(scopes)))
}
