package processor

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"dedupledger/ledger"
)

// errAwaitsRecovery means that a batch must be fetched again after another
// partition's recovery.
var errAwaitsRecovery = errors.New("waiting for the recovery of another partition")

// cacheHit is a cache entry for an item's key whose origin is in another partition.
// The fencing check already proves that the item's own partition lacks nothing.
type cacheHit struct {
	item    *item
	origin  ledger.Origin
	expires time.Time
}

// agrees reports whether the registration is consistent with the cache entry.
func (h cacheHit) agrees() bool {
	row := &h.item.res.Entry
	return row.Origin == h.origin || !h.expires.After(row.FirstSeenAt)
}

// dependsOnLostRows reports whether a row that PostgreSQL has lost could change a registered item's
// output. The resend of a committed record is held whatever was lost, because the consumer has it.
// A session knows that only for the item's own partition.
func (it *item) dependsOnLostRows() bool {
	if it.verdict == ledger.Invalid || it.res.Orphan {
		return false
	}
	first := &it.res.Entry.Origin
	inOwnPartition := first.Ingress == ledger.IngressKafka && partitionOfOrigin(*first) == it.part.id
	isCommitted := inOwnPartition && it.part.IsCommitted(first.At())
	return it.verdict != ledger.Seen || !isCommitted
}

// cacheQuery collects keys to look up in the cache, each with its item.
type cacheQuery struct {
	keys      []ledger.Key
	owners    []*item
	anyFormat bool // see ledger.CacheLookup
}

func (q *cacheQuery) add(it *item, keys ...ledger.Key) {
	for _, key := range keys {
		q.keys = append(q.keys, key)
		q.owners = append(q.owners, it)
	}
	q.anyFormat = q.anyFormat || it.reg.Both || it.reg.RecordClock
}

// lookUp returns the hits of a query. A failed lookup has none.
func (ld *lossDetector) lookUp(ctx context.Context, q *cacheQuery) []cacheHit {
	if len(q.keys) == 0 {
		return nil
	}
	found, err := ld.cfg.Ledger.Cache.Lookup(ctx, q.keys, q.anyFormat)
	if err != nil {
		ld.log.Debug("a batch was not compared with the cache", "error", err)
	}
	var hits []cacheHit
	for _, c := range found {
		// API registrations and imports have no outputs to recover from.
		if it := q.owners[c.Index]; c.Origin.Ingress == ledger.IngressKafka && partitionOfOrigin(c.Origin) != it.part.id {
			hits = append(hits, cacheHit{it, c.Origin, c.ExpiresAt})
		}
	}
	return hits
}

// verifyKeys fails if the cache has a key of the batch whose row PostgreSQL has lost.
func (ld *lossDetector) verifyKeys(ctx context.Context, b *batch) error {
	var query cacheQuery
	for i := range b.items {
		query.add(&b.items[i], b.items[i].reg.Keys...)
	}
	_, err := ld.verifyOrigins(ctx, ld.lookUp(ctx, &query))
	return err
}

// verifiedFinder looks up keys for the records of a batch. It fails if the cache has one of those keys,
// and PostgreSQL has lost its row.
type verifiedFinder struct {
	*lossDetector
	batch *batch
}

func (f verifiedFinder) SamePayload(ctx context.Context, lookups []ledger.Lookup) ([]int, error) {
	parts := map[ledger.Partition]*part{}
	for _, run := range runs(f.batch.items) {
		parts[partitionOfOrigin(run[0].reg.Origin)] = run[0].part
	}

	asked := make([]item, len(lookups))
	for i := range lookups {
		asked[i] = item{part: parts[partitionOfOrigin(lookups[i].Origin)], reg: &lookups[i].Registration}
	}
	if err := f.verifyKeys(ctx, &batch{items: asked}); err != nil {
		return nil, err
	}
	return f.cfg.Ledger.Previous.SamePayload(ctx, lookups)
}

// verifyOrigins checks that PostgreSQL has decided the origins of the hits. If not, it
// makes the items' partitions wait and returns errAwaitsRecovery. lost lists the
// items whose wait has timed out.
func (ld *lossDetector) verifyOrigins(ctx context.Context, hits []cacheHit) (lost []*item, err error) {
	if len(hits) == 0 {
		return nil, nil
	}
	all, err := ld.listPositions(ctx)
	if all == nil {
		return nil, err
	}
	now := time.Now()
	for _, h := range hits {
		switch p := h.item.part; {
		case !all.lack(h.origin):
		case ld.stalls.timedOut(all, h.origin, now):
			lost = append(lost, h.item)
		default:
			if len(p.awaits) == 0 {
				ld.log.Warn("Redis knows records that PostgreSQL has lost; waiting for their recovery", "topic", p.topic, "partition", p.partition,
					"lost_topic", ld.proc.names.of(h.origin.Topic), "lost_partition", h.origin.Partition)
			}
			p.awaits, err = append(p.awaits, h.origin), errAwaitsRecovery
		}
	}
	return lost, err
}

const (
	// recoveryPatience is how long a partition waits for another's recovery that makes
	// no progress. It leaves time to replace a dead group member.
	recoveryPatience = time.Minute
	recoveryRecheck  = 500 * time.Millisecond
)

func partitionOfOrigin(o ledger.Origin) ledger.Partition {
	return ledger.Partition{Topic: o.Topic, Partition: o.Partition}
}

// decided returns a partition's decided offset, or zero if it has no row.
func (all positions) decided(id ledger.Partition) ledger.Position {
	if row := all[id]; row != nil {
		return row.Decided
	}
	return ledger.Position{}
}

// lack reports whether a record is beyond its partition's decided offset and may still
// be recovered.
func (all positions) lack(o ledger.Origin) bool {
	row := all[partitionOfOrigin(o)]
	if row == nil {
		return true
	}
	stillFiltered := !row.Retired && !row.Unfiltered
	return stillFiltered && !o.At().Less(row.Decided)
}

// stalls tracks the progress of awaited partitions. An entry outlives its timeout, so
// a partition that nobody recovers delays a session once, not once per batch.
type stalls map[ledger.Partition]stall

// stall is the decided offset of an awaited partition, and since when it is known not to have moved.
type stall struct {
	decided ledger.Position
	since   time.Time
}

// timedOut starts or checks the timer of the origin's partition.
func (s *stalls) timedOut(all positions, o ledger.Origin, now time.Time) bool {
	id := partitionOfOrigin(o)
	if st, ok := (*s)[id]; ok {
		return now.Sub(st.since) >= recoveryPatience
	}
	if *s == nil {
		*s = stalls{}
	}
	(*s)[id] = stall{all.decided(id), now}
	return false
}

// forgetMoved resets the timers of partitions that have made progress.
func (s *stalls) forgetMoved(all positions) {
	maps.DeleteFunc(*s, func(id ledger.Partition, st stall) bool { return all.decided(id) != st.decided })
}

// awaitsRecovery reports whether p must keep waiting for lost records of other
// partitions.
func (ld *lossDetector) awaitsRecovery(p *part, all positions, now time.Time) bool {
	gaveUp := 0
	p.awaits = slices.DeleteFunc(p.awaits, func(o ledger.Origin) bool {
		if all.lack(o) && ld.stalls.timedOut(all, o, now) {
			gaveUp++
			return true
		}
		return !all.lack(o)
	})
	if gaveUp > 0 {
		ld.log.Error("lost records were not recovered in time; their resends will be NEW", "topic", p.topic, "partition", p.partition, "records", gaveUp)
	}
	return len(p.awaits) > 0
}

// mustRecover reports whether p's own row has lost commits. Its recovery does not
// wait, or two partitions could wait for each other.
func mustRecover(g groupOffset, p *part) bool {
	return p.row == nil || p.row.Seq < p.Seq() || decideStart(g, p.row).kind == startRecover
}
