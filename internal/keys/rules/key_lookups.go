package rules

import "dedupledger/ledger"

// A record can belong to a row that its own keys do not find. Each ledger.Keyed.Previous is a
// look-up of such a row, and has the keys that the record takes if the row is live. The
// constructors below say when it counts; decode.Evaluator.ChooseKeys asks the ledger.

// byLastKey counts if the last of k's keys is live, whatever its payload.
func byLastKey(k ledger.Keyed) *ledger.Keyed {
	if !k.By.AnyPayload() {
		k.By = ledger.ByKey
	}
	return &k
}

// byDocument counts if k's document has a row in the ledger scope, with or without its issuer.
func byDocument(k ledger.Keyed, scope string) *ledger.Keyed {
	k.Both = k.Both || scope != k.Key.Scope
	k.Key.Scope = scope
	k.By = ledger.ByDocument
	return &k
}

// asFallback counts if an envelope or ID among k's keys is live, and the record's own key is not.
func asFallback(k ledger.Keyed) *ledger.Keyed {
	k.Fallback = true
	return byLastKey(k)
}

// lookFirst adds a look-up that wins over the others of its kind.
func lookFirst(keyed, lookup *ledger.Keyed) { lookup.Previous, keyed.Previous = keyed.Previous, lookup }

// lookLast adds a look-up that yields to them.
func lookLast(keyed, lookup *ledger.Keyed) {
	for keyed.Previous != nil {
		keyed = keyed.Previous
	}
	lookup.Previous, keyed.Previous = nil, lookup
}
