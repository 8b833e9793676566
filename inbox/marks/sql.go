package marks

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"fmt"
	"time"
)

const undoTimeout = 10 * time.Second

// SQLTx is an open database/sql transaction on PostgreSQL: a *sql.Tx, a *sqlx.Tx, or
// tx.Statement.ConnPool inside GORM's Transaction.
type SQLTx interface {
	ExecContext(ctx context.Context, query string, args ...any) (sql.Result, error)
}

// HandleSQL is [Handle] inside the caller's transaction, which fn must use for its
// writes. The caller commits tx. If fn fails, its writes and the mark are rolled back, and
// earlier writes to tx stay.
func HandleSQL(ctx context.Context, tx SQLTx, consumer, id string, fn func(context.Context) error) (handled bool, err error) {
	if err := CheckNames(consumer, id); err != nil {
		return false, err
	}
	switch _, err := tx.ExecContext(ctx, setSavepoint); {
	case ctx.Err() == nil && outsideTransaction(err):
		return false, fmt.Errorf("%w: HandleSQL needs an open transaction: %w", ErrInvalid, err)
	case err != nil:
		return false, unavailable(err)
	}
	marked, err := affected(ctx, tx, insertMark, consumer, id)
	if err != nil {
		_ = undoSQL(ctx, tx) // if this fails, so does the caller's commit
		return false, unavailable(err)
	}
	if marked > 0 {
		if err := Call(ctx, fn); err != nil {
			return false, handlerFailed(ctx, err, undoSQL(ctx, tx))
		}
	}
	if _, err := tx.ExecContext(ctx, releaseSavepoint); err != nil {
		_ = undoSQL(ctx, tx) // likewise
		return false, commitFailed(ctx, err)
	}
	return marked > 0, nil
}

// undoSQL outlives ctx, because tx may too: the caller could commit a failed handler's mark.
func undoSQL(ctx context.Context, tx SQLTx) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), undoTimeout)
	defer cancel()
	_, err := tx.ExecContext(ctx, undoSavepoint)
	if err == nil {
		_, err = tx.ExecContext(ctx, releaseSavepoint)
	}
	return err
}

func affected(ctx context.Context, tx SQLTx, statement string, args ...any) (int64, error) {
	result, err := tx.ExecContext(ctx, statement, args...)
	if err != nil {
		return 0, err
	}
	return result.RowsAffected()
}

// CommitSQL runs [HandleSQL] in a transaction of its own and commits it. begin is the method
// value db.BeginTx, or sqlx's db.BeginTxx.
func CommitSQL[Tx interface {
	SQLTx
	driver.Tx
}](ctx context.Context, begin func(context.Context, *sql.TxOptions) (Tx, error), consumer, id string, fn func(ctx context.Context, tx Tx) error) (handled bool, err error) {
	tx, err := begin(ctx, nil)
	if err != nil {
		return false, unavailable(err)
	}
	defer func() { _ = tx.Rollback() }() // does nothing after a commit
	handled, err = HandleSQL(ctx, tx, consumer, id, func(ctx context.Context) error { return fn(ctx, tx) })
	if handled {
		err = commitFailed(ctx, tx.Commit())
	}
	return handled && err == nil, err
}
