package processor

import (
	"context"
	"errors"
	"time"

	"dedupledger/ledger"
)

// saver writes committed offsets and output end offsets to the position rows. Replay, reopen, the
// purge and the archive wait for the former, and recovery reads from the latter.
type saver struct {
	*env
	assigned *assignment
	retries  *retries
	router   *router

	saveDue time.Time // of the next save of all partitions
}

// A chunk saves only its own partitions, and only the output end offsets that they have moved. So
// a session also saves all its partitions at intervals, whether it is busy or idle.
const (
	saveEvery = 3 * time.Second
	// After a slow save the interval is this many times its duration, up to saveEveryMax.
	saveRest     = 20
	saveEveryMax = 30 * time.Second

	listTimeout      = 5 * time.Second // for output end offsets; a partition may have no leader
	finalListTimeout = 2 * time.Second // the same at shutdown
)

// save ends every turn, when no batch is in flight. An idle session saves its offsets at once.
func (s *saver) save(stop, work context.Context, idle bool) error {
	for _, p := range s.assigned.parts {
		if p.phase == running {
			p.Drained()
		}
	}
	s.m.lagCollector.settle(s.assigned.parts, idle)
	began := time.Now()
	if began.Before(s.saveDue) || stop.Err() != nil {
		if idle {
			return s.flush(work, false)
		}
		return nil
	}
	listing, cancel := context.WithTimeout(stop, listTimeout)
	defer cancel()
	s.raiseNow(listing)
	if err := s.proc.names.catchUp(listing, s.kafka.adm, s.cfg.Router); err != nil {
		s.log.Debug("refreshing raw topic names failed", "error", err)
	}
	err := s.flush(work, false)
	s.saveDue = time.Now().Add(min(max(saveEvery, saveRest*time.Since(began)), saveEveryMax))
	return err
}

// raiseLast refreshes the output end offsets at shutdown. Otherwise they would
// stay before the last transaction marker, and after retention deleted it recovery
// would report missing outputs.
func (s *saver) raiseLast(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, finalListTimeout)
	defer cancel()
	s.raiseNow(ctx)
}

// raiseNow refreshes the output end offsets. No batch is in flight, so all future outputs come
// after them.
func (s *saver) raiseNow(ctx context.Context) {
	var ps []*part
	for _, p := range s.assigned.parts {
		if p.phase == running {
			ps = append(ps, p)
		}
	}
	if len(ps) == 0 {
		return
	}
	ends, err := s.router.outputEnds(ctx, ps)
	if err != nil {
		s.log.Debug("listing output end offsets failed", "error", err)
		return
	}
	for _, p := range ps {
		p.OutputsListed(ends.refreshed(p))
	}
}

// flush saves the committed offsets that are ahead of their rows. If the ledger
// rejects them, the fencing token has changed or PostgreSQL lost commits, so
// the start offsets are resolved again. last skips that at shutdown.
func (s *saver) flush(ctx context.Context, last bool) error {
	var as []ledger.Advance
	for _, p := range s.assigned.parts {
		if p.phase == running && p.Behind() {
			as = append(as, p.advance(p.Decided()))
		}
	}
	if len(as) == 0 {
		return nil
	}
	s.at("positions gathered")
	err := s.cfg.Ledger.Positions.Flush(ctx, as)
	s.at("positions answered")
	switch {
	case err == nil:
		s.retries.ledgerAnswered()
		for _, p := range s.assigned.parts {
			if p.phase == running {
				p.Saved()
			}
		}
	case last && errors.Is(err, ledger.ErrFenced): // as after every activation of key rules
		s.log.Info("the fencing token changed; the next start reads the committed offsets from Kafka")
	case last:
		s.log.Warn("saving committed offsets to PostgreSQL failed. No data is at risk: the next start reads them from Kafka", "error", err)
	default:
		s.assigned.resync("positions were not flushed")
		s.retries.afterFailure(ctx, "flushing positions", err)
		return fatalOnly(err)
	}
	return nil
}

// flushQuietly saves the committed offsets at a rebalance, also of the partitions that stay: a stop
// may come before they run again. A rejection is expected if the next owner has already written
// its fencing token.
func (s *saver) flushQuietly(ctx context.Context) {
	var as []ledger.Advance
	for _, p := range s.assigned.parts {
		if p.phase == running && p.Unsaved() {
			as = append(as, p.advance(p.Decided()))
		}
	}
	if len(as) == 0 {
		return
	}
	if err := s.cfg.Ledger.Positions.Flush(ctx, as); err != nil {
		s.log.Debug("positions were not flushed at a rebalance", "error", err)
	}
}
