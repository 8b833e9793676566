package ledger

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// flushWithin flushes and waits no longer than ctx.
func (r *Repeats) flushWithin(ctx context.Context, keys []Key) error {
	return within(ctx, "counting repeats", func() error { return r.flush(ctx, keys) })
}

// flush counts what is held of keys by now; nil is all. What got no answer before goes
// first, under its number.
func (r *Repeats) flush(ctx context.Context, keys []Key) error {
	select {
	case r.turn <- struct{}{}:
		defer func() { <-r.turn }()
	case <-ctx.Done():
		return fmt.Errorf("counting repeats: %w: %w", ErrUnavailable, context.Cause(ctx))
	}
	for left := r.waiting(keys); ; {
		if err := r.sendPending(ctx); err != nil {
			return err
		}
		if left <= 0 {
			return nil
		}
		b, n := r.cut(keys)
		if n == 0 {
			return nil
		}
		r.stuck = append(r.stuck, b)
		left -= n
	}
}

// waiting is how many lines are held of keys that were not sent yet.
func (r *Repeats) waiting(keys []Key) (n int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.each(keys, func(k *bufferedRow) bool {
		n += len(k.lines)
		return true
	})
	return n
}

// each goes through what is kept of keys, nil is all that has lines, until do says enough.
func (r *Repeats) each(keys []Key, do func(*bufferedRow) bool) {
	for e := r.unsent.Front(); keys == nil && e != nil; {
		k, _ := e.Value.(*bufferedRow)
		if e = e.Next(); !do(k) { // which may take k out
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

// again sends what waits. A flush that PostgreSQL refuses has written nothing: it is
// halved, and a refused row by itself is given up.
func (r *Repeats) sendPending(ctx context.Context) error {
	for len(r.stuck) > 0 {
		b := r.stuck[0]
		if b.flush.Number == 0 {
			r.number++
			b.flush.Process, b.flush.Number = r.process, r.number
		}
		local := time.Now()
		answer, err := r.cfg.Cold.Repeat(ctx, &b.flush)
		switch {
		case err == nil:
			r.stuck = r.stuck[1:]
			r.counted(b, answer, local)
		case errors.Is(err, ErrRejected):
			r.failed()
			r.stuck = r.stuck[1:]
			r.halve(ctx, b, err)
		default:
			r.failed()
			return err
		}
	}
	return nil
}

func (r *Repeats) failed() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.stats.Failed++
}

func (r *Repeats) halve(ctx context.Context, b *batch, why error) {
	n := len(b.of)
	if n > 1 {
		r.stuck = append([]*batch{
			{flush: RepeatFlush{Rows: b.flush.Rows[:n/2]}, of: b.of[:n/2]},
			{flush: RepeatFlush{Rows: b.flush.Rows[n/2:]}, of: b.of[n/2:]},
		}, r.stuck...)
		return
	}
	r.mu.Lock()
	lost := b.release(r)
	r.stats.Lost += lost
	r.mu.Unlock()
	r.cfg.Log.WarnContext(ctx, "PostgreSQL rejected duplicate counts for a cached row; the counts are dropped", "count", lost, "error", why)
}

// settle takes the lines of a batch off what is held, and is how many repeats they are.
func (b *batch) release(r *Repeats) (repeats int64) {
	for i, k := range b.of {
		lines := b.flush.Rows[i].Lines
		k.pending -= len(lines)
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

// counted settles a batch, and tells Redis the counts.
func (r *Repeats) counted(b *batch, answer *RepeatAnswer, local time.Time) {
	entries := make([]CacheEntry, 0, len(b.of))
	now := Clock{Postgres: answer.Now, Local: local}
	r.mu.Lock()
	r.now = now
	r.stats.Flushed += b.release(r)
	for i, k := range b.of {
		if i >= len(answer.Retry) || answer.Retry[i] == 0 {
			continue
		}
		// What was answered since is above it.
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

// cut takes lines for a flush, as many as it may have, and says how many.
func (r *Repeats) cut(keys []Key) (b *batch, n int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	b = &batch{}
	r.each(keys, func(k *bufferedRow) bool {
		if len(k.lines) == 0 {
			return true
		}
		if len(b.of) == MaxChunk || n >= maxRepeatLines {
			return false
		}
		b.of = append(b.of, k)
		b.flush.Rows = append(b.flush.Rows, RepeatedRow{
			Key: Key{Scope: k.entry.Scope, Key: k.entry.Key}, FirstSeenAt: k.entry.FirstSeenAt,
			PayloadSHA256: k.entry.PayloadSHA256, Lines: k.lines,
		})
		n += len(k.lines)
		k.lines = nil
		r.move(k, nil)
		return true
	})
	return b, n
}
