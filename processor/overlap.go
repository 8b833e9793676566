package processor

import (
	"cmp"
	"context"
	"time"
)

const (
	overlapFor  = time.Second           // then the turn ends, so that rebalances and retries get theirs
	overlapPoll = 20 * time.Millisecond // limits each wait of a poll that keeps a transaction open
)

// processAll processes a batch. In a backlog it goes on with the next ones, and judges each
// while the one before it commits. No transaction is open when it returns.
func (s *session) processAll(stop, work context.Context, b *batch) error {
	owned, cancel := s.kafka.during(work)
	defer cancel()
	s.overlapUntil = time.Now().Add(overlapFor)
	for {
		err := s.process(stop, work, owned, b)
		if s.committing == nil {
			return err
		}
		s.state.moved()
		if b, err = s.pollAhead(stop); b == nil {
			_, failed := s.awaitCommit(work)
			return cmp.Or(failed, err)
		}
	}
}

// mayOverlap reports whether the next batch may be judged while b commits. Several sessions
// overlap each other instead. Two batches must fit in the memory of one.
func (s *session) mayOverlap(stop context.Context, b *batch) bool {
	return s.cfg.Sessions == 1 && s.cfg.Parallel > 1 && b.backlog && b.bytes <= s.kafka.budget.Share()/2 &&
		s.narrow.rejectedAt.IsZero() && !s.anyPending() && stop.Err() == nil && time.Now().Before(s.overlapUntil)
}

func (s *session) commitInBackground(work context.Context, t *transaction) {
	t.polled, t.ended, s.committing = make(chan struct{}), make(chan struct{}), t
	s.background.Go(func() {
		defer close(t.ended)
		s.commit(work, t)
	})
}

// pollAhead polls while the open transaction produces; franz-go forbids it during the commit.
// It returns nil if there is nothing to judge.
func (s *session) pollAhead(stop context.Context) (*batch, error) {
	defer close(s.committing.polled)
	b := &s.batches[0]
	if b == s.committing.b {
		b = &s.batches[1]
	}
	wait := min(overlapPoll, s.cfg.BatchWait)
	if err := s.fill(b, time.Now(), s.kafka.poll(stop, s.batchLimit(), s.kafka.budget.Share()/2, wait, wait)); err != nil {
		return nil, err
	}
	for _, p := range s.parts {
		if len(p.cut) > 0 { // the next turn finds the gap again, and records it
			s.resync("a log was truncated")
			return nil, nil //nolint:nilnil // nothing to judge
		}
	}
	if len(b.items) == 0 {
		return nil, nil //nolint:nilnil // nothing to judge
	}
	return b, nil
}

// awaitCommit concludes the transaction in the background, if there is one. After false, the
// batch that was polled behind it must be dropped.
func (s *session) awaitCommit(work context.Context) (done bool, err error) {
	t := s.committing
	if t == nil {
		return true, nil
	}
	<-t.ended
	s.committing = nil
	done, err = s.conclude(work, t)
	s.report(t.b)
	if done {
		t.b.reset(0)
		s.arena.Reset()
	}
	return done, err
}

func (s *session) reportUnlessCommitting(b *batch) {
	if s.committing == nil || s.committing.b != b {
		s.report(b)
	}
}
