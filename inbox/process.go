package inbox

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sync/errgroup"

	"dedupledger/internal/library"
)

// result is what became of a record, and a metric label.
type result string

const (
	resultHandled   result = "handled"
	resultDuplicate result = "duplicate"
	resultDead      result = "dead"
)

// processBatch handles the records of each key in order, and different keys concurrently.
func (r *Runner) processBatch(ctx context.Context, cl *kgo.Client, records []*kgo.Record) error {
	byKey := map[string][]*kgo.Record{}
	for _, record := range records {
		byKey[string(record.Key)] = append(byKey[string(record.Key)], record)
	}
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(r.config.Workers)
	for _, sequence := range byKey {
		group.Go(func() error {
			for _, record := range sequence {
				if _, err := r.process(ctx, cl, record); err != nil {
					return err
				}
			}
			return nil
		})
	}
	return group.Wait()
}

// process handles or dead-letters a record. After an error its offset must not be committed.
func (r *Runner) process(ctx context.Context, cl *kgo.Client, record *kgo.Record) (result, error) {
	m := &Message{ID: header(record, headerID), Record: record}
	for tries, failures := 1, 0; ctx.Err() == nil; tries++ {
		handled, err := r.attempt(ctx, m)
		switch {
		case err == nil && handled:
			return r.metrics.count(resultHandled), nil
		case err == nil:
			return r.metrics.count(resultDuplicate), nil
		case ctx.Err() != nil || errors.Is(err, ErrNotMigrated):
			return "", err
		case errors.Is(err, ErrUnavailable): // not the message's fault, so it costs no attempt
			r.metrics.storeFailures.Inc()
			r.config.Logger.Error("inbox marks are unavailable; retrying", "error", err)
		default:
			failures++
			r.metrics.handlerFailures.Inc()
			code, permanent := classify(err)
			r.config.Logger.Debug("inbox handler failed", "origin", origin(record), "error", err)
			if permanent || failures >= r.config.MaxAttempts {
				return resultDead, r.deadLetter(ctx, cl, record, code, failures)
			}
		}
		_ = sleep(ctx, library.Backoff(tries, r.config.MinBackoff, r.config.MaxBackoff)) // the loop checks ctx
	}
	return "", ctx.Err()
}

func (r *Runner) attempt(ctx context.Context, m *Message) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, r.config.Timeout)
	defer cancel()
	defer func(start time.Time) { r.metrics.seconds.Observe(time.Since(start).Seconds()) }(time.Now())
	return r.handle(ctx, m)
}

func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
