package rules

import (
	"slices"
	"time"

	"dedupledger/internal/payload/split"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// addOlder adds the look-ups of rows that other key rules have made. A hub whose rules have never changed has none.
func (k Keyer) addOlder(keyed *ledger.Keyed, read *reading, of topics.Scope, value []byte, header split.Lookup) {
	if keyed.Code != "" {
		return
	}
	if k.set.followsVersion3() {
		addFormer(keyed, read)
	}
	k.linkUnsplit(keyed, of, value, header)
	if k.set.active != nil {
		k.set.keepHolding(keyed, of, value, header)
	}
}

// At returns a Keyer for the copies of a row that was first seen at a time. A document stays with the
// rules that made its row when a hub moves to the preset or back, because their hashes differ.
func (k Keyer) At(firstSeen time.Time) Keyer {
	k.firstSeen = firstSeen
	return k
}

// KeyAt is Key of At.
func (k Keyer) KeyAt(firstSeen time.Time, s topics.Scope, value []byte, header func(string, int) ([]byte, bool)) ledger.Keyed {
	return k.At(firstSeen).Key(s, value, header)
}

// rules returns the set that keys a scope's records.
func (k Keyer) rules(s topics.Scope) *Set {
	if then := k.setAt(s, k.firstSeen); then.preset.Hub != k.set.Preset().Hub {
		return then
	}
	return k.set.inUse()
}

// keepHolding lets the rows of the replaced rules s go on as they did, whatever a record's payload. was is
// the record under those rules, and gets the further look-ups:
//
//	an order passes over AS2, and the hub moves to the preset
//	its change comes over SFTP, and joins the old row as a version
func (s *Set) keepHolding(was *ledger.Keyed, of topics.Scope, value []byte, header split.Lookup) {
	if s.preset.Hub { // these rules have the mode of their time
		now := s.active.key(of, value, header)
		was.Observe, was.Previous = now.Observe, nil
		if s.active.preset.Hub && now.Key.Key != was.Key.Key { // such as a type that was moved to another class
			return
		}
	}
	if s.preset.Hub != s.active.preset.Hub {
		lookFirst(was, asFallback(*was))
	}
	if !ledger.IsDocumentKey(was.Key.Key) && !slices.ContainsFunc(was.Aliases, ledger.IsDocumentKey) {
		return
	}
	for _, scope := range slices.Backward(s.channelScopes(of, was.Key)) {
		lookFirst(was, byDocument(*was, scope))
	}
}

// channelScopes returns the key's ledger scope, and those that s gave the flows with which it shares documents now.
func (s *Set) channelScopes(of topics.Scope, key ledger.Key) []string {
	scopes := []string{key.Scope}
	own, known := s.active.flowOf([]byte(of.String()))
	for _, name := range s.active.preset.Channels {
		channel := []byte(of.Tenant + ":" + name)
		now, is := s.active.flowOf(channel)
		if then, was := s.flowOf(channel); known && is && was && now.documents == own.documents && !then.Observes() {
			if scope := then.LedgerScopeOf(key.Key); !slices.Contains(scopes, scope) {
				scopes = append(scopes, scope)
			}
		}
	}
	return scopes
}
