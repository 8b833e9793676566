package ledger

import (
	"context"
	"errors"
	"slices"
	"time"
)

// reserve reserves keys in Redis and buffers the queued rows. It also buffers rows queued
// by others, which must be written before their duplicates are counted.
func (d *Drain) reserve(ctx context.Context, reservations []Reservation) []ReservationResult {
	results := d.cfg.Queue.Reserve(ctx, reservations)
	d.mu.Lock()
	defer d.mu.Unlock()
	for i := range reservations {
		switch a := &results[i]; {
		case a.StreamID != StreamEntryID{}:
			row := reservations[i].Row
			row.StreamID = a.StreamID
			d.hold(&row)
			d.stats.Reserved++
		case a.Queued != nil:
			if !d.hold(a.Queued) && !a.Own {
				a.Entry = CacheEntry{}
			}
		case a.Full:
			d.stats.Full++
		case a.Err != nil:
			d.miss(reservations[i])
		}
	}
	return results
}

// miss saves a failed reservation for retry. The caller holds d.mu.
func (d *Drain) miss(b Reservation) {
	if !b.Strict {
		d.stats.Failed++
	}
	b.Strict = true
	if len(d.missed) < d.cfg.Buffered {
		d.missed = append(d.missed, b)
	}
}

// retryMissed repeats failed reservations. PostgreSQL decided those requests, and Redis
// would otherwise treat their keys as free.
func (d *Drain) retryMissed(ctx context.Context) {
	d.mu.Lock()
	missed := d.missed
	d.missed = nil
	d.mu.Unlock()
	for reservations := range slices.Chunk(missed, MaxChunk) {
		d.reserve(ctx, reservations)
	}
}

// hold buffers a row and reports whether it fit. The caller holds d.mu.
func (d *Drain) hold(row *Queued) bool {
	at := scopedKey{row.Scope, row.Key}
	if slices.ContainsFunc(d.held[at], row.is) {
		return true
	}
	if d.count >= d.cfg.Buffered {
		return false
	}
	d.held[at] = append(d.held[at], row)
	if d.count++; d.count%MaxChunk == 0 {
		select {
		case d.wake <- struct{}{}:
		default:
		}
	}
	return true
}

func (q *Queued) is(o *Queued) bool { return sameRow(&q.CacheEntry, &o.CacheEntry) }

// all returns a copy of the buffered rows.
func (d *Drain) all() []Queued {
	d.mu.Lock()
	defer d.mu.Unlock()
	rows := make([]Queued, 0, d.count)
	for _, held := range d.held {
		for _, row := range held {
			rows = append(rows, *row)
		}
	}
	return rows
}

// of returns the buffered rows of keys.
func (d *Drain) of(keys []Key) (rows []Queued) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for i := range keys {
		for _, row := range d.held[scopedKey{keys[i].Scope, keys[i].Key}] {
			rows = append(rows, *row)
		}
	}
	return rows
}

// persistScope writes rows to PostgreSQL and only then acknowledges them in Redis.
func (d *Drain) persistScope(ctx context.Context, rows []Queued) error {
	for len(rows) > 0 {
		var chunk []Queued
		chunk, rows = cutChunk(rows)
		if err := d.persistChunk(ctx, chunk); err != nil {
			return err
		}
		// A lost ack is harmless: a sweep redelivers the rows and the insert is idempotent.
		_ = d.cfg.Queue.Acknowledge(ctx, d.release(chunk))
	}
	return nil
}

// cutChunk splits off one statement's rows, at most one per key.
func cutChunk(rows []Queued) (chunk, rest []Queued) {
	n := min(len(rows), MaxChunk)
	chunk, rest = make([]Queued, 0, n), rows[n:]
	taken := make(map[scopedKey]int, n)
	for i := range n {
		row := &rows[i]
		at := scopedKey{row.Scope, row.Key}
		switch j, twice := taken[at]; {
		case !twice:
			taken[at] = len(chunk)
			chunk = append(chunk, *row)
		case !row.is(&chunk[j]):
			rest = append(rest, *row)
		case row.StreamID != StreamEntryID{}:
			chunk[j].StreamID = row.StreamID
		}
	}
	return chunk, rest
}

// persistChunk bisects a rejected chunk and drops the offending row.
func (d *Drain) persistChunk(ctx context.Context, rows []Queued) error {
	local := time.Now()
	answer, err := d.cfg.Cold.Drain(ctx, rows)
	switch {
	case err == nil:
		d.entered(ctx, rows, answer.States)
		d.cfg.Confirm(answer.Entries, Clock{Postgres: answer.Now, Local: local})
		return nil
	case !errors.Is(err, ErrRejected):
		return err
	case len(rows) > 1:
		return errors.Join(d.persistChunk(ctx, rows[:len(rows)/2]), d.persistChunk(ctx, rows[len(rows)/2:]))
	}
	d.note(func(s *DrainStats) { s.Rejected++ })
	d.cfg.Log.ErrorContext(ctx, "PostgreSQL rejected a fast-durability row; the row is dropped", "scope", rows[0].TenantFlow, "error", err)
	return nil
}

func (d *Drain) entered(ctx context.Context, rows []Queued, states []Drained) {
	var n [DrainDoubled + 1]int64
	for _, state := range states {
		n[state]++
	}
	d.note(func(s *DrainStats) { s.Entered, s.Doubled = s.Entered+n[DrainEntered], s.Doubled+n[DrainDoubled] })
	if i := slices.Index(states, DrainDoubled); i >= 0 {
		d.cfg.Log.WarnContext(ctx, "Redis lost keys, so fast-durability requests got NEW twice: run `dedup warm`",
			"count", n[DrainDoubled], "scope", rows[i].TenantFlow)
	}
}

// release removes rows from the buffer and returns their stream entry IDs.
func (d *Drain) release(rows []Queued) (tickets []StreamEntryID) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for i := range rows {
		at := scopedKey{rows[i].Scope, rows[i].Key}
		left := slices.DeleteFunc(d.held[at], rows[i].is)
		d.count -= len(d.held[at]) - len(left)
		if d.held[at] = left; len(left) == 0 {
			delete(d.held, at)
		}
		if rows[i].StreamID != (StreamEntryID{}) {
			tickets = append(tickets, rows[i].StreamID)
		}
	}
	return tickets
}
