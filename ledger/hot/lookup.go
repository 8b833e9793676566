package hot

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/redis/go-redis/v9"

	"dedupledger/ledger"
)

// perLookup extends a lookup's timeout for each key.
const perLookup = 50 * time.Microsecond

// Lookup implements ledger.CacheLookup in one round trip. It obeys the circuit breaker
// but does not feed it: successful reads would hide that a full Redis refuses writes.
func (h *Hot) Lookup(ctx context.Context, keys []ledger.Key) (found []ledger.CachedOrigin, err error) {
	if len(keys) == 0 {
		return nil, nil
	}
	if h.circuit.isOpen() {
		return nil, ErrCircuitOpen
	}
	names := make([]string, len(keys))
	for i := range keys {
		names[i] = h.key(keys[i].Scope, keys[i].Key)
	}
	ctx, cancel := context.WithTimeout(ctx, h.timeout+time.Duration(len(keys))*perLookup)
	defer cancel()
	values, err := h.getAll(ctx, names)
	for i, value := range values {
		text, _ := value.(string)
		if e, ours := decode([]byte(text)); ours && !e.Closed {
			found = append(found, ledger.CachedOrigin{Index: i, Origin: e.Origin, ExpiresAt: e.ExpiresAt})
		}
	}
	if err != nil {
		return found, fmt.Errorf("look up %d keys in Redis: %w", len(keys), err)
	}
	return found, nil
}

// getAll uses MGET, or a pipeline of GETs if the keys span Cluster slots or the ACL
// does not allow MGET.
func (h *Hot) getAll(ctx context.Context, names []string) (values []any, err error) {
	if _, cluster := h.client.(*redis.ClusterClient); !cluster && !h.noMGet.Load() {
		values, err = h.client.MGet(ctx, names...).Result()
		if !redis.IsPermissionError(err) && !redis.HasErrorPrefix(err, "CROSSSLOT") {
			return values, err
		}
		h.noMGet.Store(true)
	}
	pipe := h.client.Pipeline()
	cmds := make([]*redis.StringCmd, len(names))
	for i, name := range names {
		cmds[i] = pipe.Get(ctx, name)
	}
	if _, err = pipe.Exec(ctx); errors.Is(err, redis.Nil) {
		err = nil
	}
	values = make([]any, len(names))
	for i, cmd := range cmds {
		values[i] = cmd.Val()
	}
	return values, err
}
