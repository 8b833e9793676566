package migrations_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/migrations"
)

func TestLargeHourlyCountsAreIndexedAfterTheMigration(t *testing.T) {
	t.Parallel()
	url := database(t)("dedup_owner")
	require.NoError(t, migrations.UpTo(t.Context(), url, 69))
	conn := connect(t, url)
	_, err := conn.Exec(t.Context(), `insert into dedup_hour select now(), 1, 1, lpad(n::text, 80), 'DRIFT' from generate_series(1, 32000) n`)
	require.NoError(t, err)
	const valid = `select indisvalid::text from pg_index where indexrelid = to_regclass('dedup_hour_time')`
	require.NoError(t, migrations.UpTo(t.Context(), url, 71))
	require.Empty(t, column(t, conn, valid))
	require.NoError(t, migrations.Up(t.Context(), url, migrations.Options{}))
	require.Equal(t, []string{"true"}, column(t, conn, valid))
	require.Empty(t, column(t, conn, `select scope from dedup_hour where versions is not null`), "their outcomes are unknown")
}
