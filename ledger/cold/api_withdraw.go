package cold

import (
	"context"
	"fmt"
	"time"

	"dedupledger/ledger"
	"dedupledger/migrations"
)

const withdrawAnswer = "state, at, first, expires, payload, mode, retry, drift"

// withdrawIfKnown is withdraw for a scope that records of Kafka may feed. It has
// the same dedup_caller check as callFunction.
var (
	withdraw        = newFunction("dedup_withdraw", withdrawAnswer, 5)
	withdrawIfKnown = function{
		name: "dedup_withdraw_known",
		sql:  "select " + withdrawAnswer + " from dedup_withdraw(case dedup_caller(array[$1], array[$6]) when 2 then $1 end, $2, $3, $4, $5) where " + migrations.Guard(),
	}
)

// What dedup_withdraw answers.
const (
	withdrawn       = 1
	withdrawnBefore = 2
	ofAnother       = 3
)

// Withdraw implements ledger.Withdrawer and returns the closed row.
func (l *Ledger) Withdraw(ctx context.Context, w ledger.Withdrawal) (*ledger.Entry, error) {
	p := &params{}
	p.text(w.Key.Scope)
	p.text(w.Key.Key)
	p.int8(w.Key.Digest())
	p.text(w.Client)
	p.text(w.Attempt)
	f := withdraw
	if entry := callerEntry(w.AllowedIngress, w.Shared); entry != "" {
		f = withdrawIfKnown
		p.text(entry)
	}
	var (
		state                int16
		now, first, expires  *time.Time
		payload              []byte
		mode                 *string
		retryCount, drifting *int64
	)
	err := l.call(ctx, f, p, func(r *row) {
		r.scan(&state, &now, &first, &expires, &payload, &mode, &retryCount, &drifting)
	})
	switch {
	case err != nil:
		return nil, err
	case state == ofAnother:
		return nil, fmt.Errorf("withdrawing: %w", ledger.ErrNotYours)
	case state != withdrawn && state != withdrawnBefore:
		return nil, fmt.Errorf("withdrawing: %w", ledger.ErrNotFound)
	}
	e := &ledger.Entry{
		Scope: w.Key.Scope, Key: w.Key.Key,
		Origin:      ledger.Origin{Ingress: ledger.IngressAPI, Client: w.Client, Attempt: w.Attempt},
		FirstSeenAt: first.UTC(), ExpiresAt: expires.UTC(), HashMode: *mode,
		RetryCount: *retryCount, DriftCount: *drifting,
	}
	copy(e.PayloadSHA256[:], payload)
	return e, nil
}
