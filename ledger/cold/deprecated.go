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
