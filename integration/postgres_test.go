package integration

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/stretchr/testify/require"

	"dedupledger/internal/devservices"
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
