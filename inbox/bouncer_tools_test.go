//go:build tools

package inbox_test

import (
	"context"
	"errors"
	"strconv"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"dedupledger/inbox"
	"dedupledger/integration/testbed"
	"dedupledger/internal/dev/devservices"
	"dedupledger/outbox"
)

func TestBehindPgBouncer(t *testing.T) {
	t.Parallel()
	db, err := bed.CreateDatabase(t.Context(), testbed.Name())
	require.NoError(t, err)
	bouncer, err := bed.StartPgBouncer(t.Context(), db.AdminURL,
		devservices.PgBouncerOptions{PoolMode: "transaction", PoolSize: 3})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, errors.Join(bouncer.Close(), db.Drop(context.WithoutCancel(t.Context())))) })
	pool, err := pgxpool.New(t.Context(), bouncer.URL(db.OwnerURL)+"&default_query_exec_mode=exec&pool_max_conns=4")
	require.NoError(t, err)
	t.Cleanup(pool.Close)

	// Other clients make consecutive transactions use different server connections.
	others, err := pgxpool.NewWithConfig(t.Context(), pool.Config())
	require.NoError(t, err)
	t.Cleanup(others.Close)
	for range 3 {
		testbed.Background(t, func(ctx context.Context) (err error) {
			for err == nil && ctx.Err() == nil {
				_, err = others.Exec(context.WithoutCancel(ctx), "select pg_sleep(0.005)")
			}
			return err
		})
	}
	var starts errgroup.Group
	for range 6 {
		starts.Go(func() error { return errors.Join(inbox.Migrate(t.Context(), pool), outbox.Migrate(t.Context(), pool)) })
	}
	require.NoError(t, starts.Wait())
	require.Zero(t, testbed.Value[int](t, pool, `select count(*) from pg_locks l join pg_database d on d.oid = l.database
		where locktype = 'advisory' and datname = current_database()`))

	testbed.Exec(t, pool, "create table effect (n serial, value text)")
	s := newStream(t)
	for i := range 40 {
		s.produce(strconv.Itoa(i), strconv.Itoa(i%20), "good")
	}
	s.consume(s.runner(pool, applyValue), 40)
	require.Len(t, effects(t, pool), 20)
	deleted, err := inbox.New(pool).Purge(t.Context(), inbox.PurgeConfig{Consumer: s.Consumer, Age: time.Microsecond})
	require.NoError(t, err)
	require.EqualValues(t, 20, deleted)
}
