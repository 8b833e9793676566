package keysearch

import (
	"fmt"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/container"
)

// Batches says what a search by number can miss.
const Batches = "Of a dead letter or a batch that was not split, only the first document numbers are known."

// partsIn returns the hashes and keys of a batch's first parts, and the number of all. A hash finds
// a part under any rules, and a key finds it after the file was saved again.
func partsIn(reader container.Reader, value []byte, limit int) (hashes, keys []string, parts int) {
	batch := reader.Batch(value)
	if batch.Len() > 0 && batch.Refused() != "" {
		return nil, nil, 0
	}
	for i := range min(batch.Len(), limit) {
		part := batch.Part(i)
		hashes, keys = append(hashes, fmt.Sprintf("%x", msgkey.PayloadSHA256(part))), append(keys, messageKey(part)...)
	}
	if batch.Len() == 0 {
		keys = messageKey(reader.Main(value, nil))
	}
	return hashes, keys, batch.Len()
}

// messageKey returns the key under message_level: message, if there is one.
func messageKey(value []byte) []string {
	chain, _ := msgkey.Options{Version: msgkey.CurrentVersion(), Lenient: true, EDIFACTMessages: true, X12Level: msgkey.X12Transactions}.NewChain(msgkey.EDIFACT, msgkey.X12, msgkey.IDoc) // these are valid
	if found, code := chain.Extract(&msgkey.Message{Value: value}); code == "" {
		return []string{found.Key}
	}
	return nil
}
