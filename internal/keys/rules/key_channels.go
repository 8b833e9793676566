package rules

import (
	"slices"
	"strings"

	"dedupledger/ledger"
	"dedupledger/topics"
)

// placeDocuments chooses the ledger scope of the flow's numbered documents. The observed channels
// have their own: nobody may be reading their output, so they must not hold back an enforced copy.
func (f *Flow) placeDocuments() {
	tenant, name, _ := strings.Cut(f.scope, ":")
	if f.documents = f.space; !f.ownKeys || !slices.Contains(f.set.preset.Channels, name) || f.set.rules[f.chosen.namespace].Namespace.Value != "" {
		return
	}
	f.documents, f.observed = ledger.SharedScope(f.scope), strings.Join(f.set.ObservedChannels(tenant), " ")
	if f.Observes() {
		f.documents = ledger.ObservedScope(f.scope)
	}
}

// ObservedChannels returns the tenant's channels that these rules put in observe mode.
func (s *Set) ObservedChannels(tenant string) []string {
	return slices.DeleteFunc(slices.Clone(s.preset.Channels), func(name string) bool {
		scope := tenant + ":" + name
		at := slices.IndexFunc(s.modes, func(i int) bool { return s.rules[i].match.match(scope) })
		return at < 0 || s.rules[s.modes[at]].Mode.Value != ModeObserve
	})
}

// linkObserved lets an observed channel find the documents that were imported or enforced, and
// those that release 0.6.0 has observed in the flow's own scope.
func linkObserved(keyed *ledger.Keyed, of topics.Scope) {
	if keyed.Document.Observed == "" || keyed.Key.Scope != ledger.ObservedScope(keyed.Key.Scope) {
		return
	}
	enforced := byDocument(*keyed, ledger.SharedScope(keyed.Key.Scope))
	enforced.OtherMode = true
	lookFirst(keyed, byDocument(*keyed, of.String()))
	lookFirst(keyed, enforced)
}

// Enforcing returns a Keyer for documents that the consumer has processed. They count on every
// channel, whatever the mode of their own.
func (k Keyer) Enforcing() Keyer {
	k.enforcing = true
	return k
}

// enforce moves a record out of observe mode, unless its document is known from there.
func enforce(keyed *ledger.Keyed) {
	if keyed.Observe = false; keyed.Key.Scope == ledger.ObservedScope(keyed.Key.Scope) {
		lookFirst(keyed, byDocument(*keyed, keyed.Key.Scope))
		keyed.Key.Scope = ledger.SharedScope(keyed.Key.Scope)
	}
}
