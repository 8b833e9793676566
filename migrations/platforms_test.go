package migrations_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/released"
	"dedupledger/migrations"
)

func TestOldAndNewMonthsHaveAReplicaIdentity(t *testing.T) {
	t.Parallel()
	url := database(t)("dedup_owner")
	conn := connect(t, url)
	const without = `select relname::text from pg_class where relname ~ '^dedup_' and relkind in ('r', 'p')
		and relreplident <> 'f' and pg_get_replica_identity_index(oid) is null`
	require.NoError(t, migrations.UpTo(t.Context(), url, released.V010.Schema))
	column(t, conn, "select dedup_month_1('2001-01-15')::text")
	require.Subset(t, column(t, conn, without), []string{"dedup_ledger_2001_01", "dedup_sighting_2001_01"})
	id := column(t, conn, "select dedup_server_1() || '/' || pg_relation_filepath('dedup_position')")

	require.NoError(t, migrations.Up(t.Context(), url, migrations.Options{}))
	column(t, conn, "select dedup_month('2002-01-15')::text")
	require.Empty(t, column(t, conn, without))
	require.Equal(t, id, column(t, conn, "select dedup_server()"), "positions stay in sync")
}
