package ledger

import (
	"context"
	"errors"
	"time"
)

// batch is a flush and its rows.
type batch struct {
	flush DuplicateFlush
	of    []*bufferedRow
}

// flush writes the buffered duplicates of keys, which are in the lane's scope. Unconfirmed
// batches go first, with their original numbers.
func (r *DuplicateBuffer) flush(ctx context.Context, l *lane, keys []Key) error {
	for left := r.waiting(keys); ; {
		if err := r.sendPending(ctx, l); err != nil {
			return err
		}
		if left <= 0 {
			return nil
		}
		b, n := r.cut(keys, l.lockWait > 0)
		if n == 0 {
			return nil
		}
		l.stuck = append(l.stuck, b)
		left -= n
	}
}

// waiting returns the number of unsent lines for keys.
func (r *DuplicateBuffer) waiting(keys []Key) (n int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.each(keys, func(k *bufferedRow) bool {
		n += len(k.lines)
		return true
	})
	return n
}

// each visits the rows of keys (nil means all with unsent lines) until do returns false.
func (r *DuplicateBuffer) each(keys []Key, do func(*bufferedRow) bool) {
	for e := r.unsent.Front(); keys == nil && e != nil; {
		k, _ := e.Value.(*bufferedRow)
		if e = e.Next(); !do(k) { // do may unlink k
			return
		}
	}
	for i := range keys {
		for _, k := range r.rows[scopedKey{keys[i].Scope, keys[i].Key}] {
			if !do(k) {
				return
			}
		}
	}
}

// sendPending sends queued batches. A rejected batch wrote nothing; it is bisected and the
// offending row dropped.
func (r *DuplicateBuffer) sendPending(ctx context.Context, l *lane) error {
	for len(l.stuck) > 0 {
		b := l.stuck[0]
		first := b.flush.Number == 0
		if first {
			l.number++
			b.flush.Process, b.flush.Number, b.flush.LockWait = l.process, l.number, l.lockWait
		}
		local := time.Now()
		answer, err := r.cfg.Cold.CountDuplicates(ctx, &b.flush)
		switch {
		case err == nil:
			l.stuck = l.stuck[1:]
			r.counted(b, answer, local)
		case first && l.lockWait > 0 && errors.Is(err, ErrLocked): // after an earlier try, it may have been counted
			l.stuck = l.stuck[1:]
			r.giveBack(context.WithoutCancel(ctx), b)
		case errors.Is(err, ErrRejected):
			r.failed()
			l.stuck = l.stuck[1:]
			r.halve(ctx, l, b, err)
		default:
			r.failed()
			return err
		}
	}
	return nil
}

// giveBack lets each scope of a shared batch that wrote nothing flush alone.
func (r *DuplicateBuffer) giveBack(ctx context.Context, b *batch) {
	r.mu.Lock()
	defer r.mu.Unlock()
	keys := make([]Key, len(b.of))
	for i, k := range b.of {
		keys[i], k.lines, k.shared = b.flush.Rows[i].Key, append(b.flush.Rows[i].Lines, k.lines...), false
		r.move(k, &r.unsent)
	}
	r.start(ctx, r.due(keys, r.flushing))
}

func (r *DuplicateBuffer) failed() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.stats.Failed++
}

func (r *DuplicateBuffer) halve(ctx context.Context, l *lane, b *batch, why error) {
	n := len(b.of)
	if n > 1 {
		l.stuck = append([]*batch{
			{flush: DuplicateFlush{Rows: b.flush.Rows[:n/2]}, of: b.of[:n/2]},
			{flush: DuplicateFlush{Rows: b.flush.Rows[n/2:]}, of: b.of[n/2:]},
		}, l.stuck...)
		return
	}
	r.mu.Lock()
	lost := b.release(r)
	r.stats.Lost += lost
	r.mu.Unlock()
	r.cfg.Log.WarnContext(ctx, "PostgreSQL rejected duplicate counts for a cached row; the counts are dropped", "count", lost, "error", why)
}

// release removes a batch from the buffer and returns its number of duplicates.
func (b *batch) release(r *DuplicateBuffer) (repeats int64) {
	for i, k := range b.of {
		lines := b.flush.Rows[i].Lines
		k.pending -= len(lines)
		k.shared = k.shared && b.flush.LockWait == 0
		r.held -= len(lines)
		if k.tick = r.tick; k.pending == 0 {
			r.move(k, &r.idle)
		}
		for j := range lines {
			repeats += lines[j].Count
		}
	}
	return repeats
}

// counted releases a written batch and caches the new counts.
func (r *DuplicateBuffer) counted(b *batch, answer *DuplicateAnswer, local time.Time) {
	entries := make([]CacheEntry, 0, len(b.of))
	now := Clock{Postgres: answer.Now, Local: local}
	r.mu.Lock()
	r.now = now
	r.stats.Flushed += b.release(r)
	for i, k := range b.of {
		if i >= len(answer.Retry) || answer.Retry[i] == 0 {
			continue
		}
		// Add the duplicates answered since the batch was cut.
		since := int64(0)
		for j := range k.lines {
			since += k.lines[j].Count
		}
		k.high = max(k.high, answer.Retry[i]+since)
		f := k.entry
		f.RetryCount = answer.Retry[i]
		entries = append(entries, f)
	}
	r.mu.Unlock()
	r.cfg.Confirm(entries, now)
}

// cut takes the next batch from the buffer and returns its line count. A shared batch leaves
// out the scopes that have a lane by now, because a request may wait there for these lines.
func (r *DuplicateBuffer) cut(keys []Key, shared bool) (b *batch, n int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	most := min(len(keys), MaxChunk)
	b = &batch{of: make([]*bufferedRow, 0, most), flush: DuplicateFlush{Rows: make([]DuplicatedRow, 0, most)}}
	r.each(keys, func(k *bufferedRow) bool {
		if len(k.lines) == 0 || shared && r.lanes[k.entry.Scope] != nil {
			return true
		}
		if len(b.of) == MaxChunk || n >= maxRepeatLines {
			return false
		}
		b.of = append(b.of, k)
		b.flush.Rows = append(b.flush.Rows, DuplicatedRow{
			Key: Key{Scope: k.entry.Scope, Key: k.entry.Key}, FirstSeenAt: k.entry.FirstSeenAt,
			PayloadSHA256: k.entry.PayloadSHA256, Lines: k.lines,
		})
		n += len(k.lines)
		k.lines, k.shared = nil, k.shared || shared
		r.move(k, nil)
		return true
	})
	return b, n
}
