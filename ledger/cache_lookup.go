package ledger

import (
	"context"
	"errors"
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

// PartitionCache is an optional part of a cache. With it, the filter can tell that PostgreSQL
// lacks none of the cached records without looking up each.
type PartitionCache interface {
	// NotePartitions adds to the set of partitions that may have entries, and returns the set.
	NotePartitions(ctx context.Context, add []Partition) ([]Partition, error)
}

// NotePartitions implements PartitionCache.
func (t *Tiers) NotePartitions(ctx context.Context, add []Partition) ([]Partition, error) {
	if cache, ok := t.cfg.Hot.(PartitionCache); ok {
		return cache.NotePartitions(ctx, add)
	}
	return nil, errors.ErrUnsupported
}

// Lookup implements CacheLookup. It finds nothing if the cache has no such method.
func (t *Tiers) Lookup(ctx context.Context, keys []Key) ([]CachedOrigin, error) {
	if cache, ok := t.cfg.Hot.(CacheLookup); ok {
		return cache.Lookup(ctx, keys)
	}
	return nil, nil
}
