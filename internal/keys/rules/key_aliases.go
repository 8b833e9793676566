package rules

import (
	"slices"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/container"
	"dedupledger/ledger"
)

// aliasKeys returns the distinct alias keys in order: the configured ones, and as far as there
// is room those of a document in a signed or Peppol envelope. Extraction failures are
// ignored, since the record already has a primary key.
//
// document is the alias of that name, if it is among the keys.
func (f *Flow) aliasKeys(m *msgkey.Message, of msgkey.Found, primary ledger.Key, d Decision) (keys []string, document msgkey.Found) {
	add := func(found msgkey.Found) {
		found.Key = f.partKey(&found, m)
		key := found.Key
		if d.WithDate { // or a reused control number would match as an alias
			key = found.KeyWithDate()
		}
		if key != primary.Key && !slices.Contains(keys, key) && len(keys) < ledger.MaxAliases {
			if keys = append(keys, key); found.Extractor == msgkey.Document {
				document = found
			}
		}
	}
	addConfigured := func(m *msgkey.Message, of msgkey.Found) {
		for i := range f.aliases {
			if f.Aliases[i] == msgkey.Document && of.NamesInvoice() {
				continue
			}
			if found, code := f.aliases[i].WithClasses(d.Classes).Extract(m); code == "" {
				add(found)
			}
		}
	}
	if addConfigured(m, of); m.Enclosed == nil {
		return keys, document
	}
	enclosed, ok := container.EnclosedKey(f.chain, m)
	if ok {
		// An alias has the primary key's window. A shorter one says that the partner reuses numbers.
		if d = f.Decide(enclosed.FullKey()); d.Window >= primary.Window {
			add(f.asEnvelope(enclosed, m.Enclosed))
		}
	}
	addConfigured(m.Enclosed, enclosed)
	return keys, document
}
