// Package inbox gives each message exactly one effect, however often it is delivered.
//
// [Inbox.Handle] commits a mark for the message and the handler's writes in one PostgreSQL
// transaction. [HandleSQL] does so for database/sql. A [Runner] feeds them from Kafka.
// Receivers without a database get weaker guarantees from [Marks]. A program that needs no
// runner can import the smaller package [marks].
package inbox

import (
	"context"
	"embed"
	"errors"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"dedupledger/inbox/marks"
	"dedupledger/internal/base/library"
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
	return marks.Handle(ctx, in.pool, consumer, id, fn)
}

// Errors to test with [errors.Is]. They are those of package marks, except ErrAgeTooShort.
var (
	ErrNoID             = marks.ErrNoID
	ErrMalformedID      = marks.ErrMalformedID
	ErrInvalid          = marks.ErrInvalid
	ErrNotMigrated      = marks.ErrNotMigrated
	ErrTransactionEnded = marks.ErrTransactionEnded
	// ErrUnavailable makes a [Runner] retry without limit. Wrap it in a handler whose service is down.
	ErrUnavailable = marks.ErrUnavailable
	ErrAgeTooShort = errors.New("inbox: the purge age is shorter than a topic's retention")
)

type (
	// HandlerError gives a failure the code that its dead letter will carry.
	HandlerError = marks.HandlerError
	// PanicError reports a handler that panicked.
	PanicError = marks.PanicError
	// SQLTx is an open database/sql transaction on PostgreSQL.
	SQLTx = marks.SQLTx
	// Stamp orders the events of one entity.
	Stamp = marks.Stamp
	// Row is a row for [UpsertIfNewer].
	Row = marks.Row
)

// HandleSQL is [marks.HandleSQL]: [Inbox.Handle] inside the caller's database/sql transaction.
func HandleSQL(ctx context.Context, tx SQLTx, consumer, id string, fn func(context.Context) error) (handled bool, err error) {
	return marks.HandleSQL(ctx, tx, consumer, id, fn)
}

// Unreadable marks a parse error, so that a [Runner] dead-letters the message at once.
func Unreadable(err error) error { return marks.Unreadable(err) }

// IdempotencyKey is [marks.IdempotencyKey].
func IdempotencyKey(consumer, id, step string) string {
	return marks.IdempotencyKey(consumer, id, step)
}

// IsNewer is [marks.IsNewer].
func IsNewer(incoming, stored Stamp) bool { return marks.IsNewer(incoming, stored) }

// UpsertIfNewer is [marks.UpsertIfNewer].
func UpsertIfNewer(ctx context.Context, tx pgx.Tx, row Row) (bool, error) {
	return marks.UpsertIfNewer(ctx, tx, row)
}

// UpsertIfNewerSQL is [marks.UpsertIfNewerSQL].
func UpsertIfNewerSQL(ctx context.Context, tx SQLTx, row Row) (bool, error) {
	return marks.UpsertIfNewerSQL(ctx, tx, row)
}
