package processor

import (
	"context"
	"fmt"
	"maps"
	"time"

	"dedupledger/ledger"
	"dedupledger/topics"
)

// rejection records how to route a record that an output topic rejected.
type rejection struct {
	reason    string
	reference bool // dead-letter rejected it too: drop the value and use the current time
}

// isolate handles a transaction that failed because of a record. The batch is then
// redelivered.
func (cl *classifier) isolate(ctx context.Context, b *batch, cause error) error {
	if len(b.items) > 1 {
		cl.narrow.failed(b)
		cl.at("batch halved")
		cl.log.Info("an output topic rejected a record; halving the batch to find it", "records", len(b.items), "error", cause)
		return nil
	}
	it := &b.items[0]
	if cl.rejected[it.reg.Origin].reference {
		// Only a change of topic settings can fix this. The other partitions continue with
		// full batches.
		cl.assigned.block(it.part, blockedDeadLetter, fmt.Sprintf("the dead-letter topic rejects %s even without its value: %v", addressOf(it), cause))
		cl.narrow.forget(it.part)
		return nil
	}
	if err := cl.reject(ctx, b, it, cause); err != nil {
		cl.retries.afterFailure(ctx, "closing the row of a refused record", err)
		return fatalOnly(err)
	}
	cl.narrow.failed(b)
	return nil
}

// reject reroutes a record to dead-letter, or drops its value if it was bound there.
func (cl *classifier) reject(ctx context.Context, b *batch, it *item, cause error) error {
	r := rejection{reason: topics.CodeOutputRejected}
	switch {
	case it.verdict != ledger.Invalid:
		cl.at("refusal to be recorded")
		if err := cl.cfg.Ledger.Registrar.Reject(ctx, it.part.token, it.reg, topics.CodeOutputRejected); err != nil {
			return err
		}
		cl.at("refusal recorded")
		cl.cacheTombstone(b, it)
	case it.observed():
		// The ledger has already counted it as INVALID. Clean rejected it, so it goes to
		// dead-letter and needs a review item.
		cl.at("observed record refused")
		keyless := *it.reg // as its event is stored
		keyless.Keys = nil
		if err := cl.cfg.Ledger.Registrar.Reject(ctx, it.part.token, &keyless, topics.CodeOutputRejected); err != nil {
			return err
		}
	default:
		cl.at("reference chosen")
		r = rejection{reason: it.reason, reference: true}
	}
	cl.rejected[it.reg.Origin] = r
	cl.log.Warn("an output topic rejected a record; sending it to dead-letter", "place", addressOf(it), "reason", r.reason,
		"reference", r.reference, "error", cause)
	return nil
}

// applyRejections turns records that an output refused into INVALID.
func (cl *classifier) applyRejections(items []item) {
	if len(cl.rejected) == 0 {
		return
	}
	for i := range items {
		if r, ok := cl.rejected[items[i].reg.Origin]; ok {
			items[i].verdict, items[i].reason = ledger.Invalid, r.reason
		}
	}
}

// batchCommitted forgets the rejections of a batch.
func (cl *classifier) batchCommitted(b *batch) {
	for i := range b.items {
		delete(cl.rejected, b.items[i].reg.Origin)
	}
	cl.narrow.committed(b)
}

// cacheTombstone writes a tombstone to the cache for a closed row.
func (cl *classifier) cacheTombstone(b *batch, it *item) {
	if it.verdict != ledger.New {
		return
	}
	entries := ledger.CacheEntriesOf([]ledger.Registration{*it.reg}, []ledger.Result{*it.res})
	for i := range entries {
		entries[i].Closed, entries[i].Inserted = true, false
	}
	cl.cfg.Ledger.Cache.Confirm(entries, b.clock)
}

// screen rejects the records that their output topic's settings rule out. It runs
// only from a broker's rejection until the session has caught up, and saves an
// aborted transaction per record.
func (cl *classifier) screen(ctx context.Context, b *batch) error {
	for !cl.narrow.rejectedAt.IsZero() {
		if rejected, err := cl.screenOnce(ctx, b); !rejected || err != nil {
			return err
		}
		// Closed rows change the verdicts and counts of later copies.
		if err := cl.register(ctx, b); err != nil {
			return err
		}
		cl.decide(b.items)
	}
	return nil
}

func (cl *classifier) screenOnce(ctx context.Context, b *batch) (rejected bool, err error) {
	for i := range b.items {
		it := &b.items[i]
		if _, stale := cl.rejected[it.res.Entry.Origin]; stale && it.verdict != ledger.Invalid {
			// Its original was just rejected, so it may be NEW now.
			if err := cl.registerChunks(ctx, b, span{i, i + 1}); err != nil {
				return false, err
			}
			cl.decide(b.items[i : i+1])
		}
		if cause := cl.violation(ctx, b, it); cause != nil {
			if err := cl.reject(ctx, b, it, cause); err != nil {
				return false, err
			}
			rejected = true
		}
	}
	return rejected, nil
}

// violation returns why a broker would reject the item's output, or nil. It rereads
// the topic's settings before it says so, and requires both clocks to agree.
func (cl *classifier) violation(ctx context.Context, b *batch, it *item) error {
	out := cl.output(it)
	if cl.router.layout.Count(out.Topic) == 0 {
		return nil
	}
	cached := cl.kafka.limitsOf(ctx, out.Topic, cl.narrow.rejectedAt)
	if cl.rejected[it.reg.Origin].reference || cached.check(out, time.Now(), cl.kafka.codec) == nil {
		return nil
	}
	return cl.kafka.limitsOf(ctx, out.Topic, b.polled).check(out, b.clock.Postgres.Add(time.Since(b.clock.Local)), cl.kafka.codec)
}

// narrowing bisects a batch to find the record that made a broker reject it. The records are
// fetched again and committed in order, in smaller transactions, until the failed range is done.
//
// Each partition has its own limit, which only falls until its range is done. So the search
// advances in whatever order the partitions are fetched, and slows no other partition down.
type narrowing struct {
	suspects map[topicPartition]suspect
	// rejectedAt is when a broker last rejected a batch; zero once caught up.
	rejectedAt time.Time
	// paces narrow batches for another reason; see classifier_timeout.go.
	paces paces
}

// suspect is a partition that had records in a rejected batch.
type suspect struct {
	end   ledger.Position // of those records
	limit int             // records of a batch that has any of them
}

// failed halves the batches of the partitions in a rejected one.
func (n *narrowing) failed(b *batch) {
	if n.suspects == nil {
		n.suspects = map[topicPartition]suspect{}
	}
	for p, end := range b.ends() {
		n.suspects[p.topicPartition] = suspect{end, max(1, len(b.items)/2)}
	}
	n.rejectedAt = time.Now()
}

// choose returns the size of the next batch, and leaves in buffered only the partitions that it
// may take from: the suspects with the lowest limit. It returns 0 if no suspect has records.
func (n *narrowing) choose(buffered map[topicPartition]int) (limit int) {
	for w, s := range n.suspects {
		lowestSoFar := limit == 0 || s.limit < limit
		if buffered[w] > 0 && lowestSoFar {
			limit = s.limit
		}
	}
	if limit > 0 {
		maps.DeleteFunc(buffered, func(w topicPartition, _ int) bool { return n.suspects[w].limit != limit })
	}
	return limit
}

// committed restores the full batch size of the partitions whose failed range is committed.
func (n *narrowing) committed(b *batch) {
	if n.rejectedAt.IsZero() {
		return
	}
	caughtUp := true
	for p, end := range b.ends() {
		caughtUp = caughtUp && end.Offset+1 >= p.logEnd // a transaction marker may follow
		if !end.Less(n.suspects[p.topicPartition].end) {
			n.forget(p)
		}
	}
	if caughtUp && len(n.suspects) == 0 {
		n.rejectedAt = time.Time{}
	}
}

// forget removes a partition from the search.
func (n *narrowing) forget(p *part) { delete(n.suspects, p.topicPartition) }
