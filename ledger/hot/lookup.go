package hot

import (
	"context"
	"fmt"

	"dedupledger/ledger"
)

// Lookup implements ledger.CacheLookup in one round trip. It obeys the circuit breaker
// but does not feed it: successful reads would hide that a full Redis refuses writes.
func (h *Hot) Lookup(ctx context.Context, keys []ledger.Key, anyFormat bool) (found []ledger.CachedOrigin, err error) {
	if len(keys) == 0 {
		return nil, nil
	}
	if h.circuit.isOpen() {
		return nil, ErrCircuitOpen
	}
	take := func(i int, full, compact string) {
		if e, ours := newest(full, compact); ours && !e.Closed {
			found = append(found, ledger.CachedOrigin{Index: i, Origin: e.Origin, ExpiresAt: e.ExpiresAt})
		}
	}
	var values []string
	if h.onlyCompact && !anyFormat {
		values, err = h.getAll(ctx, h.compactNames(keys))
		for i, value := range values {
			take(i, "", value)
		}
	} else {
		values, err = h.getAll(ctx, h.bothNames(keys))
		for i := range len(values) / 2 {
			take(i, values[2*i], values[2*i+1])
		}
	}
	if err != nil {
		return found, fmt.Errorf("look up %d keys in Redis: %w", len(keys), err)
	}
	return found, nil
}
