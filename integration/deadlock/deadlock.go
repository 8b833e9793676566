// Package deadlock makes PostgreSQL abort a migration as the victim of a deadlock.
package deadlock

import (
	"context"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/hung"
)

// With runs migrate, which locks the table first and then second, against a transaction that
// reads them in the other order. It returns migrate's error. adminURL is a superuser's.
func With(t *testing.T, adminURL, first, second string, migrate func() error) error {
	t.Helper()
	ctx := t.Context()
	begin := func(table string) *pgx.Conn {
		conn, err := pgx.Connect(ctx, adminURL)
		require.NoError(t, err)
		t.Cleanup(func() { _ = conn.Close(context.WithoutCancel(ctx)) })
		// The session that checks for a deadlock is its victim, so these never check.
		_, err = conn.Exec(ctx, "set deadlock_timeout = '1h'; begin; select from "+table)
		require.NoError(t, err)
		return conn
	}
	holder, reader := begin(first), begin(second)
	awaitQueue := func(length int) {
		require.Eventually(t, func() (reached bool) {
			const sql = `select count(*) = $2 from pg_locks join pg_database d on d.oid = database
				where not granted and relation = $1::text::regclass and datname = current_database()`
			return holder.QueryRow(ctx, sql, first, length).Scan(&reached) == nil && reached
		}, hung.Limit, 10*time.Millisecond)
	}
	migrated, read := make(chan error, 1), make(chan error, 1)
	go func() { migrated <- migrate() }()
	awaitQueue(1)
	go func() {
		_, err := reader.Exec(ctx, "select from "+first+"; commit")
		read <- err
	}()
	awaitQueue(2)
	require.NoError(t, holder.Close(ctx))
	require.NoError(t, <-read)
	return <-migrated
}
