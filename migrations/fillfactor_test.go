package migrations_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/released"
	"dedupledger/migrations"
)

func TestMonthsThatTakeRowsGetTheStorageParameters(t *testing.T) {
	t.Parallel()
	url := database(t)("dedup_owner")
	conn := connect(t, url)
	require.NoError(t, migrations.UpTo(t.Context(), url, released.V010.Schema))
	column(t, conn, "select dedup_month_1(at::timestamptz)::text from unnest('{2001-01-15,2999-01-15}'::date[]) at")

	require.NoError(t, migrations.Up(t.Context(), url, migrations.Options{}))
	column(t, conn, "select dedup_month('2002-01-15')::text")
	require.Equal(t, []string{"dedup_ledger_2002_01", "dedup_ledger_2999_01"}, column(t, conn, `select relname::text from pg_class
		where relname ~ '_(2001|2002|2999)_01$' and reloptions = '{fillfactor=90}' order by 1`))
}
