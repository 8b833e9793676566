package topics

import "dedupledger/ledger"

// EarlierRules are key rules that an activation has replaced, and whose keys may be live.
type EarlierRules struct {
	Input Input
	Keyer interface {
		Key(s Scope, value []byte, header func(name string, back int) ([]byte, bool)) ledger.Keyed
		Observes(s Scope) bool
		LedgerScope(s Scope, key string) string
	}
	Avro bool // values that name a schema were decoded
	// Differ reports whether they can give the records of a tenant:flow other keys than
	// the current rules.
	Differ func(scope string) bool
	// Wrong reports whether an operator has declared their keys of a tenant:flow wrong. It
	// may be nil.
	Wrong func(scope string) bool
}
