package cold

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"dedupledger/ledger"
)

// searchPool is for questions: people's searches never take a connection that a
// registration waits for.
func searchPool(ctx context.Context, c Config, id uuid.UUID) (*pgxpool.Pool, error) {
	c.MaxConns, c.StatementTimeout = c.SearchConns, c.SearchTimeout
	if c.SearchURL != "" {
		c.URL, c.Password, c.Files = c.SearchURL, c.SearchPassword, nil
	}
	config, err := poolConfig(c)
	if err != nil {
		return nil, fmt.Errorf("postgres.search_url: %w", err)
	}
	maps.Copy(config.ConnConfig.RuntimeParams, map[string]string{
		"application_name": "dedup-search", "default_transaction_read_only": "on",
	})
	if c.SearchURL != "" {
		config.AfterConnect = sameLedger(id)
	}
	pool, err := pgxpool.NewWithConfig(ctx, config)
	if err != nil {
		return nil, fmt.Errorf("preparing the PostgreSQL pool of searches: %w", err)
	}
	return pool, nil
}

// sameLedger refuses a server that holds another ledger: what it tells would be
// taken for this one's.
func sameLedger(id uuid.UUID) func(context.Context, *pgx.Conn) error {
	return func(ctx context.Context, conn *pgx.Conn) error {
		var its uuid.UUID
		if err := conn.QueryRow(ctx, "select ledger_id from dedup_meta").Scan(&its); err != nil {
			return fmt.Errorf("reading the ledger's id: %w", err)
		}
		if its != id {
			return fmt.Errorf("%w: postgres.search_url holds the ledger %s, and postgres.url %s: name a replica of it", ledger.ErrSchema, its, id)
		}
		return nil
	}
}

// For one transaction, so that a pooler in between keeps nothing of it. Plans are
// made for the very values, so that months outside of the dates are not opened,
// and by the indexes, whatever the statistics say of a month that is new.
const askSettings = `
select clock_timestamp(), set_config('statement_timeout', $1, true), set_config('plan_cache_mode', 'force_custom_plan', true),
       set_config('enable_seqscan', 'off', true), set_config('enable_bitmapscan', 'off', true), set_config('timezone', 'UTC', true)`

// question is one snapshot of the ledger.
type question struct {
	tx  pgx.Tx
	now time.Time // Postgres's clock
}

// ask reads in one snapshot, for at most limit. What is sent is not cancelled with
// ctx: that would cost the connection.
func (l *Ledger) ask(ctx context.Context, limit time.Duration, attempt string, do func(context.Context, question) error) error {
	return askOf(ctx, l.search, limit, attempt, do)
}

// askOf is ask on a connection of the given pool.
func askOf(ctx context.Context, pool *pgxpool.Pool, limit time.Duration, attempt string, do func(context.Context, question) error) error {
	conn, err := pool.Acquire(ctx)
	if err != nil {
		return askFailed(attempt, fmt.Errorf("waiting for a connection: %w", err))
	}
	defer conn.Release()
	sent, cancel := context.WithTimeout(context.WithoutCancel(ctx), limit+time.Second)
	defer cancel()
	err = pgx.BeginTxFunc(sent, conn, pgx.TxOptions{IsoLevel: pgx.RepeatableRead, AccessMode: pgx.ReadOnly}, func(tx pgx.Tx) error {
		q := question{tx: tx}
		var none string
		if err := tx.QueryRow(sent, askSettings, milliseconds(max(limit, time.Millisecond))).Scan(&q.now, &none, &none, &none, &none, &none); err != nil {
			return fmt.Errorf("setting the limits: %w", err)
		}
		q.now = q.now.UTC()
		return do(sent, q)
	})
	if err != nil {
		return askFailed(attempt, err)
	}
	return nil
}

func askFailed(attempt string, err error) error {
	switch {
	case errors.Is(err, ledger.ErrQuery), errors.Is(err, ledger.ErrForbidden), errors.Is(err, ledger.ErrNotFound), errors.Is(err, ledger.ErrTimeout):
		return fmt.Errorf("%s: %w", attempt, err)
	case errors.Is(err, ledger.ErrSchema): // another ledger
		return fmt.Errorf("%s: %w: %w", attempt, ledger.ErrUnavailable, err)
	case sqlstate(err) == codeCanceled, errors.Is(err, context.DeadlineExceeded):
		return fmt.Errorf("%s: %w: %w", attempt, ledger.ErrTimeout, err)
	}
	return classify(attempt, err)
}

// collect reads all rows of a query.
func collect[T any](ctx context.Context, q question, read func(pgx.CollectableRow) (T, error), sql string, args ...any) ([]T, error) {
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
