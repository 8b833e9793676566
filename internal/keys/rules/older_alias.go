package rules

import (
	"slices"
	"strings"

	"dedupledger/internal/core/msgkey"
	"dedupledger/ledger"
)

// The stored names of the body hash, and of the body hash of msgkey.Found.Unstamped.
const (
	hashBody      = msgkey.HashBody + "/1"
	hashUnstamped = msgkey.HashBody + "/2"
)

// asEnvelope applies msgkey.Found.AsEnvelope if the flow knows the classes of documents.
func (f *Flow) asEnvelope(found msgkey.Found, m *msgkey.Message) msgkey.Found {
	if found.Extractor != msgkey.UBL || f.ownKeys || f.with.Version < msgkey.Version4 || !slices.Contains(f.Aliases, msgkey.Document) {
		return found
	}
	return found.AsEnvelope(m)
}

// applyClass adapts a hashed record to the class of its document. It needs the body hash: under
// any other, each resend of a declared change would look like a further change.
func (f *Flow) applyClass(keyed *ledger.Keyed, m *msgkey.Message, document msgkey.Found) {
	paths, isBody := strings.CutPrefix(keyed.HashMode, hashBody)
	if !isBody {
		return
	}
	if document.Declared() && keyed.OnDrift != ledger.DriftPass {
		keyed.OnDrift = ledger.DriftDeclared
	}
	if value := document.Unstamped(); value != nil && m.Enclosed == nil {
		if sum, ok := f.hash.Canonical(&msgkey.Message{Value: value}); ok {
			keyed.HashMode, keyed.CanonicalSHA256 = hashUnstamped+paths, sum
		}
	}
}

// addFormer lets a version join its document's row from before key version 4, whose alias was
// another. Otherwise a changed invoice would be NEW.
func addFormer(keyed *ledger.Keyed, read *reading) {
	alias, former := read.document.Key, read.number
	if alias == "" || former == "" {
		former = read.document.FormerAlias()
	}
	if former == "" || former == alias || former == keyed.Key.Key {
		return
	}
	previous := byLastKey(*keyed)
	previous.Aliases = append(slices.DeleteFunc(slices.Clone(read.aliases), func(key string) bool { return key == alias || key == former }), former)
	lookFirst(keyed, previous)
}

// followsVersion3 reports whether rows of key version 3 may still be live.
func (s *Set) followsVersion3() bool {
	f := s.followed.Load()
	return s.afterVersion3 || f != nil && f.hasVersion3
}
