package ledger

import (
	"context"
	"time"
)

// CachedOrigin is the origin that the cache holds for a key.
type CachedOrigin struct {
	Index     int // of the key in the request
	Origin    Origin
	ExpiresAt time.Time
}

// CacheLookup is an optional part of a cache. The filter uses it to detect commits
// that PostgreSQL has lost.
type CacheLookup interface {
	// Lookup returns the keys that have an entry, within a bounded time. With an error
	// the result may be incomplete.
	Lookup(ctx context.Context, keys []Key) ([]CachedOrigin, error)
}

// Lookup implements CacheLookup. It finds nothing if the cache has no such method.
func (t *Tiers) Lookup(ctx context.Context, keys []Key) ([]CachedOrigin, error) {
	if cache, ok := t.cfg.Hot.(CacheLookup); ok {
		return cache.Lookup(ctx, keys)
	}
	return nil, nil
}
