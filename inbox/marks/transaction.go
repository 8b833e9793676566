package marks

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5"
)

// The mark and the handler run after a savepoint. If the handler ends the transaction,
// COMMIT only warns, but releasing the savepoint fails, even in a new transaction.
const (
	setSavepoint     = "savepoint dedup_inbox"
	releaseSavepoint = "release savepoint dedup_inbox"
	undoSavepoint    = "rollback to savepoint dedup_inbox"
	insertMark       = "insert into dedup_inbox (consumer, id) values ($1, $2) on conflict do nothing"
)

const (
	codeCommitFailed     = "commit.failed"
	codeTransactionEnded = "transaction.ended"
)

// sqlState reads the errors of pgx and lib/pq.
func sqlState(err error) string {
	var e interface{ SQLState() string }
	if errors.As(err, &e) {
		return e.SQLState()
	}
	return ""
}

// outsideTransaction reports whether a savepoint statement missed its transaction.
func outsideTransaction(err error) bool {
	state := sqlState(err)
	return state == "25P01" || state == "3B001" || errors.Is(err, pgx.ErrTxClosed) || errors.Is(err, sql.ErrTxDone)
}

// disconnected reports whether the server did not answer, or answered by closing the session.
func disconnected(err error) bool {
	state := sqlState(err)
	return state == "" && !errors.Is(err, pgx.ErrTxCommitRollback) ||
		strings.HasPrefix(state, "08") || strings.HasPrefix(state, "57P") || state == "25P03" || state == "25P04"
}

// handlerFailed adds to a handler's failure what rolling back to the savepoint revealed.
func handlerFailed(ctx context.Context, failure, undo error) error {
	switch {
	case undo == nil || ctx.Err() != nil: // the end of ctx closes the connection too
		return failure
	case outsideTransaction(undo):
		return fmt.Errorf("%w; %w", failure, ErrTransactionEnded)
	case disconnected(undo):
		return &lostError{undo: undo, failure: failure}
	}
	return failure
}

// lostError hides the handler's text, which may quote the payload, from the runner's log.
type lostError struct{ undo, failure error }

func (e *lostError) Error() string   { return fmt.Sprintf("%v: %v", ErrConnectionLost, e.undo) }
func (e *lostError) Unwrap() []error { return []error{ErrConnectionLost, e.failure} }

// commitFailed classifies the result of releasing the savepoint or committing.
func commitFailed(ctx context.Context, err error) error {
	switch {
	case err == nil:
		return nil
	case ctx.Err() == nil && outsideTransaction(err):
		// Permanent, because each retry would repeat what the handler wrote outside the transaction.
		return &HandlerError{Code: codeTransactionEnded, Permanent: true, Err: fmt.Errorf("%w: %w", ErrTransactionEnded, err)}
	case ctx.Err() == nil && disconnected(err):
		return fmt.Errorf("%w: %w", ErrConnectionLost, err)
	}
	return &HandlerError{Code: codeCommitFailed, Err: err}
}
