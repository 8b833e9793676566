package hot

import (
	"context"
	"fmt"

	"dedupledger/ledger"
)

// GetEntries gets one format 1 entry per key in one round trip. Misses, foreign values, tombstones,
// outdated entries and keys on failed nodes give a zero entry. It returns an error only if every
// read failed.
//
// Entries may be stale: compare ExpiresAt with PostgreSQL's clock. Origins are in Short form.
func (h *Hot) GetEntries(ctx context.Context, keys []ledger.Key) ([]ledger.CacheEntry, error) {
	names := make([]string, len(keys))
	for i := range keys {
		names[i] = h.key(keys[i].Scope, keys[i].Key)
	}
	values, err := h.read(ctx, names)
	if err != nil {
		return nil, fmt.Errorf("read %d cache entries from Redis: %w", len(keys), err)
	}
	entries := make([]ledger.CacheEntry, len(keys))
	for i, value := range values {
		entries[i] = h.entryOf(keys[i], value)
	}
	return entries, nil
}

// entryOf decodes a key's value. The entry is zero unless it may stand for its row.
func (h *Hot) entryOf(key ledger.Key, value string) ledger.CacheEntry {
	f, ours := decode([]byte(value))
	if !ours || !h.answers(key.Scope, &f) {
		return ledger.CacheEntry{}
	}
	f.Scope, f.Key = key.Scope, key.Key
	return f
}

// Get reads one cache entry of either format and reports whether it exists. Callers must
// check Closed and compare ExpiresAt with PostgreSQL's clock. The origin is in Short form.
func (h *Hot) Get(ctx context.Context, scope, key string) (ledger.CacheEntry, bool, error) {
	values, err := h.read(ctx, h.bothNames([]ledger.Key{{Scope: scope, Key: key}}))
	if err != nil {
		return ledger.CacheEntry{}, false, fmt.Errorf("read a cache entry from Redis: %w", err)
	}
	f, ours := newest(values[0], values[1])
	if ours {
		f.Scope, f.Key = scope, key
	}
	return f, ours, nil
}
