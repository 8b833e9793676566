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

// linger is how long a key outlives its window, and the last bid for it, where Redis gives
// NEW. PostgreSQL decides in that time. Without it:
//
//	a call meets a fact in its last moment, goes to PostgreSQL and is NEW
//	the next finds the key free in Redis, and is NEW
const linger = time.Minute

// Bid claims free keys and queues their rows, in one pipeline, as ledger.Queue. The
// answers are parallel to the bids.
func (h *Hot) Bid(ctx context.Context, reservations []ledger.Reservation) []ledger.ReservationResult {
	probe, ok := h.circuit.allow()
	if !ok {
		return slices.Repeat([]ledger.ReservationResult{{Err: ErrCircuitOpen}}, len(reservations))
	}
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
		results[i] = parseReservation(&reservations[i], calls[i].keys[1], reply)
	}
	h.circuit.done(ctx, probe, outcome.verdict(len(reservations)))
	return results
}

func (h *Hot) invocationOf(b *ledger.Reservation) invocation {
	var claim []byte
	if !b.Strict {
		claim = encodeClaim(&b.Row, h.ledger)
	}
	key := h.key(b.Row.Scope, b.Row.Key)
	life, room := b.Row.ExpiresAt.Sub(b.Row.FirstSeenAt)+linger, max(1, h.fastQueue/len(h.streams))
	return invocation{[]string{key, h.streamBeside(key)}, []any{claim, life.Milliseconds(), room, linger.Milliseconds()}}
}

// awarded reads the answer of bidSource.
func parseReservation(b *ledger.Reservation, stream, reply string) ledger.ReservationResult {
	if id, won := strings.CutPrefix(reply, "+"); won {
		return ledger.ReservationResult{Ticket: ledger.StreamEntryID{Stream: stream, ID: id}}
	}
	value, held := strings.CutPrefix(reply, "=")
	if !held {
		return ledger.ReservationResult{Full: !b.Strict}
	}
	var a ledger.ReservationResult
	if row, is := decodeClaim(value); is && row.Scope == b.Row.Scope && row.Key == b.Row.Key {
		a.Queued, value = &row, value[:valueSize]
	}
	if f, ours := decode([]byte(value)); ours && !f.Closed {
		f.Scope, f.Key = b.Row.Scope, b.Row.Key
		a.Fact, a.Own = f, f.Origin == Short(b.Row.Origin)
	}
	return a
}

// claimTexts is how many texts stand behind the fact in a claim.
const claimTexts = 6

// encodeClaim is the value of a claim, and of its entry in the stream; nil where the
// row's times are out of range, which leaves the call to PostgreSQL.
func encodeClaim(row *ledger.Queued, ledgerID uuid.UUID) []byte {
	value, err := encode(make([]byte, 0, 3*valueSize), &row.Fact, dedupID(ledgerID, &row.Fact))
	if err != nil {
		return nil
	}
	for _, text := range [claimTexts]string{row.Scope, row.Key, row.Account, row.Source, row.Origin.Client, row.Origin.Attempt} {
		value = append(append(value, 0), text...)
	}
	return value
}

// decodeClaim reads one; false says that it is none.
func decodeClaim(value string) (ledger.Queued, bool) {
	if len(value) <= valueSize {
		return ledger.Queued{}, false
	}
	f, ours := decode([]byte(value[:valueSize]))
	texts := strings.Split(value[valueSize+1:], "\x00")
	if !ours || f.Closed || len(texts) != claimTexts {
		return ledger.Queued{}, false
	}
	f.Scope, f.Key, f.ID = texts[0], texts[1], uuid.Nil
	f.Origin = ledger.Origin{Gate: ledger.IngressAPI, Client: texts[4], Attempt: texts[5]}
	return ledger.Queued{Fact: f, Account: texts[2], Source: texts[3]}, true
}
