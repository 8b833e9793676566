package hot

import (
	"context"
	"fmt"

	"dedupledger/ledger"
)

// Lookup implements ledger.CacheLookup in one round trip. It obeys the circuit breaker
// but does not feed it: successful reads would hide that a full Redis refuses writes.
func (h *Hot) Lookup(ctx context.Context, keys []ledger.Key) (found []ledger.CachedOrigin, err error) {
	if len(keys) == 0 {
		return nil, nil
	}
	if h.circuit.isOpen() {
		return nil, ErrCircuitOpen
	}
	values, err := h.getAll(ctx, h.bothNames(keys))
	for i := range len(values) / 2 {
		if e, ours := newest(values[2*i], values[2*i+1]); ours && !e.Closed {
			found = append(found, ledger.CachedOrigin{Index: i, Origin: e.Origin, ExpiresAt: e.ExpiresAt})
		}
	}
	if err != nil {
		return found, fmt.Errorf("look up %d keys in Redis: %w", len(keys), err)
	}
	return found, nil
}
