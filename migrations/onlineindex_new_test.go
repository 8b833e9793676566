package migrations_test

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/hung"
	"dedupledger/migrations"
)

// A concurrent index build waits for every older snapshot in its database, such as a backup's.
func TestANewLedgerWaitsForNoOtherTransaction(t *testing.T) {
	t.Parallel()
	url := database(t)("dedup_owner")
	_, err := connect(t, url).Exec(t.Context(), "begin isolation level repeatable read; select 1")
	require.NoError(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), hung.Limit)
	defer cancel()
	require.NoError(t, migrations.Up(ctx, url, migrations.Options{}))
	require.Empty(t, column(t, connect(t, url), "select indexrelid::regclass::text from pg_index where not indisvalid"))
}
