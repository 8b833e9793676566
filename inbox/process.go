package inbox

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sync/semaphore"
	"golang.org/x/time/rate"

	"dedupledger/inbox/marks"
	"dedupledger/internal/base/library"
)

// maxLostConnections stops a record that itself breaks the connection, for example by
// making its handler outlast idle_in_transaction_session_timeout.
const maxLostConnections = 20

// result is what became of a record, and a metric label.
type result string

const (
	resultHandled   result = "handled"
	resultDuplicate result = "duplicate"
	resultDead      result = "dead"
)

// workers handle the records of one Run or RetryDeadLetters.
type workers struct {
	*Runner
	slots                *semaphore.Weighted
	outage               outage
	storeLog, handlerLog rate.Sometimes
	// producing keeps dead letters in separate batches; together they could exceed the topic's limit.
	producing sync.Mutex
	producer  *kgo.Client
}

func (r *Runner) newWorkers(patience time.Duration) *workers {
	return &workers{
		Runner: r, slots: semaphore.NewWeighted(int64(r.config.Workers)),
		outage:   outage{patience: patience, pause: r.config.MaxBackoff},
		storeLog: rate.Sometimes{Interval: 10 * time.Second}, handlerLog: rate.Sometimes{Interval: time.Minute},
	}
}

func (w *workers) close() {
	if w.producer != nil {
		w.producer.Close()
		w.producer = nil
	}
}

// history is a record's failed attempts.
type history struct {
	tries            int
	handler, lost    failures
	endedTransaction bool
}

// process handles or dead-letters a record. After an error its offset must not be committed.
// The end of ctx prevents further attempts, and the end of work cancels the running one.
func (w *workers) process(ctx, work context.Context, record *kgo.Record) (result, error) {
	m := &Message{ID: header(record, headerID), Record: record, Facts: FactsOf(record)}
	h := history{handler: failures{limit: w.config.MaxAttempts}, lost: failures{limit: max(maxLostConnections, w.config.MaxAttempts)}}
	for {
		start, handled, err := w.attempt(ctx, work, m)
		switch {
		case err == nil && handled:
			w.outage.succeed(start)
			return w.metrics.count(resultHandled), nil
		case err == nil && h.endedTransaction: // the handler committed the mark, and failed afterwards
			return resultDead, w.deadLetter(work, record, "transaction.ended", h.handler.all)
		case err == nil:
			return w.metrics.count(resultDuplicate), nil
		case ctx.Err() != nil || errors.Is(err, ErrNotMigrated):
			return "", err
		}
		if code, attempts := w.charge(m, &h, start, err); attempts > 0 {
			return resultDead, w.deadLetter(work, record, code, attempts)
		}
		if err := sleep(ctx, library.Backoff(h.tries, w.config.MinBackoff, w.config.MaxBackoff)); err != nil {
			return "", err
		}
	}
}

// charge adds a failure to h. If that makes a dead letter, it returns its code and attempts.
func (w *workers) charge(m *Message, h *history, start attemptStart, err error) (code string, attempts int) {
	h.tries++
	h.endedTransaction = h.endedTransaction || errors.Is(err, ErrTransactionEnded)
	w.config.Logger.Debug("inbox attempt failed", "origin", origin(m.Record), "error", err)
	f := &h.handler
	if errors.Is(err, ErrUnavailable) { // not the message's fault, so it costs no attempt
		w.metrics.storeFailures.Inc()
		w.storeLog.Do(func() { w.logUnavailable(err) })
		if f = &h.lost; !errors.Is(err, marks.ErrConnectionLost) {
			return "", 0
		}
	} else {
		w.metrics.handlerFailures.Inc()
	}
	code, permanent := classify(err)
	switch {
	case permanent:
		return code, min(f.all+1, f.limit)
	case w.outage.fail(start, f):
		return code, f.limit
	case f.alone > 0:
		h.tries = f.alone + 1 // an outage's long waits are over
	case f.all >= f.limit:
		w.handlerLog.Do(func() {
			w.config.Logger.Error("inbox handler fails and no record succeeds; waiting", "origin", origin(m.Record), "code", code)
		})
	}
	return "", 0
}

// serviceError is an [ErrUnavailable] from a handler, whose text may quote the payload.
type serviceError struct{ error }

func (e serviceError) Unwrap() error { return e.error }

func fromHandler(err error) error {
	if errors.Is(err, ErrUnavailable) {
		return serviceError{err}
	}
	return err
}

func (w *workers) logUnavailable(err error) {
	if errors.As(err, new(serviceError)) {
		w.config.Logger.Error("inbox handler's service is unavailable; retrying")
	} else {
		w.config.Logger.Error("inbox marks are unavailable; retrying", "error", err)
	}
}

func (w *workers) attempt(ctx, work context.Context, m *Message) (start attemptStart, handled bool, err error) {
	if err := w.slots.Acquire(ctx, 1); err != nil {
		return start, false, err
	}
	defer w.slots.Release(1)
	work, cancel := context.WithTimeout(work, w.config.Timeout)
	defer cancel()
	start = w.outage.start()
	handled, err = w.handle(work, m)
	w.metrics.seconds.Observe(time.Since(start.at).Seconds())
	if err != nil && (w.outage.widespread() || errors.Is(err, ErrUnavailable)) {
		_ = sleep(ctx, w.config.MinBackoff) // keeps the slot, so that many keys do not flood a service that is down
	}
	return start, handled, err
}

func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
