package keysearch

import (
	"cmp"
	"fmt"
	"slices"

	"dedupledger/client"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/container"
	"dedupledger/internal/keys/doctype"
)

// File returns the hashes and keys that any of the readers finds in a file, and in its first parts.
func File(readers []container.Reader, value []byte, maxParts int) client.FileKeys {
	all := client.FileKeys{SHA256: fmt.Sprintf("%x", msgkey.PayloadSHA256(value)), Keys: []string{}}
	for _, reader := range readers {
		own := client.FileKeys{Keys: KeysIn(reader, value)}
		own.PartHashes, own.PartKeys, own.Parts = partsIn(reader, value, maxParts)
		Merge(&all, &own)
	}
	return all
}

// Merge adds what another reading of the same file has found.
func Merge(all, other *client.FileKeys) {
	all.Parts = max(all.Parts, other.Parts)
	all.Keys = appendNew(all.Keys, other.Keys)
	all.PartHashes = appendNew(all.PartHashes, other.PartHashes)
	all.PartKeys = appendNew(all.PartKeys, other.PartKeys)
}

func appendNew(all, more []string) []string {
	known := slices.Sorted(slices.Values(all))
	for _, text := range more {
		if _, found := slices.BinarySearch(known, text); !found {
			all = append(all, text)
		}
	}
	return all
}

// KeysIn returns every key an extractor finds in value, in each key version and with each
// choice of date.
func KeysIn(reader container.Reader, value []byte) (keys []string) {
	m := msgkey.Message{Value: value}
	outer := reader.OpenOuter(&m)
	layers := [][]byte{m.Value}
	for _, inner := range []*msgkey.Message{m.Enclosed, reader.InspectOuter(&outer).Document} {
		if inner != nil && len(inner.Value) != len(layers[len(layers)-1]) {
			layers = append(layers, inner.Value)
		}
	}

	for _, name := range msgkey.Names() {
		for v := msgkey.Version1; v <= msgkey.CurrentVersion() && name != msgkey.Content; v++ { // the hash is searched anyway
			for _, layer := range layers {
				keys = append(keys, keysOf(layer, name, v)...)
			}
		}
	}
	if d := reader.ReadType(layers[len(layers)-1]); d != nil && d.Type.Numbered() && !d.Several {
		keys = append(keys, msgkey.CurrentVersion().Shorten(d.Key()))
		d.DropYear()                                                                    // as under invoice_date: none
		for _, class := range []string{doctype.Money, doctype.Versions, doctype.Once} { // a rule can move the type
			keys = append(keys, msgkey.CurrentVersion().Shorten(cmp.Or(d.Identity(class).Key, d.Key())))
		}
	}

	slices.Sort(keys)
	return slices.Compact(keys)
}

func keysOf(value []byte, extractor string, v msgkey.Version) (keys []string) {
	for _, date := range []msgkey.InvoiceDate{msgkey.InvoiceDay, msgkey.InvoiceYear, msgkey.InvoiceNoDate} {
		chain, err := msgkey.Options{Version: v, Lenient: true, InvoiceDate: date}.NewChain(extractor)
		if err != nil {
			return nil // it needs a flow's settings
		}
		if found, code := chain.AsAlias().Extract(&msgkey.Message{Value: value}); code == "" {
			keys = append(keys, found.Key, found.KeyWithDate())
			if v == msgkey.CurrentVersion() && slices.Contains(msgkey.DocumentFormats(), extractor) {
				keys = append(keys, cmp.Or(v.Shorten(chain.Identify(&msgkey.Message{Value: value}, &found).Key), found.Key))
			}
		}
		if v < msgkey.Version3 { // no ledger has invoice_date before
			break
		}
	}
	return keys
}
