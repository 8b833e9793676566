package keysearch

import (
	"cmp"
	"slices"

	"dedupledger/internal/payload/container"
	"dedupledger/topics/msgkey"
)

// KeysIn returns every key an extractor finds in value, in each key version and with each
// choice of date.
func KeysIn(value []byte) (keys []string) {
	m := msgkey.Message{Value: value}
	outer := container.OpenOuter(&m)
	layers := [][]byte{m.Value}
	for _, inner := range []*msgkey.Message{m.Enclosed, outer.Inspect(container.WithTypes(nil)).Document} {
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
	if d := container.ReadType(nil, layers[len(layers)-1]); d != nil && d.Type.Numbered() && !d.Several {
		keys = append(keys, msgkey.CurrentVersion().Shorten(d.Key()))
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
