package topics

import (
	"slices"

	"dedupledger/ledger"
)

// Keyer has the methods of processor.Keyer.
type Keyer = interface {
	Key(s Scope, value []byte, header func(name string, back int) ([]byte, bool)) ledger.Keyed
	Observes(s Scope) bool
	LedgerScope(s Scope, key string) string
}

// EarlierRules are key rules that an activation has replaced, and whose keys may be live.
type EarlierRules struct {
	Input Input
	Keyer Keyer
	Avro  bool // values that name a schema were decoded
	// Differ reports whether they can give the records of a tenant:flow other keys than
	// the current rules.
	Differ func(scope string) bool
	// Wrong reports whether an operator has declared their keys of a tenant:flow wrong. It
	// may be nil.
	Wrong func(scope string) bool
	// KeyGlobs is set if only rules with these key globs have changed, as for one partner.
	KeyGlobs []string
}

// Concern reports whether a record of a scope in which they differ must be looked up under
// these rules. matched is the record's ledger.Keyed.KeyGlobs.
func (e *EarlierRules) Concern(matched []string) bool {
	for _, glob := range matched {
		if slices.Contains(e.KeyGlobs, glob) {
			return true
		}
	}
	return len(e.KeyGlobs) == 0
}
