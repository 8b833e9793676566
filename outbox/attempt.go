package outbox

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"

	"dedupledger/internal/base/library"
)

// pause is a failure of the destination.
type pause struct {
	failures         int // before this one
	wait, retryAfter time.Duration
	url              string
}

// attempt sends one message and decides its next status.
func (r *Relay) attempt(ctx context.Context, l *lease) outcome {
	o := outcome{id: l.ID, partner: l.Partner, token: l.Attempt, status: Sent, large: l.large()}
	err := r.send(ctx, l)
	if err == nil {
		if l.Acked {
			o.status = Acked
		}
		r.metrics.sent.Inc()
		return o
	}
	r.metrics.failed.Inc()
	r.config.judge(&o, l, err)
	r.config.Logger.Warn("outbox send failed", "id", o.id, "partner", o.partner, "attempt", o.token, "code", o.code, "status", o.status, "paused", o.pause != nil)
	r.config.Logger.Debug("outbox send error", "id", o.id, "error", err)
	return o
}

// judge fills in the outcome of a failed attempt.
func (c *RelayConfig) judge(o *outcome, l *lease, err error) {
	failure, ok := errors.AsType[*SendError](err)
	if !ok {
		failure = &SendError{}
	}
	retryAfter := min(failure.RetryAfter, maxRetryAfter)
	o.status, o.code = Pending, library.Code(failure.Code, "send.failed")
	o.wait = max(library.Backoff(l.attemptsUsed, c.MinBackoff, c.MaxBackoff), retryAfter)
	if errors.Is(err, context.DeadlineExceeded) && o.code != codeUnreadable {
		o.code = "send.timeout"
	}
	switch {
	case failure.Rejected:
		o.status = Rejected
	case failure.Pause && !failure.Permanent: // the next claim counts the attempts
		limit := min(c.MaxBackoff, max(c.MinBackoff, maxPause))
		o.pause = &pause{
			failures: l.failures, wait: library.Backoff(l.failures+1, c.MinBackoff, limit),
			retryAfter: retryAfter, url: cmp.Or(l.Destination, c.Destination).URL,
		}
	case failure.Permanent || l.attemptsUsed >= c.MaxAttempts:
		o.status = Dead
	}
}

// obeyRetryAfter pauses a partner and those that share its URL, by agreement or through this relay.
const obeyRetryAfter = `
	update dedup_outbox_agreement set retry_after = greatest(retry_after, now() + $2::interval), pause_code = $3
	where partner in (
		select partner from dedup_outbox_agreement
		where partner = $1 or url = nullif($4, '') or $5 and url || dir || topic = '' and ($6::text[] is null or partner = any($6))
		for update skip locked)`

func (r *Relay) queuePause(batch *pgx.Batch, o outcome) {
	p, c := o.pause, &r.config
	batch.Queue(`select dedup_outbox_pause($1, $2, $3, $4, $5)`, o.id, o.token, p.failures, o.code, p.wait)
	if p.retryAfter > 0 {
		batch.Queue(obeyRetryAfter, o.partner, p.retryAfter, o.code, p.url, p.url != "" && p.url == c.Destination.URL, c.Partners)
	}
}

const codeUnreadable = "payload.unreadable"

func (r *Relay) send(ctx context.Context, l *lease) (err error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), r.config.Lease/4*3)
	defer cancel()
	defer func() {
		if v := recover(); v != nil {
			err = &SendError{Code: "send.panic", Err: fmt.Errorf("%v\n%s", v, debug.Stack())}
		}
	}()
	if l.large() > 0 {
		if err := r.load(ctx, l); err != nil {
			return &SendError{Code: codeUnreadable, Pause: true, Err: err}
		}
	}
	return r.sender.Send(context.WithValue(ctx, outboxKey{}, r.pool), &l.Delivery)
}

// loadPayload returns pieces, so that the driver buffers no second copy. It decompresses the value once.
const loadPayload = `
	select substr(p, start, 256 << 10)
	from (select payload || '' as p from dedup_outbox where id = $1 offset 0) m, generate_series(1, length(p), 256 << 10) start`

// load reads a payload that the claim left out.
func (r *Relay) load(ctx context.Context, l *lease) error {
	select {
	case r.loads <- struct{}{}:
		defer func() { <-r.loads }()
	case <-ctx.Done():
		return ctx.Err()
	}
	rows, _ := r.pool.Query(ctx, loadPayload, l.ID) // ForEachRow returns the error
	l.Payload = make([]byte, 0, l.size)
	var piece pgtype.DriverBytes
	_, err := pgx.ForEachRow(rows, []any{&piece}, func() error {
		l.Payload = append(l.Payload, piece...)
		return nil
	})
	if err == nil && len(l.Payload) != l.size {
		return fmt.Errorf("read %d of %d bytes", len(l.Payload), l.size)
	}
	return err
}
