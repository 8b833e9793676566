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

// CacheLookup lets the filter detect commits that PostgreSQL has lost.
type CacheLookup interface {
	// Lookup returns the keys that have an entry, within a bounded time. With an error
	// the result may be incomplete. Set anyFormat if a key is shared with the API, or its
	// window is on the records' clock: only such entries can be too large for the short format.
	Lookup(ctx context.Context, keys []Key, anyFormat bool) ([]CachedOrigin, error)
}

// Lookup implements CacheLookup. It finds nothing without a cache.
func (t *Tiers) Lookup(ctx context.Context, keys []Key, anyFormat bool) ([]CachedOrigin, error) {
	if t.cfg.Hot == nil {
		return nil, nil
	}
	return t.cfg.Hot.Lookup(ctx, keys, anyFormat)
}
