// Package library holds what outbox and inbox share. It imports nothing of the filter.
package library

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/jackc/pgx/v5/stdlib"
	"github.com/pressly/goose/v3"
	"github.com/pressly/goose/v3/lock"
	"github.com/sethvargo/go-retry"

	"dedupledger/internal/base/wait"
)

const deadlockDetected = "40P01" // SQLSTATE

// Migrate applies the folder "migrations" of files and records the versions in table.
func Migrate(ctx context.Context, pool *pgxpool.Pool, files fs.FS, table string) error {
	folder, err := fs.Sub(files, "migrations")
	if err != nil {
		return err
	}
	db := stdlib.OpenDBFromPool(pool)
	defer func() { _ = db.Close() }() // leaves the pool open
	provider, err := goose.NewProvider(goose.DialectPostgres, db, folder, goose.WithTableName(table), goose.WithDisableGlobalRegistry(true))
	if err == nil {
		err = up(ctx, pool, provider)
	}
	if err != nil {
		return fmt.Errorf("applying migrations: %w", err)
	}
	return nil
}

func up(ctx context.Context, pool *pgxpool.Pool, provider *goose.Provider) error {
	if pending, err := provider.HasPending(ctx); err != nil || !pending {
		return err
	}
	pooled, err := pool.Acquire(ctx)
	if err != nil {
		return err
	}
	conn := pooled.Hijack() // so that a pool of one connection still has one for goose
	defer func() {
		_, _ = conn.Exec(ctx, "rollback") // closing unlocks too, but later
		_ = conn.Close(ctx)
	}()
	if err := lockMigrations(ctx, conn); err != nil {
		return fmt.Errorf("waiting for another process to migrate: %w", err)
	}
	// A running relay can lock two tables in the other order, and PostgreSQL then aborts either side.
	return retry.Do(ctx, retry.WithMaxRetries(30, retry.NewConstant(time.Second)), func(ctx context.Context) error {
		_, err := provider.Up(ctx)
		if refused, ok := errors.AsType[*pgconn.PgError](err); ok && refused.Code == deadlockDetected {
			return retry.RetryableError(err)
		}
		return err
	})
}

// lockMigrations takes goose's advisory lock in a transaction that stays open. Behind
// PgBouncer in transaction mode, a session lock would stay on a server connection that the
// unlock may never reach. It polls, because waiters could fill PgBouncer's pool.
func lockMigrations(ctx context.Context, conn *pgx.Conn) error {
	return retry.Do(ctx, wait.AtMost(5*time.Minute, retry.NewConstant(100*time.Millisecond)), func(ctx context.Context) error {
		if _, err := conn.Exec(ctx, "begin isolation level read committed; set local idle_in_transaction_session_timeout = 0"); err != nil {
			return err
		}
		locked, err := conn.Exec(ctx, fmt.Sprintf("select where pg_try_advisory_xact_lock(%d)", lock.DefaultLockID))
		if err != nil || locked.RowsAffected() == 1 {
			return err
		}
		if _, err := conn.Exec(ctx, "rollback"); err != nil {
			return err
		}
		return retry.RetryableError(errors.New("the lock is taken"))
	})
}
