package rules

import (
	"strings"

	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/doctype"
	"dedupledger/ledger"
)

// Imported returns a key with the ledger scope and the window that the filter would give it.
func (f *Flow) Imported(full string) ledger.Key {
	d := f.Decide(full)
	key := ledger.Key{Scope: d.LedgerScope, Key: f.with.Version.Shorten(full), Window: d.Window}
	if docalias.IsFile(full) || namesFlow(full) {
		key.Scope = f.LedgerScopeOf(key.Key)
	}
	if !f.ownKeys || !ledger.IsDocumentKey(full) {
		return key
	}
	var c content
	a, isAlias := docalias.Parse(full)
	if c.Money = !isAlias || len(a.Year) == len("2026"); a.Type != strings.ToUpper(a.Type) { // only that class has a year
		c.own.Extractor = msgkey.UBL
	}
	if name, _, _ := strings.Cut(a.Type, ":"); f.types != nil && f.types.Named(name) != nil {
		c = content{
			Money: movedClass(f.types.Named(name), d.Classes) == doctype.Money,
		}
	}
	key.Scope, key.Window = f.LedgerScopeOf(key.Key), documentWindow(&c, d.WindowRule, f.Decide(envelopeLike(full)).WindowRule)
	if ledger.IsShared(key.Scope) { // see Keyer.Enforcing
		key.Scope = ledger.SharedScope(key.Scope)
	}
	return key
}

// WithScheme turns the key hdr:TEXT, which stands for a bare ID, into the one that a record with that ID
// gets on a listed topic. It returns any other key as it is, and so it does if the ID has several parts.
func (f *Flow) WithScheme(key string) string {
	id, isBare := strings.CutPrefix(key, "hdr:")
	hasOneField := len(f.with.JSONPointers)+len(f.with.KeyHeaders) == 1 && !f.with.AnyRecordKey

	if isBare && f.Listed && hasOneField && len(f.Extractors) == 1 {
		return f.Extractors[0] + ":" + id
	}
	return key
}
