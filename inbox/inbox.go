// Package inbox gives each message exactly one effect, however often it is delivered.
//
// [Inbox.Handle] commits a mark for the message and the handler's writes in one PostgreSQL
// transaction. [HandleSQL] does so for database/sql. A [Runner] feeds them from Kafka.
// Receivers without a database get weaker guarantees from [Marks].
package inbox

import (
	"cmp"
	"context"
	"embed"
	"errors"
	"fmt"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"dedupledger/internal/library"
)

//go:embed migrations/*.sql
var migrations embed.FS

// Migrate creates or upgrades the inbox in the first schema of the search path. It is safe
// to repeat and to run concurrently.
func Migrate(ctx context.Context, pool *pgxpool.Pool) error {
	return library.Migrate(ctx, pool, migrations, "dedup_inbox_migration")
}

// Inbox stores marks in the receiver's own database. It is safe for concurrent use.
type Inbox struct{ pool *pgxpool.Pool }

// New returns the inbox of a migrated database.
func New(pool *pgxpool.Pool) *Inbox { return &Inbox{pool: pool} }

// Handle calls fn unless consumer has already handled id, and reports whether it did. The
// mark commits with fn's writes to tx; an error or panic rolls both back. If fn ends tx,
// the error is [ErrTransactionEnded]. A concurrent call for the same id waits for the outcome.
//
// It is always safe to call Handle again after an error.
func (in *Inbox) Handle(ctx context.Context, consumer, id string, fn func(ctx context.Context, tx pgx.Tx) error) (handled bool, err error) {
	if err := checkNames(consumer, id); err != nil {
		return false, err
	}
	conn, err := in.pool.Acquire(ctx)
	if err != nil {
		return false, unavailable(err)
	}
	defer conn.Release()
	tx, err := conn.BeginTx(ctx, pgx.TxOptions{BeginQuery: "begin; " + setSavepoint, CommitQuery: releaseSavepoint + "; commit"})
	if err != nil {
		return false, unavailable(err)
	}
	defer func() { _ = tx.Rollback(ctx) }() // a failed rollback closes the connection
	mark, err := tx.Exec(ctx, insertMark, consumer, id)
	if err != nil {
		return false, unavailable(err)
	}
	if mark.RowsAffected() == 0 {
		return false, nil
	}
	err = finish(ctx, tx, recovered(ctx, func(ctx context.Context) error { return fn(ctx, tx) }))
	return err == nil, err
}

// finish commits tx unless the handler failed.
func finish(ctx context.Context, tx pgx.Tx, failure error) error {
	switch conn := tx.Conn().PgConn(); {
	case conn.IsBusy():
		return cmp.Or[error](failure, &HandlerError{Code: codeCommitFailed, Err: errors.New("the handler left a query's rows open")})
	case failure != nil:
		_, err := tx.Exec(ctx, undoSavepoint)
		return handlerFailed(ctx, failure, err)
	case conn.TxStatus() == 'E': // the handler swallowed an SQL error
		return commitFailed(ctx, pgx.ErrTxCommitRollback)
	}
	return commitFailed(ctx, tx.Commit(ctx))
}

// IdempotencyKey derives a UUID for an outbound call that is the same on every delivery
// of a message. step tells the calls of one handler apart.
func IdempotencyKey(consumer, id, step string) string {
	return uuid.NewSHA1(uuid.NameSpaceOID, fmt.Appendf(nil, "%s\x00%s\x00%s", consumer, id, step)).String()
}
