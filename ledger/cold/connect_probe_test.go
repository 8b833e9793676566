package cold_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
	"dedupledger/ledger/cold"
)

func (b *bundle) probe() error { return cold.Probe(b.Context(), cold.Config{URL: b.url("dedup_app")}) }

func TestProbeLeavesNothing(t *testing.T) {
	t.Parallel()
	b := setup(t)
	require.NoError(t, b.probe())
	require.NoError(t, cold.Probe(t.Context(), cold.Config{URL: b.url("dedup_app"), NoStatementCache: true}))
	b.exec(`alter table dedup_ledger enable row level security; create policy blind on dedup_ledger for insert with check (true)`)
	require.ErrorContains(t, b.probe(), "a SEEN record got the verdict NEW")
	for _, table := range []string{"ledger", "sighting", "hour", "scope", "position"} {
		require.Equal(t, "0", b.one("select count(*) from dedup_"+table), table)
	}
}

func TestMissingReplicaIdentityIsNoLostPrimary(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.l = b.open(cold.Config{MaxConns: 1, ApplicationName: "kept"})
	b.exec("create publication everything for all tables")
	require.NoError(t, b.probe())

	b.exec(b.one(`select string_agg(format('alter table %s replica identity default', relid), ';') from pg_partition_tree('dedup_ledger')`))
	require.ErrorContains(t, b.probe(), "does not have a replica identity")
	s := b.session(1, 0)
	s.run(rec{offset: 0, key: "k", payload: "a"})
	const backend = `select array_agg(pid) from pg_stat_activity where datname = current_database() and application_name = 'kept'`
	before := b.one(backend)
	_, err := b.l.Register(t.Context(), s.chunk(rec{offset: 1, key: "k", payload: "a"}))
	require.ErrorIs(t, err, ledger.ErrUnavailable, "the record is retried, not dead-lettered")
	require.ErrorContains(t, err, "PostgreSQL is up but refuses the statement")
	require.NoError(t, b.l.Ping(t.Context()))
	require.Equal(t, before, b.one(backend))
}
