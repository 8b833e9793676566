package rules

import (
	"cmp"
	"slices"

	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/container"
	"dedupledger/internal/keys/doctype"
	"dedupledger/internal/keys/split"
	"dedupledger/ledger"
)

// lookUpUntyped lets a file find the row that it got before its type was declared. So adding a type
// needs no replaced rules, which every other record would have to look up.
func (f *Flow) lookUpUntyped(keyed *ledger.Keyed, m *msgkey.Message, found *msgkey.Found, c *content) {
	if !f.isRecentType(cmp.Or(c.Type, c.unnumbered.name)) || isSendersID(found) {
		return // addSendersID covers the second
	}

	if found.Key != "" {
		untyped := f.keyMessage(&reading{}, m, *found, &content{})
		if isTransportID(found.Key) {
			lookFirst(keyed, asFallback(untyped))
		} else {
			lookFirst(keyed, &untyped)
		}
	}

	if !f.takesUnknownFiles() || c.unnumbered.class == doctype.State {
		return
	}
	if sum, damage := contentsOf(c); damage == "" {
		unknown := f.keyContents(m, found, &content{opened: c.opened}, sum)
		unknown.Document.Kind = docalias.OnceFile // the type says that an equal file is a resend
		lookFirst(keyed, byLastKey(unknown))
	}
}

// lookUpUntypedPackage lets a package find the row that it got before some of its files had a type.
// It was then an unknown file, or one document with attachments. So at most one of those types existed.
func (f *Flow) lookUpUntypedPackage(keyed *ledger.Keyed, opened *container.Contents, value []byte, header split.Lookup) {
	recent := f.recentTypesIn(opened)
	if len(recent) == 0 {
		return
	}

	f.lookUpWithout(recent, keyed, value, header)
	if len(recent) > 1 {
		for i := range recent {
			others := slices.Concat(recent[:i], recent[i+1:])
			f.lookUpWithout(others, keyed, value, header)
		}
	}
}

// recentTypesIn names the recently added types of a package's files.
func (f *Flow) recentTypesIn(opened *container.Contents) (names []string) {
	if recent := f.set.recentTypes.Load(); f.types == nil || recent == nil || len(*recent) == 0 {
		return nil
	}

	for _, file := range opened.Files {
		if d := f.readType(file, ""); d != nil && f.isRecentType(d.Type.Name) {
			names = append(names, d.Type.Name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// lookUpWithout looks up the keys that a package had before the named types were added.
func (f *Flow) lookUpWithout(types []string, keyed *ledger.Keyed, value []byte, header split.Lookup) {
	before := *f
	before.skippedTypes = types
	m := &msgkey.Message{Value: value, Header: header}
	var c content
	found, code := before.read(m, &c, 0)
	was := before.keyContent(&reading{}, m, &found, code, &c)

	switch {
	case c.opened.Several, was.Code != "":
	case docalias.IsFile(was.Key.Key):
		lookLast(keyed, byLastKey(was))
	default:
		lookLast(keyed, &was)
	}
}

// hasFormerType reports whether replaced rules had a type for a value. Its packages must still be split,
// because the ledger knows only their parts.
func (f *Flow) hasFormerType(value []byte) bool {
	return slices.ContainsFunc(f.formerFlows(), func(then *Flow) bool { return then.hasType(value) })
}
