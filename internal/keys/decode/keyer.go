package decode

import (
	"slices"
	"time"

	"dedupledger/internal/core/msgkey"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// Keyer finds a record's key by the flow's rule.
type Keyer interface {
	topics.ScopeRules

	// Key returns the key in its ledger scope, or a reason code, with the flow's options.
	Key(s topics.Scope, value []byte, header func(name string, back int) ([]byte, bool)) ledger.Keyed
	// KeyMessage is Key for a message that the caller has read from, so that its JSON is scanned once.
	KeyMessage(s topics.Scope, m *msgkey.Message) ledger.Keyed
	// KeyAt is Key, but hashes a copy as the row from firstSeen was hashed.
	KeyAt(firstSeen time.Time, s topics.Scope, value []byte, header func(name string, back int) ([]byte, bool)) ledger.Keyed
	// Observes reports whether the scope is in observe mode. It is used for records
	// rejected before key extraction.
	Observes(s topics.Scope) bool
	// LedgerScopeAt is LedgerScope under the rules that were active when a key was first seen.
	LedgerScopeAt(s topics.Scope, key string, firstSeen time.Time) string

	// ForTopic returns the Keyer of a raw topic's records.
	ForTopic(topic string) Keyer
	// HasTenant reports whether that topic says where its tenant is.
	HasTenant() bool

	// EarlierRules returns the replaced rules whose keys may be live, newest first.
	EarlierRules() []EarlierRules
	// EarlierRulesOf returns those of EarlierRules that differ for a tenant:flow.
	EarlierRulesOf(scope string) []*EarlierRules
}

// EarlierRules are key rules that an activation has replaced, and whose keys may be live.
type EarlierRules struct {
	Input topics.Input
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
