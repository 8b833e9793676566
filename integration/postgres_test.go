package integration

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"dedupledger/internal/devservices"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
)

func ownPostgres(t *testing.T, settings ...string) *devservices.Postgres {
	t.Helper()
	pg, err := shared.services.StartPostgres(t.Context(), settings...)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, pg.Close()) })
	return pg
}

// aliveFor requires that /healthz is 200 for so long: it never looks at the
// stores.
func (f *filter) aliveFor(t *testing.T, d time.Duration) {
	t.Helper()
	end := time.NewTimer(d)
	defer end.Stop()
	tick := time.NewTicker(askEvery)
	defer tick.Stop()
	for {
		select {
		case <-f.child.Done():
			require.FailNow(t, "the filter ended")
		case <-end.C:
			return
		case <-tick.C:
			code, _, err := f.get(t.Context(), "/healthz")
			require.NoError(t, err)
			require.Equal(t, http.StatusOK, code)
		}
	}
}

func startAgain(ctx context.Context, pg *devservices.Postgres) error { return pg.Start(ctx) }

// TestStopWhilePostgresIsDown: SIGTERM is obeyed although the ledger is silent.
func TestStopWhilePostgresIsDown(t *testing.T) {
	t.Parallel()
	pg := ownPostgres(t)
	b := newBundle(t, setup{Postgres: pg})
	f := b.start(t, 0)
	b.produce(t, orders("acme:edifact", 0, 50)...)
	b.check(t)
	require.NoError(t, pg.Stop(t.Context()))
	b.produce(t, orders("acme:edifact", 25, 50)...)
	f.awaitNotReady(t)
	f.term(t)
	require.NoError(t, pg.Start(t.Context()))
	g := b.start(t, 0)
	b.produce(t, b.markers("last")...)
	b.check(t)
	g.term(t)
	b.checkStopped(t)
}

// requireRefusal calls a function by hand under a level that it must refuse.
func (b *bundle) requireRefusal(t *testing.T, function, level string) {
	t.Helper()
	c, err := pgx.Connect(t.Context(), b.db.AppURL)
	require.NoError(t, err)
	defer c.Close(context.WithoutCancel(t.Context()))
	var args int
	require.NoError(t, c.QueryRow(t.Context(), `select pronargs from pg_proc where proname = $1`, function).Scan(&args))
	nulls := strings.TrimSuffix(strings.Repeat("null,", args), ",")
	_, err = c.Exec(t.Context(), "select "+function+"("+nulls+")")
	var refused *pgconn.PgError
	require.ErrorAs(t, err, &refused, "%s under %s", function, level)
	require.Equal(t, "DL001", refused.Code, refused.Message)
	require.Contains(t, refused.Message, level)
}

// TestMonthMissing: the partitions of this month are made on demand.
func TestMonthMissing(t *testing.T) {
	t.Parallel()
	rng := seeded(t)
	b := newBundle(t, setup{})
	f := b.start(t, 0)
	b.produce(t, traffic(rng, "before", 300)...)
	b.check(t)
	b.asOwner(t, `do $$ declare t text; begin
		for t in select c.oid::regclass from pg_inherits i join pg_class c on c.oid = i.inhrelid
		         where i.inhparent in ('dedup_ledger'::regclass, 'dedup_sighting'::regclass) and c.relkind = 'r' loop
			execute 'drop table ' || t;
		end loop; end $$`)
	b.produce(t, traffic(rng, "after", 300)...)
	b.check(t)
	require.Positive(t, ask[int](t, b, `select count(*) from dedup_ledger`))
	require.Equal(t, 8, ask[int](t, b, `select count(*) from pg_inherits i join pg_class c on c.oid = i.inhrelid
		where i.inhparent in ('dedup_ledger'::regclass, 'dedup_sighting'::regclass) and c.relkind = 'r'`), "this month and three ahead")
	f.term(t)
	b.checkStopped(t)
}

// TestMigrationsAtOnce: several `migrate up` and several filters at the first
// start of a system.
func TestMigrationsAtOnce(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Unprepared: true})
	binary, err := shared.binary()
	require.NoError(t, err)
	var g errgroup.Group
	for i := range 4 {
		g.Go(func() error {
			c, err := devservices.StartChild(binary, []string{"migrate", "up", "-c", b.config},
				[]string{"DEDUP_POSTGRES_URL=" + b.db.OwnerURL}, b.dir+"/migrate-"+string(rune('0'+i))+".log")
			if err != nil {
				return err
			}
			<-c.Done()
			if c.ExitCode() != 0 {
				return errors.New("migrate up: " + c.Log())
			}
			return nil
		})
	}
	require.NoError(t, g.Wait())
	require.NotContains(t, b.command(t, nil, "migrate", "status"), "missing")
	b.ensureTopics(t)
	f := b.start(t, 0)
	b.produce(t, orders("acme:edifact", 0, 50)...)
	b.migrate(t) // once more, under a running filter
	b.produce(t, orders("acme:edifact", 25, 50)...)
	b.check(t)
	f.term(t)
	b.checkStopped(t)
}
