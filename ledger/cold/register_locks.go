package cold

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"dedupledger/ledger"
)

// callWithin is call with one wait of at most wait for each lock. Zero means call.
func (l *Ledger) callWithin(ctx context.Context, wait time.Duration, f function, p *params, read func(*row)) error {
	if wait <= 0 {
		return l.call(ctx, f, p, read)
	}
	ms := milliseconds(max(time.Millisecond, min(wait, l.config.LockTimeout)))
	// The uncorrelated condition runs before the function, and costs no round trip.
	short := function{name: f.name + "_" + ms, sql: "select * from (" + f.sql + " offset 0) f where (select set_config('lock_timeout', '" + ms + "', true)) is not null"}
	switch err := l.callOnce(ctx, short, p, read); {
	case err == nil:
		return nil
	case wroteNothing(err):
		return fmt.Errorf("calling %s: %w: %w", f.name, ledger.ErrLocked, err)
	default:
		return l.failed(ctx, "calling "+f.name, err)
	}
}

// A locked row's xmax is the transaction that holds the lock.
const lockedScopesSQL = `
with free as materialized (select scope from dedup_scope where scope = any($1::text[]) for no key update skip locked)
select scope::text, xmax::text from dedup_scope where scope = any($1::text[]) and scope not in (select scope from free)`

// LockedScopes maps those of the ledger scopes that are locked to the transaction IDs
// of their holders. It does not wait for them.
func (l *Ledger) LockedScopes(ctx context.Context, scopes []string) (map[string]string, error) {
	holders := map[string]string{}
	err := l.send(ctx, func(sent context.Context, conn *pgxpool.Conn) error {
		var scope, holder string
		rows, _ := conn.Query(sent, lockedScopesSQL, scopes) // ForEachRow returns the error
		_, err := pgx.ForEachRow(rows, []any{&scope, &holder}, func() error {
			holders[scope] = holder
			return nil
		})
		return err
	})
	if err != nil {
		return nil, l.failed(ctx, "looking for locked scopes", err)
	}
	if len(holders) > 0 {
		l.endSilentBackends(ctx)
	}
	return holders, nil
}
