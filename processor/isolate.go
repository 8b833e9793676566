package processor

import (
	"context"
	"fmt"
	"time"

	"dedupledger/ledger"
)

// reasonOutputRejected is the code of a record that an output topic refused.
const reasonOutputRejected = "output.rejected"

// rejection records how to route a record that an output topic rejected.
type rejection struct {
	reason    string
	reference bool // dead-letter rejected it too: drop the value and use the current time
}

// narrowing bisects a batch to find the record that made a broker reject it. The
// records are fetched again and committed in order, in smaller transactions, until
// the failed range is done.
type narrowing struct {
	size     int
	suspects map[*part]ledger.Position // end of the failed range
	// rejectedAt is when a broker last rejected a batch; zero once caught up.
	rejectedAt time.Time
}

// limit is how many records the next poll may take.
func (n *narrowing) limit(full int) int {
	if n.size == 0 {
		return full
	}
	return min(n.size, full)
}

// failed narrows to half of a batch that was refused.
func (n *narrowing) failed(b *batch) {
	n.size = max(1, len(b.items)/2)
	n.suspects, n.rejectedAt = b.ends(), time.Now()
}

// committed restores the full batch size once the failed range is committed.
func (n *narrowing) committed(b *batch) {
	if n.rejectedAt.IsZero() {
		return
	}
	caughtUp := true
	for p, end := range b.ends() {
		caughtUp = caughtUp && end.Offset+1 >= p.logEnd // a transaction marker may follow
		if suspect, ok := n.suspects[p]; ok && !end.Less(suspect) {
			n.forget(p)
		}
	}
	if caughtUp && n.size == 0 {
		n.rejectedAt = time.Time{}
	}
}

// forget removes a partition from the search.
func (n *narrowing) forget(p *part) {
	delete(n.suspects, p)
	if len(n.suspects) == 0 {
		n.size = 0
	}
}

// isolate handles a transaction that failed because of a record. The batch is then
// redelivered.
func (s *session) isolate(ctx context.Context, b *batch, cause error) error {
	if len(b.items) > 1 {
		s.narrow.failed(b)
		s.at("batch halved")
		s.log.Info("an output topic rejected a record; halving the batch to find it", "records", len(b.items), "error", cause)
		return nil
	}
	it := &b.items[0]
	if s.rejected[it.reg.Origin].reference {
		// Only a change of topic settings can fix this. The other partitions continue with
		// full batches.
		s.block(it.part, blockedDeadLetter, fmt.Sprintf("the dead-letter topic rejects %s even without its value: %v", s.addressOf(it), cause))
		s.narrow.forget(it.part)
		return nil
	}
	if err := s.reject(ctx, b, it, cause); err != nil {
		s.afterFailure(ctx, "closing the row of a refused record", err)
		return fatalOnly(err)
	}
	s.narrow.failed(b)
	return nil
}

// reject reroutes a record to dead-letter, or drops its value if it was bound there.
func (s *session) reject(ctx context.Context, b *batch, it *item, cause error) error {
	r := rejection{reason: reasonOutputRejected}
	switch {
	case it.verdict != ledger.Invalid:
		s.at("refusal to be recorded")
		if err := s.cfg.Ledger.Registrar.Reject(ctx, it.part.token, it.reg, reasonOutputRejected); err != nil {
			return err
		}
		s.at("refusal recorded")
		s.cacheTombstone(b, it)
	case it.observed():
		// The ledger has already counted it as INVALID. Clean rejected it, so it goes to
		// dead-letter.
		s.at("observed record refused")
	default:
		s.at("reference chosen")
		r = rejection{reason: it.reason, reference: true}
	}
	s.rejected[it.reg.Origin] = r
	s.log.Warn("an output topic rejected a record; sending it to dead-letter", "place", s.addressOf(it), "reason", r.reason,
		"reference", r.reference, "error", cause)
	return nil
}

// applyRejections turns records that an output refused into INVALID.
func (s *session) applyRejections(items []item) {
	if len(s.rejected) == 0 {
		return
	}
	for i := range items {
		if r, ok := s.rejected[items[i].reg.Origin]; ok {
			items[i].verdict, items[i].reason = ledger.Invalid, r.reason
		}
	}
}

// cacheTombstone writes a tombstone to the cache for a closed row.
func (s *session) cacheTombstone(b *batch, it *item) {
	if it.verdict != ledger.New {
		return
	}
	entries := ledger.CacheEntriesOf([]ledger.Registration{*it.reg}, []ledger.Result{*it.res})
	for i := range entries {
		entries[i].Closed, entries[i].Inserted = true, false
	}
	s.cfg.Ledger.Memory.Confirm(entries, b.clock)
}
