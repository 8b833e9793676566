package rules

import (
	"cmp"

	"dedupledger/internal/payload/container"
	"dedupledger/internal/payload/split"
	"dedupledger/ledger"
	"dedupledger/topics"
	"dedupledger/topics/msgkey"
)

// linkWrapped lets replaced rules find a document in a wrapper that they did not open. was is the
// record under those rules, which are set.
//
//	an IDoc invoice passes under its control number, and the hub moves to key version 6
//	its copy comes in a ZIP, which the old rules refuse and the new ones give another key
func (k Keyer) linkWrapped(was *ledger.Keyed, set *Set, of topics.Scope, value []byte, header split.Lookup) {
	if set.active == nil || was.Document.Kind != "" || !container.Is(value) {
		return
	}
	then, existed := set.flowOf([]byte(of.String()))
	now, exists := set.active.flowOf([]byte(of.String()))
	if !existed || !exists || then.opensPackages() || !now.opensPackages() {
		return
	}

	read := reading{opens: true}
	inner := set.keyRecord(&read, of, value, header)
	if inner.Code != "" || inner.Key == was.Key {
		return
	}
	k.addOlder(&inner, &read, of, value, header)

	if was.Code != "" {
		*was = inner
		return
	}
	byID := asFallback(*was)
	byID.Previous = &inner
	was.Previous = byID
}

// passedWhole reports whether key version 5 delivers a package. Its consumers then expect it whole.
func (f *Flow) passedWhole(value []byte, header split.Lookup) bool {
	m := &msgkey.Message{Value: value, Header: header}
	found, code := f.extract(m)
	c := f.identify(m, &found, code)
	code = cmp.Or(c.damage, code)
	return code == "" || c.own.Key != "" || f.PassesUnkeyed && lacksID(code)
}
