package processor

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"

	"dedupledger/ledger"
)

// checkAliases compares a batch that has aliases with the cache before it is registered.
// Such a record stays NEW while it owns any of its keys, so registering it again would
// correct nothing. The same goes for window_clock: record, where a record without a lost
// original starts a window at another time, and where the cached row is often not the original.
func (cl *classifier) checkAliases(ctx context.Context, b *batch) error {
	if !b.checkFirst {
		return nil
	}
	return cl.losses.verifyKeys(ctx, b)
}

// checkCache compares the verdicts of any other batch with the cache, which may know rows
// that PostgreSQL lost (ARCHITECTURE §9).
func (cl *classifier) checkCache(ctx context.Context, b *batch) error {
	if b.checkFirst {
		return nil
	}
	var query cacheQuery
	for i := range b.items {
		if it := &b.items[i]; it.dependsOnLostRows() {
			query.add(it, it.reg.Keys...)
		}
	}
	conflicts := slices.DeleteFunc(cl.losses.lookUp(ctx, &query), cacheHit.agrees)
	if len(conflicts) == 0 {
		return nil
	}
	lost, err := cl.losses.verifyOrigins(ctx, conflicts)
	if err != nil {
		return err
	}
	for _, it := range lost {
		it.res.Inserted = it.verdict == ledger.New // count the mismatch, although this is a redelivery
	}
	return cl.registerAgain(ctx, b)
}

// registerAgain follows a check of the positions, because a recovery may have finished
// between the registration and that check.
func (cl *classifier) registerAgain(ctx context.Context, b *batch) error {
	first := slices.Clone(b.results)
	if err := cl.register(ctx, b); err != nil {
		return err
	}
	cl.decide(b.items)
	for i := range b.results {
		if res := &b.results[i]; res.Entry.Origin == first[i].Entry.Origin && res.Refused == first[i].Refused && res.Drift == first[i].Drift {
			b.results[i] = first[i] // only the first result says whether the row was inserted
		}
	}
	return nil
}

// checkOriginals finds originals that compaction removed before they were committed:
//
//	A is registered, and the filter crashes before the commit
//	B repeats A under the same record key, and compaction removes A
//	B would be a duplicate of a record that never reaches clean
//
// A batch, with the one that is committing, has every uncommitted record of a partition up to
// its last one. So an earlier original that both lack is gone. A gap makes that row an orphan.
func (cl *classifier) checkOriginals(ctx context.Context, b, committing *batch) error {
	missing := missingOriginals(b)
	if committing != nil {
		committing.removeFrom(missing)
	}
	if len(missing) == 0 {
		return nil
	}
	for place, p := range missing {
		o := ledger.Origin{Epoch: place.epoch, Offset: place.offset}
		if err := cl.assigned.recordGap(ctx, p, ledger.Range{From: o.At(), To: o.Next()}, ledger.GapNoOutput); err != nil {
			return err
		}
	}
	return cl.registerAgain(ctx, b)
}

// rawPlace is the origin of a Kafka record. Without the strings of an API origin, it is quick to hash.
type rawPlace struct {
	topic            ledger.TopicID
	partition, epoch int32
	offset           int64
}

func rawPlaceOf(o *ledger.Origin) rawPlace { return rawPlace{o.Topic, o.Partition, o.Epoch, o.Offset} }

func missingOriginals(b *batch) map[rawPlace]*part {
	missing := map[rawPlace]*part{}
	for i := range b.items {
		it := &b.items[i]
		if it.verdict != ledger.Seen && it.verdict != ledger.Drift {
			continue
		}
		first, own := it.res.Entry.Origin, it.reg.Origin
		samePartition := first.Ingress == own.Ingress && first.Topic == own.Topic && first.Partition == own.Partition
		if samePartition && !it.part.IsCommitted(first.At()) && first.At().Less(own.At()) {
			missing[rawPlaceOf(&first)] = it.part
		}
	}
	b.removeFrom(missing)
	return missing
}

func (b *batch) removeFrom(origins map[rawPlace]*part) {
	for i := 0; i < len(b.items) && len(origins) > 0; i++ {
		delete(origins, rawPlaceOf(&b.items[i].reg.Origin))
	}
}

// Committed corrections are cached like rows, and for the same reason (ARCHITECTURE §9):
//
//	a correction reaches clean, and PostgreSQL loses its event but not its row
//	a copy arrives on another partition before the first has recovered
//	the copy looks like a new payload, and would reach clean too

// correctionKey identifies a correction's row and payload. No message has such a key.
func correctionKey(it *item) ledger.Key {
	row, hash := &it.res.Entry, it.reg.CanonicalSHA256
	if it.reg.HashMode == ledger.HashRaw {
		hash = it.reg.PayloadSHA256
	}
	sum := sha256.Sum256(fmt.Appendf(nil, "%s %d %x", row.Key, row.FirstSeenAt.UnixMicro(), hash))
	return ledger.Key{Scope: row.Scope, Key: fmt.Sprintf("!correction:%x", sum[:16])}
}

// checkCorrections compares the batch's corrections with those in the cache.
func (cl *classifier) checkCorrections(ctx context.Context, b *batch) error {
	var query cacheQuery
	for i := range b.items {
		if it := &b.items[i]; it.correction() {
			query.add(it, correctionKey(it))
		}
	}
	hits := cl.losses.lookUp(ctx, &query)
	if len(hits) == 0 {
		return nil
	}
	if _, err := cl.losses.verifyOrigins(ctx, hits); err != nil {
		return err
	}
	return cl.registerAgain(ctx, b)
}

// cacheEntries returns the entries of a committed batch's keys and corrections.
func (b *batch) cacheEntries() []ledger.CacheEntry {
	entries := ledger.CacheEntriesOf(b.regs, b.results)
	for i := range b.items {
		if it := &b.items[i]; it.correction() {
			key := correctionKey(it)
			entries = append(entries, ledger.CacheEntry{
				Scope: key.Scope, Key: key.Key, Origin: it.reg.Origin, PayloadSHA256: it.reg.PayloadSHA256, HashMode: it.reg.HashMode,
				FirstSeenAt: it.res.Entry.FirstSeenAt, ExpiresAt: it.res.Entry.ExpiresAt, RecordClock: it.reg.RecordClock,
			})
		}
	}
	return entries
}
