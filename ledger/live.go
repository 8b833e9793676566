package ledger

import (
	"context"
	"time"

	"github.com/google/uuid"
)

// LiveKey is a key to look up without registering it.
type LiveKey struct {
	Key
	Both bool // the ledger scope has a flow with entry: both
	// NotBy is an API client whose rows PostgreSQL leaves out.
	NotBy string
}

// LiveRow identifies a key's live row. It is zero if there is none.
type LiveRow struct {
	ID                     uuid.UUID
	FirstSeenAt, ExpiresAt time.Time
	Hot                    bool // read from the cache
}

// LiveReader returns one LiveRow per key and writes nothing.
type LiveReader interface {
	Live(ctx context.Context, keys []LiveKey) ([]LiveRow, error)
}

// Live looks keys up in the cache, if that is a LiveReader and fresh is false, and the rest
// in store, one ledger scope at a time. Only store can show that a key is unknown.
func (h *HotCaller) Live(ctx context.Context, store LiveReader, keys []LiveKey, fresh bool) ([]LiveRow, error) {
	var rows []LiveRow
	if h.cfg.Hot != nil && !fresh {
		rows, _ = h.cfg.Hot.Live(ctx, keys) // the cache logs its outages
	}
	if rows == nil {
		rows = make([]LiveRow, len(keys))
	}
	now, local, misses := h.clock(), time.Now(), map[string][]int{}
	for i := range keys {
		if !surelyLive(rows[i].FirstSeenAt, rows[i].ExpiresAt, now, local) {
			misses[keys[i].Scope] = append(misses[keys[i].Scope], i)
		}
	}
	for _, indexes := range misses {
		asked := make([]LiveKey, len(indexes))
		for j, i := range indexes {
			asked[j] = keys[i]
		}
		found, err := store.Live(ctx, asked)
		if err != nil {
			return nil, err
		}
		for j, i := range indexes {
			rows[i] = found[j]
		}
	}
	return rows, nil
}
