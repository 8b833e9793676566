package hot

import (
	"context"
	"errors"
	"fmt"

	"github.com/redis/go-redis/v9"

	"dedupledger/ledger"
)

// Recall gets one cache entry per key in one pipeline. Misses, foreign values, tombstones
// and keys on failed nodes give a zero entry. It returns an error only if every read
// failed.
//
// Entries may be stale: compare ExpiresAt with PostgreSQL's clock. Origins are in Short form.
func (h *Hot) Recall(ctx context.Context, keys []ledger.Key) ([]ledger.CacheEntry, error) {
	entries := make([]ledger.CacheEntry, len(keys))
	if len(keys) == 0 {
		return entries, nil
	}
	probe, ok := h.circuit.allow()
	if !ok {
		return nil, ErrCircuitOpen
	}
	ctx, cancel := context.WithTimeout(ctx, h.timeout)
	defer cancel()
	pipe := h.client.Pipeline()
	cmds := make([]*redis.StringCmd, len(keys))
	for i := range keys {
		cmds[i] = pipe.Get(ctx, h.key(keys[i].Scope, keys[i].Key))
	}
	_, unsent := pipe.Exec(ctx)
	failed, err := h.decodeReplies(cmds, keys, entries, unsent)
	if failed < len(keys) {
		err = nil
	}
	h.circuit.done(ctx, probe, err)
	if err != nil {
		return nil, fmt.Errorf("read %d cache entries from Redis: %w", len(keys), err)
	}
	return entries, nil
}

// decodeReplies checks each command, because Exec returns only the first error.
func (h *Hot) decodeReplies(cmds []*redis.StringCmd, keys []ledger.Key, entries []ledger.CacheEntry, unsent error) (failed int, first error) {
	for i, cmd := range cmds {
		value, err := cmd.Bytes()
		if err == nil && len(value) == 0 && unsent != nil && !errors.Is(unsent, redis.Nil) {
			err = unsent // the connection's login was refused, and only Exec says so
		}
		switch {
		case err == nil:
			if f, ours := decode(value); ours && !f.Closed {
				entries[i] = f
				entries[i].Scope, entries[i].Key = keys[i].Scope, keys[i].Key
			}
		case errors.Is(err, redis.Nil), redis.HasErrorPrefix(err, "WRONGTYPE"): // absent, or foreign
		default:
			failed++
			if first == nil {
				first = err
			}
		}
	}
	return failed, first
}
