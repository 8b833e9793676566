// Package marks commits a mark for a message with the handler's writes, in one PostgreSQL
// transaction. It is the part of package inbox that needs no Kafka client, Prometheus or
// goose. Create its table from inbox/migrations/00001_inbox.sql.
package marks

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

// Handle calls fn unless consumer has already handled id, and reports whether it did. The
// mark commits with fn's writes to tx; an error or panic rolls both back. If fn ends tx,
// the error is [ErrTransactionEnded]. A concurrent call for the same id waits for the outcome.
//
// It is always safe to call Handle again after an error.
func Handle(ctx context.Context, pool *pgxpool.Pool, consumer, id string, fn func(ctx context.Context, tx pgx.Tx) error) (handled bool, err error) {
	if err := CheckNames(consumer, id); err != nil {
		return false, err
	}
	conn, err := pool.Acquire(ctx)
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
	err = finish(ctx, tx, Call(ctx, func(ctx context.Context) error { return fn(ctx, tx) }))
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
