package rules

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"dedupledger/internal/docalias"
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
		k.set.keepHolding(keyed, read, of, value, header)
	}
}

// At returns a Keyer for the copies of a row that was first seen at a time. A document stays with the
// rules that made its row when a hub moves to the preset or back, or to key version 5, because their hashes differ.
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
	if then := k.setAt(s, k.firstSeen); then.preset.Hub != k.set.Preset().Hub || then.preset.Hub && then.version != k.set.Version() {
		return then
	}
	return k.set.inUse()
}

// keepHolding lets the rows of the replaced rules s go on as they did, whatever a record's payload. was is
// the record under those rules, and gets the further look-ups:
//
//	an order passes over AS2, and the hub moves to the preset
//	its change comes over SFTP, and joins the old row as a version
func (s *Set) keepHolding(was *ledger.Keyed, read *reading, of topics.Scope, value []byte, header split.Lookup) {
	then, _ := s.flowOf([]byte(of.String()))
	now, known := s.active.flowOf([]byte(of.String()))
	if !known {
		now = then
	}
	was.Document.Observed, was.OtherMode = now.observed, ledger.IsShared(was.Key.Scope) && then.Observes() != now.Observes()
	var key string    // today's, if both rules have the preset
	if s.preset.Hub { // these rules have the mode of their time
		is := s.active.keyRecord(&reading{noHash: true}, of, value, header)
		if was.Observe, was.Previous = is.Observe, nil; s.active.preset.Hub {
			key = is.Key.Key
		}
	}
	if key != "" && key != was.Key.Key && docalias.Is(was.Key.Key) && !slices.Equal(then.Decide(read.envelope).Classes, now.Decide(read.envelope).Classes) {
		return // the type has another class, because its number did not tell its documents apart
	}
	if s.preset.Hub != s.active.preset.Hub || s.version != s.active.version && key == was.Key.Key && (read.idoc || NamesBatch(key)) {
		lookFirst(was, asFallback(*was))
	}
	if !ledger.IsDocumentKey(was.Key.Key) && !slices.ContainsFunc(was.Aliases, ledger.IsDocumentKey) {
		return
	}
	for _, lookup := range slices.Backward(s.documentLookups(was, of, now.Observes(), value, header)) {
		if key != "" && key != lookup.Key.Key { // the old key may have joined different documents
			lookup.OnDrift = ledger.DriftReview
		}
		lookFirst(was, lookup)
	}
}

// documentLookups returns one look-up for each row that s may have given a document, on any flow that shares it now.
func (s *Set) documentLookups(was *ledger.Keyed, of topics.Scope, observes bool, value []byte, header split.Lookup) (all []*ledger.Keyed) {
	add := func(k *ledger.Keyed, scope string, observed bool) {
		if !slices.ContainsFunc(all, func(l *ledger.Keyed) bool { return l.Key.Scope == scope && l.Key.Key == k.Key.Key }) {
			lookup := byDocument(*k, scope)
			lookup.OtherMode, all = observed != observes, append(all, lookup)
		}
	}
	flows := s.sharing(s.active, of)
	for i, f := range flows {
		k, scope := was, was.Key.Scope
		if s.preset.Hub && (f.options != flows[0].options || f.ownKeys != flows[0].ownKeys) { // that flow made other keys
			k = new(s.key(topics.Scope{Tenant: of.Tenant, Flow: strings.TrimPrefix(f.scope, of.Tenant+":")}, value, header))
			k.Aliases, k.Observe, k.OnDrift, k.NoPayload, k.Both = nil, was.Observe, was.OnDrift, was.NoPayload, true
			k.Document.Observed = was.Document.Observed
		}
		if i > 0 {
			scope = f.LedgerScopeOf(k.Key.Key)
		}
		if add(k, scope, f.Observes()); f.Observes() && ledger.IsShared(scope) { // as in linkObserved
			if add(k, ledger.SharedScope(scope), false); !s.observedShared {
				add(k, f.space, true)
			}
		}
	}
	// Every channel must prefer the same row, or two copies in one batch would each be a new version.
	slices.SortFunc(all, func(a, b *ledger.Keyed) int {
		return cmp.Or(cmp.Compare(a.Key.Scope, b.Key.Scope), cmp.Compare(a.Key.Key, b.Key.Key))
	})
	return all
}

// sharing returns a flow, and then the channels with which it shares documents now, as s had them.
func (s *Set) sharing(active *Set, of topics.Scope) []*Flow {
	first, _ := s.flowOf([]byte(of.String()))
	flows := []*Flow{first}
	own, known := active.flowOf([]byte(of.String()))
	for _, name := range active.preset.Channels {
		channel := []byte(of.Tenant + ":" + name)
		now, is := active.flowOf(channel)
		then, was := s.flowOf(channel)
		if known && is && was && name != of.Flow && (now.documents == own.documents || ledger.IsShared(now.documents) && ledger.IsShared(own.documents)) {
			flows = append(flows, then)
		}
	}
	return flows
}
