// Package query runs the read-only queries of package cold: audit searches and
// the scans that warm the cache. Every search checks tenant access before it reads.
package query

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
	"golang.org/x/time/rate"

	"dedupledger/ledger"
)

// Reader runs queries on one pool. It is safe for concurrent use.
type Reader struct {
	Pool        *pgxpool.Pool
	Timeout     time.Duration // per query
	KeepPerKey  int           // sightings.keep_per_key
	LatestPages int64         // overrides latestPages in tests
	QuickSearch time.Duration // overrides quickSearch in tests
	// Classify wraps a driver error in the matching error of package ledger.
	Classify func(operation string, err error) error
	// WrapTx, if set, decorates each transaction. Tests use it to read query plans.
	WrapTx func(pgx.Tx) pgx.Tx
	// Budget, if set, paces quick searches while a filter has a backlog.
	Budget *rate.Limiter

	rankings rankings
}

// codeCanceled is the SQLSTATE of a statement timeout.
const codeCanceled = "57014"

// These settings are transaction-local, so they are safe with a pooler. Custom plans prune
// months, and index scans are forced because new months lack statistics.
const settingsSQL = `
select clock_timestamp(), set_config('statement_timeout', $1, true), set_config('plan_cache_mode', 'force_custom_plan', true),
       set_config('enable_seqscan', 'off', true), set_config('enable_bitmapscan', 'off', true), set_config('timezone', 'UTC', true)`

// snapshot is a read-only transaction.
type snapshot struct {
	tx  pgx.Tx
	now time.Time // PostgreSQL's clock
}

// read runs do in one snapshot, for at most limit. Sent statements ignore ctx, because
// cancelling would close the connection.
func (r *Reader) read(ctx context.Context, limit time.Duration, attempt string, do func(context.Context, snapshot) error) error {
	conn, err := r.Pool.Acquire(ctx)
	if err != nil {
		return r.askFailed(attempt, fmt.Errorf("waiting for a connection: %w", err))
	}
	defer conn.Release()
	sent, cancel := context.WithTimeout(context.WithoutCancel(ctx), limit+time.Second)
	defer cancel()
	err = pgx.BeginTxFunc(sent, conn, pgx.TxOptions{IsoLevel: pgx.RepeatableRead, AccessMode: pgx.ReadOnly}, func(tx pgx.Tx) error {
		if r.WrapTx != nil {
			tx = r.WrapTx(tx)
		}
		q := snapshot{tx: tx}
		var none string
		if err := tx.QueryRow(sent, settingsSQL, strconv.FormatInt(max(limit, time.Millisecond).Milliseconds(), 10)).Scan(&q.now, &none, &none, &none, &none, &none); err != nil {
			return fmt.Errorf("setting the limits: %w", err)
		}
		q.now = q.now.UTC()
		return do(sent, q)
	})
	if err != nil {
		return r.askFailed(attempt, err)
	}
	return nil
}

func (r *Reader) askFailed(attempt string, err error) error {
	pgErr, isPg := errors.AsType[*pgconn.PgError](err)
	switch {
	case errors.Is(err, ledger.ErrQuery), errors.Is(err, ledger.ErrForbidden), errors.Is(err, ledger.ErrNotFound), errors.Is(err, ledger.ErrTimeout):
		return fmt.Errorf("%s: %w", attempt, err)
	case errors.Is(err, ledger.ErrSchema): // another ledger
		return fmt.Errorf("%s: %w: %w", attempt, ledger.ErrUnavailable, err)
	case isPg && pgErr.Code == codeCanceled, errors.Is(err, context.DeadlineExceeded):
		return fmt.Errorf("%s: %w: %w", attempt, ledger.ErrTimeout, err)
	}
	return r.Classify(attempt, err)
}

// collect reads all rows of a query.
func collect[T any](ctx context.Context, q snapshot, read func(pgx.CollectableRow) (T, error), sql string, args ...any) ([]T, error) {
	rows, err := q.tx.Query(ctx, sql, args...)
	if err != nil {
		return nil, err
	}
	all, err := pgx.CollectRows(rows, read)
	if err != nil {
		return nil, fmt.Errorf("reading rows: %w", err)
	}
	return all, nil
}

// collectWithKeptPlan is collect for a statement that reads no months, and whose indexes do not depend on its
// arguments. Planning it anew would cost ten times as much as running it.
func collectWithKeptPlan[T any](ctx context.Context, q snapshot, read func(pgx.CollectableRow) (T, error), sql string, args ...any) (all []T, err error) {
	var batch pgx.Batch
	batch.Queue(`set local plan_cache_mode = force_generic_plan`)
	batch.Queue(sql, args...).Query(func(rows pgx.Rows) (err error) {
		all, err = pgx.CollectRows(rows, read)
		return err
	})
	batch.Queue(`set local plan_cache_mode = force_custom_plan`)
	if err := q.tx.SendBatch(ctx, &batch).Close(); err != nil {
		return nil, fmt.Errorf("reading rows: %w", err)
	}
	return all, nil
}
