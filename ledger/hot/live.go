package hot

import (
	"context"
	"fmt"

	"dedupledger/ledger"
)

// Live implements ledger.LiveReader in one round trip. Rows may have expired. It leaves out
// imports, whose dedup-id is not cached, and API rows that a Kafka record may have taken over.
func (h *Hot) Live(ctx context.Context, keys []ledger.LiveKey) ([]ledger.LiveRow, error) {
	plain := make([]ledger.Key, len(keys))
	for i := range keys {
		plain[i] = keys[i].Key
	}
	values, err := h.read(ctx, h.bothNames(plain))
	if err != nil {
		return nil, fmt.Errorf("look up %d keys in Redis: %w", len(keys), err)
	}
	rows := make([]ledger.LiveRow, len(keys))
	for i := range keys {
		full := values[2*i]
		if _, reserved := decodeReservation(full); reserved {
			full = full[:valueSize]
		}
		f, ours := newest(full, values[2*i+1])
		switch {
		case !ours, !h.answers(keys[i].Scope, &f):
			continue
		case f.Origin.Ingress == ledger.IngressKafka:
			f.ID = f.Origin.ID()
		case f.Origin.Ingress == ledger.IngressImport, keys[i].Both:
			continue
		}
		rows[i] = ledger.LiveRow{ID: f.ID, FirstSeenAt: f.FirstSeenAt, ExpiresAt: f.ExpiresAt, Hot: true}
	}
	return rows, nil
}
