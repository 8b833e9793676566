package processor

import (
	"context"
	"time"

	"dedupledger/ledger"
)

// screen rejects the records that their output topic's settings rule out. It runs
// only from a broker's rejection until the session has caught up, and saves an
// aborted transaction per record.
func (s *session) screen(ctx context.Context, b *batch) error {
	for !s.narrow.rejectedAt.IsZero() {
		if rejected, err := s.screenOnce(ctx, b); !rejected || err != nil {
			return err
		}
		// Closed rows change the verdicts and counts of later copies.
		if err := s.register(ctx, b); err != nil {
			return err
		}
		s.decide(b.items)
	}
	return nil
}

func (s *session) screenOnce(ctx context.Context, b *batch) (rejected bool, err error) {
	for i := range b.items {
		it := &b.items[i]
		if _, stale := s.rejected[it.res.Entry.Origin]; stale && it.verdict != ledger.Invalid {
			// Its original was just rejected, so it may be NEW now.
			if err := s.registerChunk(ctx, b, i, i+1); err != nil {
				return false, err
			}
			s.decide(b.items[i : i+1])
		}
		if cause := s.violation(ctx, b, it); cause != nil {
			if err := s.reject(ctx, b, it, cause); err != nil {
				return false, err
			}
			rejected = true
		}
	}
	return rejected, nil
}

// violation returns why a broker would reject the item's output, or nil. It rereads
// the topic's settings before it says so, and requires both clocks to agree.
func (s *session) violation(ctx context.Context, b *batch, it *item) error {
	out := s.output(it)
	if s.layout.Count(out.Topic) == 0 {
		return nil
	}
	cached := s.kafka.limitsOf(ctx, out.Topic, s.narrow.rejectedAt)
	if s.rejected[it.reg.Origin].reference || cached.check(out, time.Now(), s.kafka.codec) == nil {
		return nil
	}
	return s.kafka.limitsOf(ctx, out.Topic, b.polled).check(out, b.clock.Postgres.Add(time.Since(b.clock.Local)), s.kafka.codec)
}
