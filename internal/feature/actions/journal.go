package actions

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/acl"
	"dedupledger/internal/core/installation"
	"dedupledger/internal/core/state"
)

// receipt is a record of the operator topic.
type receipt struct {
	installation.Signature
	Resend   *state.Resend   `json:"resend,omitempty"`
	Replay   *state.Replay   `json:"replay,omitempty"`
	Replayed *state.Replayed `json:"replayed,omitempty"`
}

// receiptBatch is the number of receipts per statement.
const receiptBatch = 500

// restoreSlice is how long one call of Restore works. The next goes on from there.
const restoreSlice = 5 * time.Second

// record encodes a receipt. Compaction keeps the last one of each action.
func (s *Service) record(r receipt) (*kgo.Record, error) {
	r.Signature = s.cfg.Signature
	value, err := json.Marshal(r)
	if err != nil {
		return nil, fmt.Errorf("encoding a receipt: %w", err)
	}
	rec := &kgo.Record{Topic: s.cfg.Router.Operator(), Value: value}
	if r.Resend != nil {
		rec.Key = fmt.Appendf(nil, "%s/%s/%s", r.Group, r.Resend.Kind, r.Resend.ID)
	} else if r.Replayed != nil {
		rec.Key = fmt.Appendf(nil, "%s/replayed/%s", r.Group, r.Replayed.ID)
	} else {
		rec.Key = fmt.Appendf(nil, "%s/%s/%s", r.Group, state.KindReplay, r.Replay.ID)
	}
	return rec, nil
}

// current answers q after copying all receipts written so far to PostgreSQL. It reads up
// to the high watermark, because a committed receipt can lie behind an open transaction.
func (s *Service) current(ctx context.Context, q state.Query) (*state.Snapshot, error) {
	topic := s.cfg.Router.Operator()
	l, err := s.layout(ctx, topic, acl.Read, acl.Write)
	if err != nil {
		return nil, err
	}
	id, _ := l.ID(topic)
	q.Journal = uuid.UUID(id)
	snap, err := s.cfg.Store.Snapshot(ctx, q)
	if err != nil {
		return nil, err
	}
	ranges, err := bounds(ctx, topic, s.adm.ListStartOffsets, s.adm.ListEndOffsets)
	if err != nil {
		return nil, err
	}
	log := ranges[0]
	for truncated := snap.Applied > log.To; truncated || snap.Applied < log.To; truncated = false {
		if truncated || snap.Applied < log.From {
			_, err = s.cfg.Store.Apply(ctx, &state.Receipts{TopicID: q.Journal, From: snap.Applied, To: log.From})
		} else {
			log.Next = snap.Applied
			err = s.copyReceipts(ctx, q.Journal, log)
		}
		if err != nil && !errors.Is(err, errStop) {
			return nil, err
		}
		if snap, err = s.cfg.Store.Snapshot(ctx, q); err != nil {
			return nil, err
		}
	}
	return snap, nil
}

// Restore copies the receipts that the current PostgreSQL server lacks. The filter waits for
// that, or a resend of a released payload could pass after a restore.
func (s *Service) Restore(ctx context.Context) error {
	server, err := s.cfg.Store.Server(ctx)
	if known := s.restoredOn.Load(); err != nil || known != nil && *known == server {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, restoreSlice)
	defer cancel()
	if _, err := s.current(ctx, state.Query{}); err != nil && !isRefused(err) { // without the topic or its ACLs, nothing was sent
		return fmt.Errorf("reading the receipts of releases: %w", err)
	}
	s.restoredOn.Store(&server)
	return nil
}

// copyReceipts returns errStop if the applied offset changed meanwhile.
func (s *Service) copyReceipts(ctx context.Context, topic uuid.UUID, log state.Range) error {
	ranges, from := []state.Range{log}, log.Next
	return s.scan(ctx, ranges, receiptBatch, func(recs []*kgo.Record) error {
		batch := &state.Receipts{TopicID: topic, From: from, To: ranges[0].Next}
		for _, rec := range recs {
			var r receipt
			switch err := json.Unmarshal(rec.Value, &r); {
			case rec.Value == nil: // a tombstone
			case err != nil:
				s.cfg.Log.Warn("skipping a record of the operator topic that is not a receipt", "topic", rec.Topic, "offset", rec.Offset)
			case !s.cfg.Signature.Owns(r.Signature):
			case r.Resend != nil:
				batch.Resends = append(batch.Resends, *r.Resend)
			case r.Replay != nil:
				batch.Replays = append(batch.Replays, *r.Replay)
			case r.Replayed != nil:
				batch.Replayed = append(batch.Replayed, *r.Replayed)
			}
		}
		applied, err := s.cfg.Store.Apply(ctx, batch)
		if err == nil && !applied {
			return errStop
		}
		from = batch.To
		return err
	})
}
