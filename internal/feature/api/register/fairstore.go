package register

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"dedupledger/internal/feature/api/fair"
	"dedupledger/ledger"
)

// fairStore shares PostgreSQL's connections among tenants. A ledger scope gets one connection,
// because more would wait for its lock. So does each client for its shared statements.
type fairStore struct {
	Store
	slots  *fair.Limiter
	locked *atomic.Int64 // counts the shared statements that met a locked scope
}

func newFairStore(s Store, connections int) fairStore {
	return fairStore{s, fair.NewLimiter(connections), new(atomic.Int64)}
}

func inTurn[In, Out any](ctx context.Context, s fairStore, scope string, do func(context.Context, In) (*Out, error), in In) (*Out, error) {
	release, err := s.slots.Acquire(ctx, ledger.Tenant(scope), scope)
	if err != nil {
		return nil, fmt.Errorf("waiting for a connection for %s: %w: %w: %w", scope, ledger.ErrUnavailable, ledger.ErrNotWritten, err)
	}
	defer release()
	return do(ctx, in)
}

// RegisterRequests implements ledger.Caller.
func (s fairStore) RegisterRequests(ctx context.Context, requests []ledger.Request) (*ledger.Response, error) {
	if requests[0].LockWait == 0 {
		return inTurn(ctx, s, requests[0].Keys[0].Scope, s.Store.RegisterRequests, requests)
	}
	client, before := "client "+requests[0].Origin.Client, s.locked.Load() // no tenant or scope has a space
	release, err := s.slots.Acquire(ctx, client, client)
	if err != nil {
		return nil, fmt.Errorf("waiting for a connection for %s: %w: %w: %w", client, ledger.ErrUnavailable, ledger.ErrNotWritten, err)
	}
	defer release()
	if s.locked.Load() != before { // or the queued statements would each wait for that scope in turn
		return nil, ledger.ErrLocked
	}
	answer, err := s.Store.RegisterRequests(ctx, requests)
	if errors.Is(err, ledger.ErrLocked) {
		s.locked.Add(1)
	}
	return answer, err
}

// Withdraw implements ledger.Withdrawer.
func (s fairStore) Withdraw(ctx context.Context, w ledger.Withdrawal) (*ledger.Entry, error) {
	return inTurn(ctx, s, w.Key.Scope, s.Store.Withdraw, w)
}

// CountDuplicates implements ledger.DuplicateCounter.
func (s fairStore) CountDuplicates(ctx context.Context, f *ledger.DuplicateFlush) (*ledger.DuplicateAnswer, error) {
	if f.LockWait > 0 {
		return inTurn(ctx, s, "shared counts", s.Store.CountDuplicates, f)
	}
	return inTurn(ctx, s, f.Rows[0].Key.Scope, s.Store.CountDuplicates, f)
}

// Drain implements ledger.Drainer.
func (s fairStore) Drain(ctx context.Context, rows []ledger.Queued) (*ledger.DrainAnswer, error) {
	return inTurn(ctx, s, rows[0].Scope, s.Store.Drain, rows)
}

// Live implements ledger.LiveReader. A tenant's lookups take turns on one connection, so they
// neither wait for a scope lock nor crowd out registrations.
func (s fairStore) Live(ctx context.Context, keys []ledger.LiveKey) ([]ledger.LiveRow, error) {
	tenant := ledger.Tenant(keys[0].Scope)
	release, err := s.slots.Acquire(ctx, tenant, tenant)
	if err != nil {
		return nil, fmt.Errorf("waiting for a connection for %s: %w: %w", tenant, ledger.ErrUnavailable, err)
	}
	defer release()
	return s.Store.Live(ctx, keys)
}
