package inbox_test

import (
	"context"
	"database/sql"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/jackc/pgx/v5/stdlib"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/inbox"
	"dedupledger/integration/testbed"
)

func openSQL(t *testing.T, pool *pgxpool.Pool) *sql.DB {
	t.Helper()
	db := stdlib.OpenDB(*pool.Config().ConnConfig)
	t.Cleanup(func() { require.NoError(t, db.Close()) })
	return db
}

func applySQL(ctx context.Context, tx *sql.Tx, value string) error {
	_, err := tx.ExecContext(ctx, "insert into effect (value) values ($1)", value)
	switch value {
	case "fail":
		return errHandler
	case "swallow":
		_, _ = tx.ExecContext(ctx, "select 1/0")
	case "disconnect":
		_, err = tx.ExecContext(ctx, "select pg_terminate_backend(pg_backend_pid())")
	}
	return err
}

func TestHandleSQL(t *testing.T) {
	t.Parallel()
	pool := setup(t)
	db := openSQL(t, pool)
	// The caller commits even after an error.
	handle := func(value string) (bool, error) {
		tx, err := db.BeginTx(t.Context(), nil)
		require.NoError(t, err)
		defer func() { _ = tx.Commit() }()
		require.NoError(t, applySQL(t.Context(), tx, "before "+value))
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		return inbox.HandleSQL(ctx, tx, "a", "1", func(ctx context.Context) error {
			if value == "cancel" {
				defer cancel()
			}
			return applySQL(ctx, tx, value)
		})
	}
	for _, c := range []struct {
		value string
		want  error
	}{{"fail", errHandler}, {"cancel", context.Canceled}, {"disconnect", inbox.ErrUnavailable}} {
		_, err := handle(c.value)
		require.ErrorIs(t, err, c.want)
	}
	_, err := handle("swallow")
	require.ErrorContains(t, err, "commit.failed")
	for _, value := range []string{"first", "second"} {
		handled, err := handle(value)
		require.NoError(t, err)
		require.Equal(t, value == "first", handled)
	}
	require.Equal(t, []string{"before fail", "before cancel", "before swallow", "before first", "first", "before second"}, effects(t, pool))

	_, err = inbox.HandleSQL(t.Context(), db, "a", "2", nil)
	require.ErrorIs(t, err, inbox.ErrInvalid, "a pool would commit the mark alone")
}

func TestSQLRunner(t *testing.T) {
	t.Parallel()
	pool, s := setup(t), newStream(t)
	testbed.Exec(t, pool, "create table slot (id text primary key, stamp_version bigint, stamp_id text)")
	for _, id := range []string{"b", "fail", "b", "a"} {
		s.produce("k", id, id)
	}
	r, err := inbox.NewSQLRunner(openSQL(t, pool).BeginTx, s.RunnerConfig, func(ctx context.Context, tx *sql.Tx, m *inbox.Message) error {
		if _, err := inbox.UpsertIfNewerSQL(ctx, tx, inbox.Row{Table: pgx.Identifier{"slot"}, Key: map[string]any{"id": "1"}, Stamp: inbox.Stamp{ID: m.ID}}); err != nil {
			return err
		}
		return applySQL(ctx, tx, string(m.Value))
	})
	require.NoError(t, err)
	s.consume(r, 4)
	require.Equal(t, []string{"b", "a"}, effects(t, pool))
	require.Equal(t, "b", testbed.Value[string](t, pool, "select stamp_id from slot"))
	require.Len(t, bed.Records(t, s.DeadLetterTopic), 1)
}

func TestHandlerThatRollsBackIsNotHandled(t *testing.T) {
	t.Parallel()
	pool := setup(t)
	db := openSQL(t, pool)
	for _, statement := range []string{"rollback", "rollback and chain", "rollback; begin; insert into effect (value) values ('unmarked')"} {
		handled, err := inbox.New(pool).Handle(t.Context(), "a", "1", func(ctx context.Context, tx pgx.Tx) error {
			_, err := tx.Exec(ctx, statement)
			return err
		})
		require.False(t, handled, statement)
		require.ErrorIs(t, err, inbox.ErrTransactionEnded, statement)

		tx, err := db.BeginTx(t.Context(), nil)
		require.NoError(t, err)
		_, err = inbox.HandleSQL(t.Context(), tx, "a", "1", func(ctx context.Context) error {
			_, err := tx.ExecContext(ctx, statement)
			return err
		})
		require.ErrorIs(t, err, inbox.ErrTransactionEnded, statement)
		_ = tx.Commit()
	}
	require.Empty(t, effects(t, pool))
	require.Zero(t, testbed.Value[int](t, pool, "select count(*) from dedup_inbox"))
}

func TestRunnerDeadLettersAHandlerThatEndsTheTransaction(t *testing.T) {
	t.Parallel()
	pool, s := setup(t), newStream(t)
	s.produce("k", "returns nil", "rollback")
	s.produce("k", "fails", "commit")
	s.produce("k", "fails once", "rollback")
	failed := false
	s.consume(s.runner(pool, func(ctx context.Context, tx pgx.Tx, m *inbox.Message) error {
		if m.ID == "fails once" && failed {
			return apply(ctx, tx, m.ID)
		}
		_, err := tx.Exec(ctx, string(m.Value))
		if failed = m.ID == "fails once"; m.ID != "returns nil" {
			return errHandler
		}
		return err
	}), 3)
	require.Equal(t, []string{"fails once"}, effects(t, pool))
	letters := bed.Records(t, s.DeadLetterTopic)
	require.Len(t, letters, 2)
	for _, letter := range letters {
		require.Contains(t, letter.Headers, kgo.RecordHeader{Key: "dedup-inbox-code", Value: []byte("transaction.ended")})
	}
}
