package keysearch

import (
	"slices"

	"dedupledger/topics/msgkey"
)

// KeysIn returns every key an extractor finds in value, in each key version, with and without a date.
func KeysIn(value []byte) (keys []string) {
	for _, name := range msgkey.Names() {
		for v := msgkey.Version1; v <= msgkey.Latest && name != msgkey.Content; v++ { // the hash is searched anyway
			chain, err := msgkey.Options{Version: v, Lenient: true}.NewChain(name)
			if err != nil {
				continue // it needs a flow's settings
			}
			if found, code := chain.Extract(&msgkey.Message{Value: value}); code == "" {
				keys = append(keys, found.Key, found.KeyWithDate())
			}
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}
