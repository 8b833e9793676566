//go:build long

package integration

import (
	"testing"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"dedupledger/inbox"
	"dedupledger/outbox"
)

// Debezium and blue/green deployments publish every table. Doctor checks the libraries'
// tables too, and finds a month that lacks its replica identity before it is in use.
func TestPublicationOfAllTables(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 1})
	pool, err := pgxpool.New(t.Context(), b.db.OwnerURL)
	require.NoError(t, err)
	defer pool.Close()
	require.NoError(t, outbox.Migrate(t.Context(), pool))
	require.NoError(t, inbox.Migrate(t.Context(), pool))
	require.NoError(t, b.query(t.Context(), "create publication everything for all tables with (publish_via_partition_root)", nil))
	f := b.start(t, 0)
	for range 2 {
		b.produce(t, orders("acme:edifact", 0, 10)...)
		b.check(t)
	}
	f.term(t)
	requireFindings(t, b.doctor(t, 0), "ok ledger registration works")

	b.asOwner(t, ask[string](t, b, `select string_agg(format('alter table %s replica identity default', relid), ';') from pg_partition_tree('dedup_ledger')`))
	b.asOwner(t, "alter table dedup_inbox replica identity nothing")
	last := ask[string](t, b, "select max(relid::text) from pg_partition_tree('dedup_ledger')")
	requireFindings(t, b.doctor(t, 1), "FAIL ledger registering a", "does not have a replica identity",
		"repair: alter table "+last+" replica identity full", "FAIL ledger dedup_inbox is in a publication")
}
