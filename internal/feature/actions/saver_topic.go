package actions

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/state"
	"dedupledger/internal/feature/audit/records"
	"dedupledger/topics"
)

// rollKey is the key of a tombstone that only makes Kafka start a new segment.
const rollKey = "roll"

// itemsTopic writes to the items topic, and keeps its index in PostgreSQL. The index learns of a record only by
// reading it, so a kill, a restore and a mirror need no steps of their own.
type itemsTopic struct {
	*Saver
	log      state.SavedLog
	progress state.SavedProgress
	producer *kgo.Client // nil until the first write
}

func (s *Saver) itemsTopic(l *topics.Layout) *itemsTopic {
	name := s.cfg.Router.Items()
	id, _ := l.ID(name)
	return &itemsTopic{Saver: s, log: state.SavedLog{Topic: name, Group: s.cfg.Group, TopicID: uuid.UUID(id)}}
}

func (t *itemsTopic) close() {
	if t.producer != nil {
		t.producer.Close()
	}
}

// write needs no transaction, because writing a record twice is harmless.
func (t *itemsTopic) write(ctx context.Context, recs []*kgo.Record) (err error) {
	if len(recs) == 0 {
		return nil
	}
	if t.producer == nil {
		t.producer, err = t.connect(kgo.DefaultProduceTopic(t.log.Topic), kgo.RecordPartitioner(kgo.ManualPartitioner()),
			kgo.DisableIdempotentWrite(), kgo.RecordDeliveryTimeout(kafkaTimeout),
			kgo.ProducerBatchCompression(kgo.Lz4Compression()), kgo.ProducerBatchMaxBytes(records.SavedBatchBytes))
		if err != nil {
			return err
		}
	}

	defer context.AfterFunc(ctx, t.producer.Close)() // only that interrupts records in flight
	if err := t.producer.ProduceSync(ctx, recs...).FirstErr(); err != nil {
		return fmt.Errorf("writing to %s: %w", t.log.Topic, err)
	}
	return nil
}

// index reads the topic up to its end.
func (t *itemsTopic) index(ctx context.Context) error {
	for {
		ranges, err := bounds(ctx, t.log.Topic, t.adm.ListStartOffsets, t.adm.ListEndOffsets)
		if err != nil {
			return err
		}
		t.log.From = ranges[0].From
		t.log.To = ranges[0].To
		t.progress, err = t.Store.FollowSavedTopic(ctx, t.log)
		if err != nil || t.progress.Applied == t.log.To {
			return err
		}

		if err := t.indexRange(ctx, ranges[:1]); err != nil && !errors.Is(err, errStop) {
			return err
		}
	}
}

// indexRange returns errStop if the applied offset changed meanwhile.
func (t *itemsTopic) indexRange(ctx context.Context, ranges []state.Range) error {
	from := t.progress.Applied
	ranges[0].Next = from
	return t.scan(ctx, ranges, receiptBatch, func(recs []*kgo.Record) error {
		page := t.pageOf(recs)
		page.From = from
		page.To = ranges[0].Next
		from = page.To

		applied, err := t.Store.IndexSaved(ctx, page)
		if err == nil && !applied {
			return errStop
		}
		return err
	})
}

// pageOf takes the last record of each key.
func (t *itemsTopic) pageOf(recs []*kgo.Record) *state.SavedPage {
	page := &state.SavedPage{SavedLog: t.log}
	last := map[string]*kgo.Record{}
	for _, rec := range recs {
		last[string(rec.Key)] = rec
		page.Rolled = string(rec.Key) == rollKey
		page.WrittenAt = rec.Timestamp
	}
	if page.Rolled {
		page.WrittenAt = time.Time{}
	}

	for key, rec := range last {
		if rec.Value == nil {
			page.Deleted = append(page.Deleted, key)
		} else if l := records.LabelOf(rec); l != nil && t.cfg.Signature.Owns(l.Signature) {
			l.Key = key
			l.At = state.Address(addressOf(rec))
			page.Parts = append(page.Parts, l.SavedPart)
		}
	}
	return page
}

// roll lets Kafka compact the last records. It never compacts the newest segment, and starts another only when
// a record arrives after the compaction lag.
func (t *itemsTopic) roll(ctx context.Context) error {
	if at := t.progress.WrittenAt; at.IsZero() || time.Since(at) < topics.CompactionLag+time.Minute {
		return nil
	}
	if err := t.write(ctx, []*kgo.Record{{Key: []byte(rollKey)}}); err != nil {
		return err
	}
	return t.index(ctx)
}
