package hot

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/redis/go-redis/v9"

	"dedupledger/ledger"
)

const (
	// abandonedAfter is the idle time after which a stream entry is redelivered.
	abandonedAfter = 3 * time.Second
	// queueTimeout bounds a call on the queue, for which no caller of the API waits.
	queueTimeout = 2 * time.Second
	// ackBatchSize entries occupy Redis for about 0.1 ms.
	ackBatchSize = 40
)

// Take implements ledger.Queue. It drains reachable Cluster nodes even if others fail, and
// drops malformed entries.
func (h *Hot) Take(ctx context.Context, most int) (rows []ledger.Queued, queued int64, err error) {
	ctx, cancel := context.WithTimeout(ctx, max(queueTimeout, h.timeout))
	defer cancel()
	calls, queued, err := h.shares(ctx, int64(most))
	var foreign []ledger.StreamEntryID
	for i, cmd := range h.evalAll(ctx, h.take, calls) {
		entries, failed := cmd.StringSlice()
		err = cmp.Or(err, failed)
		for ; len(entries) >= 2; entries = entries[2:] {
			row, is := decodeReservation(entries[1])
			row.StreamID = (ledger.StreamEntryID{Stream: calls[i].keys[0], ID: entries[0]})
			if is {
				rows = append(rows, row)
			} else {
				foreign = append(foreign, row.StreamID)
			}
		}
	}
	if err != nil {
		return rows, queued, fmt.Errorf("take rows from the queue in Redis: %w", err)
	}
	return rows, queued, h.Acknowledge(ctx, foreign)
}

// shares counts all streams and divides room among them, in random order so that none starves.
func (h *Hot) shares(ctx context.Context, room int64) (calls []invocation, queued int64, err error) {
	pipe := h.client.Pipeline()
	lengths := make([]*redis.IntCmd, len(h.streams))
	for i, stream := range h.streams {
		lengths[i] = pipe.XLen(ctx, stream)
	}
	_, err = pipe.Exec(ctx)
	for _, i := range rand.Perm(len(h.streams)) { //nolint:gosec // an order, no secret
		queued += lengths[i].Val()
		if n := min(lengths[i].Val(), room); n > 0 {
			calls = append(calls, invocation{h.streams[i : i+1], []any{n, h.abandoned.Milliseconds()}})
			room -= n
		}
	}
	return calls, queued, err
}

// Acknowledge implements ledger.Queue: it acknowledges and deletes stream entries.
func (h *Hot) Acknowledge(ctx context.Context, entryIDs []ledger.StreamEntryID) error {
	for some := range slices.Chunk(entryIDs, ackBatchSize*len(h.streams)) {
		if err := h.ackBatch(ctx, some); err != nil {
			return err
		}
	}
	return nil
}

func (h *Hot) ackBatch(ctx context.Context, entryIDs []ledger.StreamEntryID) error {
	if h.circuit.isOpen() {
		return ErrCircuitOpen
	}
	ctx, cancel := context.WithTimeout(ctx, h.timeout+time.Duration(len(entryIDs))*perEntry)
	defer cancel()
	ids := map[string][]any{}
	for _, t := range entryIDs {
		ids[t.Stream] = append(ids[t.Stream], t.ID)
	}
	calls := make([]invocation, 0, len(ids))
	for stream, of := range ids {
		calls = append(calls, invocation{[]string{stream}, of})
	}
	for _, cmd := range h.evalAll(ctx, h.ack, calls) {
		if err := cmd.Err(); err != nil {
			return fmt.Errorf("take %d rows off the queue in Redis: %w", len(entryIDs), err)
		}
	}
	return nil
}
