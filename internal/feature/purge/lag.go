package purge

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/base/wait"
	"dedupledger/internal/core/kafkarange"
	"dedupledger/ledger"
)

const (
	kafkaTimeout = 30 * time.Second
	warnEvery    = time.Hour
)

// Positions is the ledger; see cold.PurgeStore.
type Positions interface {
	Horizon(ctx context.Context) (now, horizon time.Time, err error)
	PartitionStates(ctx context.Context) ([]ledger.PartitionState, error)
	CaughtUp(ctx context.Context, group string, at time.Time) error
}

// LagWatch tells the ledger up to when the group has filtered everything, so that the purge
// waits for lag. It notes the ends of the raw partitions, and waits until they are committed.
// Timestamps would not do, because producers choose them.
type LagWatch struct {
	Positions Positions
	Kafka     *kadm.Client
	Reader    []kgo.Opt // of a client that reads raw topics
	Group     string
	IsRaw     func(topic string) bool
	Log       *slog.Logger

	at   time.Time                             // on PostgreSQL's clock
	ends map[ledger.Partition]kafkarange.Range // the logs at that time; nil if none are noted
}

// Run checks after each interval until ctx ends.
func (w *LagWatch) Run(ctx context.Context, interval time.Duration) {
	for warned := time.Now(); wait.For(ctx, interval) == nil; {
		if err := w.Check(ctx); err == nil {
			warned = time.Now()
		} else if time.Since(warned) >= warnEvery {
			w.Log.Warn("the purge is waiting, so the ledger grows", "cause", err)
			warned = time.Now()
		}
	}
}

// Check returns nil if the group has caught up with the noted ends, and otherwise why not.
func (w *LagWatch) Check(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, kafkaTimeout)
	defer cancel()
	now, _, err := w.Positions.Horizon(ctx)
	if err != nil {
		return err
	}
	logs, err := w.logs(ctx)
	if err != nil {
		return err
	}
	if w.ends == nil {
		w.at, w.ends = now, logs
	}
	left, err := w.uncommitted(ctx, logs)
	if err != nil {
		return err
	}
	// A partition of transactional producers ends with a marker, which is never committed.
	reader := append(slices.Clip(w.Reader), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.FetchMaxBytes(1), kgo.FetchMaxPartitionBytes(1))
	err = kafkarange.Each(ctx, left, kafkarange.Options{Client: reader, Batch: 1}, func(r *kgo.Record) error {
		return fmt.Errorf("%s/%d has had unfiltered records since %s", r.Topic, r.Partition, w.at.UTC().Format(time.RFC3339))
	})
	if err != nil {
		return err
	}
	at := w.at
	if w.ends = nil; at.Before(now) {
		w.at, w.ends = now, logs
	}
	return w.Positions.CaughtUp(ctx, w.Group, at)
}

// logs returns the offsets that each raw partition holds, open transactions included.
func (w *LagWatch) logs(ctx context.Context) (map[ledger.Partition]kafkarange.Range, error) {
	all, err := w.Kafka.ListTopics(ctx)
	if err != nil {
		return nil, fmt.Errorf("listing topics: %w", err)
	}
	logs := map[ledger.Partition]kafkarange.Range{}
	raw := slices.DeleteFunc(all.Names(), func(name string) bool { return !w.IsRaw(name) })
	if len(raw) == 0 {
		return logs, nil
	}
	starts, err1 := w.Kafka.ListStartOffsets(ctx, raw...)
	ends, err2 := w.Kafka.ListEndOffsets(ctx, raw...)
	if err := errors.Join(err1, err2, starts.Error(), ends.Error()); err != nil {
		return nil, fmt.Errorf("listing the offsets of the raw topics: %w", err)
	}
	ends.Each(func(end kadm.ListedOffset) {
		logs[ledger.Partition{Topic: ledger.TopicID(all[end.Topic].ID), Partition: end.Partition}] = kafkarange.Range{
			Topic: end.Topic, Partition: end.Partition, From: starts[end.Topic][end.Partition].Offset, To: end.Offset,
		}
	})
	return logs, nil
}

// uncommitted returns the ranges before the noted ends that may still be filtered.
func (w *LagWatch) uncommitted(ctx context.Context, logs map[ledger.Partition]kafkarange.Range) (left []kafkarange.Range, err error) {
	states, err := w.Positions.PartitionStates(ctx)
	if err != nil {
		return nil, err
	}
	committed, others := map[ledger.Partition]int64{}, map[ledger.Partition]bool{}
	for _, s := range states {
		committed[s.Partition] = s.Committed.Offset
		others[s.Partition] = s.Retired || s.Group != w.Group
		if _, listed := logs[s.Partition]; !listed && !others[s.Partition] && !s.Unfiltered {
			return nil, fmt.Errorf("%s/%d is no visible raw partition: grant the ACLs, or give all filters the same topics; if it is gone for good, run dedup topics retire", s.Topic, s.Partition.Partition)
		}
	}
	for p, log := range logs {
		if log.From, log.To = max(log.From, committed[p]), min(log.To, w.ends[p].To); log.From < log.To && !others[p] {
			left = append(left, log)
		}
	}
	return left, nil
}
