package rules

import (
	"cmp"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/container"
	"dedupledger/internal/keys/split"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// readWithoutPackages is read without the preset, or before key version 6.
func (f *Flow) readWithoutPackages(m *msgkey.Message, c *content, opensAs msgkey.Version) (found msgkey.Found, code msgkey.Code) {
	if opensAs != 0 { // see linkWrapped
		*m = *container.OnlyDocument(m)
	}
	found, code = f.extract(m)
	if f.ownKeys {
		*c = f.identify(m, &found, code)
	}
	return found, code
}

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
	if !existed || !exists || !now.opensPackages() {
		return
	}
	if openedAsMuch := then.opensPackages() && then.with.Version >= now.with.Version; openedAsMuch {
		return
	}

	read := reading{opensAs: now.with.Version}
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
	hasKey := code == "" || c.own.Key != ""
	passesWithoutKey := f.PassesUnkeyed && LacksID(code)
	return hasKey || passesWithoutKey
}

// CutApart returns the parts that key version 6 made of a package, while its rows may be live. It
// returns nil otherwise, and if those parts lack one of the package's files.
func (k Keyer) CutApart(of topics.Scope, value []byte, header split.Lookup) *split.Batch {
	now, known := k.set.Flow(of.String())
	if !known || len(k.EarlierAt(msgkey.Version6, of)) == 0 || !now.Reader().OnlyDocuments(value, header) {
		return nil
	}

	cut := container.NewReader(msgkey.Version6, now.types).Cut(value, header, now.with.Lenient)
	if cut.Code != "" || cut.Len() == 0 {
		return nil
	}
	return cut.Batch
}
