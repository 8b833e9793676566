package hot

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"

	"dedupledger/ledger"
)

// linger keeps a fast-durability key past its window and its last reservation, while
// PostgreSQL decides. It prevents this race:
//
//	a request finds an expiring entry and gets NEW from PostgreSQL
//	the next request finds the key free and gets NEW from Redis
const linger = time.Minute

// Reserve implements ledger.Queue: it reserves free keys and queues their rows in one pipeline.
func (h *Hot) Reserve(ctx context.Context, reservations []ledger.Reservation) []ledger.ReservationResult {
	done, err := h.enter(ctx)
	if err != nil {
		return slices.Repeat([]ledger.ReservationResult{{Err: err}}, len(reservations))
	}
	defer h.leave()

	ctx, cancel := context.WithTimeout(ctx, h.timeout+time.Duration(len(reservations)-1)*perEntry)
	defer cancel()
	calls := make([]invocation, len(reservations))
	for i := range reservations {
		calls[i] = h.invocationOf(&reservations[i])
	}
	results, outcome := make([]ledger.ReservationResult, len(reservations)), run{}
	cmds := h.evalAll(ctx, h.reserve, calls)
	for i := range reservations {
		reply, err := cmds[i].Text()
		if err != nil {
			outcome.fail(1, err)
			results[i].Err = fmt.Errorf("reserve a key in Redis: %w", err)
			continue
		}
		results[i] = h.parseReservation(&reservations[i], calls[i].keys[1], reply)
	}
	done(outcome.verdict(len(reservations)))
	return results
}

func (h *Hot) invocationOf(b *ledger.Reservation) invocation {
	var claim []byte
	if !b.Strict {
		claim = encodeReservation(&b.Row, h.ledger)
	}
	key := h.key(b.Row.Scope, b.Row.Key)
	life, room := b.Row.ExpiresAt.Sub(b.Row.FirstSeenAt)+linger, max(1, h.fastQueue/len(h.streams))
	return invocation{[]string{key, h.streamBeside(key)}, []any{claim, life.Milliseconds(), room, linger.Milliseconds()}}
}

// parseReservation parses the reply of reserveSource.
func (h *Hot) parseReservation(b *ledger.Reservation, stream, reply string) ledger.ReservationResult {
	if id, won := strings.CutPrefix(reply, "+"); won {
		return ledger.ReservationResult{StreamID: ledger.StreamEntryID{Stream: stream, ID: id}}
	}
	value, held := strings.CutPrefix(reply, "=")
	if !held {
		return ledger.ReservationResult{Full: !b.Strict}
	}
	var a ledger.ReservationResult
	if row, is := decodeReservation(value); is && row.Scope == b.Row.Scope && row.Key == b.Row.Key {
		a.Queued, value = &row, value[:valueSize]
	}
	if f, ours := decode([]byte(value)); ours && h.answers(b.Row.Scope, &f) {
		f.Scope, f.Key = b.Row.Scope, b.Row.Key
		a.Entry = f
		a.Own = f.Origin == Short(b.Row.Origin)
	}
	return a
}

// claimTexts is the number of strings after the cache entry in a reservation.
const claimTexts = 6

// encodeReservation encodes a reservation and its stream entry. It returns nil for out-of-range
// times, which defers to PostgreSQL.
func encodeReservation(row *ledger.Queued, ledgerID uuid.UUID) []byte {
	value, err := encode(make([]byte, 0, 3*valueSize), &row.CacheEntry, dedupID(ledgerID, &row.CacheEntry))
	if err != nil {
		return nil
	}
	for _, text := range [claimTexts]string{row.Scope, row.Key, row.TenantFlow, row.Source, row.Origin.Client, row.Origin.Attempt} {
		value = append(append(value, 0), text...)
	}
	return value
}

// decodeReservation decodes a reservation and reports whether value is one.
func decodeReservation(value string) (ledger.Queued, bool) {
	if len(value) <= valueSize {
		return ledger.Queued{}, false
	}
	f, ours := decode([]byte(value[:valueSize]))
	texts := strings.Split(value[valueSize+1:], "\x00")
	if !ours || f.Closed || len(texts) != claimTexts {
		return ledger.Queued{}, false
	}
	f.Scope, f.Key, f.ID = texts[0], texts[1], uuid.Nil
	f.Origin = ledger.Origin{Ingress: ledger.IngressAPI, Client: texts[4], Attempt: texts[5]}
	return ledger.Queued{CacheEntry: f, TenantFlow: texts[2], Source: texts[3]}, true
}
