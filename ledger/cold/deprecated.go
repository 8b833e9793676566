package cold

import (
	"context"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	"dedupledger/ledger"
)

// Settle is the former name of [Ledger.Repair].
//
// Deprecated: Use Repair.
func (l *Ledger) Settle(ctx context.Context, a ledger.Action, changes []ledger.Change) error {
	return l.Repair(ctx, a, changes)
}

// Standings is the former name of [Ledger.PartitionStates].
//
// Deprecated: Use PartitionStates.
func (l *Ledger) Standings(ctx context.Context) ([]ledger.PartitionState, error) {
	return l.PartitionStates(ctx)
}

// HoldLookOut is the former name of [Ledger.AcquireMonitorLease].
//
// Deprecated: Use AcquireMonitorLease.
func (l *Ledger) HoldLookOut(ctx context.Context, holder uuid.UUID, lease time.Duration) (seen *ledger.LoopMonitorState, now time.Time, held bool, err error) {
	return l.AcquireMonitorLease(ctx, holder, lease)
}

// KeepLookOut is the former name of [Ledger.SaveMonitorState].
//
// Deprecated: Use SaveMonitorState.
func (l *Ledger) KeepLookOut(ctx context.Context, holder uuid.UUID, seen *ledger.LoopMonitorState) error {
	return l.SaveMonitorState(ctx, holder, seen)
}

// YieldLookOut is the former name of [Ledger.ReleaseMonitorLease].
//
// Deprecated: Use ReleaseMonitorLease.
func (l *Ledger) YieldLookOut(ctx context.Context, holder uuid.UUID) error {
	return l.ReleaseMonitorLease(ctx, holder)
}

// FactsIn is the former name of [Ledger.CacheEntriesIn].
//
// Deprecated: Use CacheEntriesIn.
func (l *Ledger) FactsIn(ctx context.Context, in ledger.PageRange, scopes []string) (*ledger.CacheBatch, error) {
	return l.CacheEntriesIn(ctx, in, scopes)
}

// AskRules is the former name of [QueryRules].
//
// Deprecated: Use QueryRules.
func AskRules(ctx context.Context, conn *pgx.Conn) (ledger.Rules, error) {
	return QueryRules(ctx, conn)
}

// AskStandby is the former name of [QueryStandby].
//
// Deprecated: Use QueryStandby.
func AskStandby(ctx context.Context, conn Querier) (Standby, error) {
	return QueryStandby(ctx, conn)
}

// CloseReviewsAgain is [ActionStore.CloseReviews].
//
// Deprecated: Copies of a released payload no longer open review items.
func (s ActionStore) CloseReviewsAgain(ctx context.Context, _ ...uuid.UUID) error {
	return s.CloseReviews(ctx)
}

// Passed reports whether the payload of r is a correction of the row that had key k from
// the time first.
//
// Deprecated: Use [ActionStore.Held], which knows every kind of delivery.
func (s ActionStore) Passed(ctx context.Context, k ledger.Key, first time.Time, r *ledger.Registration) (passed bool, err error) {
	const sql = `
select exists (
    select from dedup_ledger d, dedup_delivered_1(d.scope, coalesce(d.alias_of, d.key), d.first_seen_at, $5, $6, $7) e
    where d.scope = $1 and d.key = $2 and d.h = $3 and d.first_seen_at = $4 and e.how = 'correction')`
	if err := s.read(ctx, "waiting for registrations", `select from dedup_scope s where s.scope = $1 for share`, []any{k.Scope}); err != nil {
		return false, err
	}
	args := []any{k.Scope, k.Key, k.Digest(), first, r.PayloadSHA256[:], r.HashMode, r.CanonicalSHA256[:]}
	err = s.read(ctx, "looking up corrections", sql, args, &passed)
	return passed, err
}
