package processor

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/changes"
	"dedupledger/internal/core/kafkarange"
	"dedupledger/ledger"
)

const (
	shortLookBack = 16               // offsets; enough unless a delete is missing or a series is long
	lookBackWait  = 10 * time.Second // for each poll
)

// changeStreams follows the partitions that have Debezium's records.
type changeStreams struct {
	*env
	cluster  *cluster
	router   *router
	findKeys func(context.Context, *part, *batch) error // as the classifier does before completeChanges
}

// completeChanges gives Debezium's records the keys that depend on earlier records. It follows
// chooseKeys, because a tombstone goes by the key that its delete has in the ledger.
func (cs *changeStreams) completeChanges(ctx context.Context, b *batch) error {
	if b.completed {
		return nil
	}
	b.completed = true
	for i := range b.items {
		it := &b.items[i]
		first := it.part.changes == nil && changes.Concerns(it.reg)
		if first {
			it.part.changes = changes.From(it.rec.Offset)
		}
		for back := int64(shortLookBack); it.part.changes != nil && !it.part.changes.Add(it.rec, it.reg); back *= 8 {
			if err := cs.lookBack(ctx, it.part, it.rec.Offset, min(back, changes.MaxLookBack), first); err != nil {
				return fmt.Errorf("reading the changes before %s: %w", addressOf(it), err)
			}
		}
	}
	return cs.keepOrder(ctx, b)
}

// lookBack rebuilds a partition's stream from the raw records before an offset. A partition needs
// that only soon after it has started. Before its first change, the order is restored as well.
func (cs *changeStreams) lookBack(ctx context.Context, p *part, to, back int64, first bool) error {
	bounds, err := cs.cluster.rawBounds(ctx, []*part{p})
	if err != nil {
		return err
	}
	logStart, _, err := bounds.of(p)
	if err != nil {
		return err
	}
	from := max(to-back, logStart.Offset)
	if p.changes = changes.From(from); from == logStart.Offset || back == changes.MaxLookBack {
		p.changes = changes.From(0)
	}
	if first {
		p.order = changes.Order{}
	}
	log, err := cs.proc.openRanges(p.span(from, to))
	if err != nil {
		return err
	}
	defer log.Close()
	for err == nil && !log.Done() {
		var records []*kgo.Record
		if records, err = pollWithin(ctx, log); err == nil {
			err = cs.addEarlier(ctx, p, records, first)
		} else if isCorrupt(err) { // an operator has skipped it, and must not be asked again
			cs.log.Warn("earlier records are unreadable; a tombstone that belongs to them passes", "topic", p.topic, "partition", p.partition, "error", err)
			p.changes = changes.From(0)
			return nil
		}
	}
	return err
}

func pollWithin(ctx context.Context, log *kafkarange.Reader) ([]*kgo.Record, error) {
	ctx, cancel := context.WithTimeout(ctx, lookBackWait)
	defer cancel()
	return log.Poll(ctx)
}

// isCorrupt tells a damaged batch from a failure that passes. The client retries network errors itself.
func isCorrupt(err error) bool {
	if _, ofBroker := errors.AsType[*kerr.Error](err); ofBroker {
		return errors.Is(err, kerr.CorruptMessage)
	}
	return !errors.Is(err, context.Canceled) && !errors.Is(err, context.DeadlineExceeded) && !errors.Is(err, errReaderSilent)
}

// addEarlier gives a partition's stream records from before its start.
func (cs *changeStreams) addEarlier(ctx context.Context, p *part, records []*kgo.Record, withOrder bool) error {
	var b batch
	b.reset(len(records))
	for _, rec := range records {
		b.add(p, rec).reg.Origin = ledger.Origin{
			Ingress: ledger.IngressKafka, Topic: p.id.Topic, Partition: p.partition, Epoch: max(rec.LeaderEpoch, 0), Offset: rec.Offset,
		}
	}
	if err := cs.findKeys(ctx, p, &b); err != nil {
		return err
	}
	for i := range b.items {
		p.changes.Add(b.items[i].rec, b.items[i].reg)
	}
	if !withOrder {
		return nil
	}
	return cs.restoreOrder(ctx, &b)
}
