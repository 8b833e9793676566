package cold

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgtype"

	"dedupledger/ledger"
)

// callBeforeDeadline is call for API requests. If one has no attempt ID, PostgreSQL rolls
// back a statement that ends after ctx's deadline: nobody would receive its NEW, and the
// retry would get SEEN. This needs an earlier call of Clock. The deadline, or null, becomes
// f's last parameter.
func (l *Ledger) callBeforeDeadline(ctx context.Context, requests []ledger.Request, f function, p *params, read func(*row)) error {
	deadline, limited := ctx.Deadline()
	clock := l.lastClock.Load()
	if limited && clock != nil && slices.ContainsFunc(requests, func(r ledger.Request) bool { return !r.Named }) {
		p.int8(clock.Postgres.Add(deadline.Sub(clock.Local)).UnixMicro())
	} else {
		p.add(pgtype.Int8OID, nil)
	}
	err := l.callWithin(ctx, requests[0].LockWait, f, p, read)
	if err == nil {
		return nil
	}
	late := sqlstate(err) == codeCanceled
	if late && time.Now().Before(deadline) { // PostgreSQL's clock jumped ahead
		l.lastClock.CompareAndSwap(clock, nil)
	}
	if _, unsent := errors.AsType[*pgconn.ConnectError](err); unsent || late || wroteNothing(err) {
		return fmt.Errorf("%w: %w", ledger.ErrNotWritten, err)
	}
	return err
}
