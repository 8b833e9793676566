package cold

import (
	"context"

	"github.com/jackc/pgx/v5"

	"dedupledger/ledger"
)

// ReadOnly runs do in a read-only snapshot on the search pool, within the search timeout.
// It checks no tenant access.
func (l *Ledger) ReadOnly(ctx context.Context, do func(context.Context, pgx.Tx) error) error {
	return l.search.ReadOnly(ctx, do)
}

// ResolveOrigins sets the topic names and forwarding states of archived events.
func (l *Ledger) ResolveOrigins(ctx context.Context, events []ledger.Event) error {
	return l.search.ResolveOrigins(ctx, events)
}
