//go:build tools

package archive

import (
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"dedupledger/internal/base/pgtimeout"
)

// PostgreSQL has transaction_timeout from version 17 on.
func TestLongWorkLiftsTheTransactionTimeout(t *testing.T) {
	t.Parallel()
	server, err := tools(t).StartNewestPostgres(t.Context(), "transaction_timeout=1h")
	require.NoError(t, err)
	conn := connect(t, server.URL())
	limit := func() (value string) {
		require.NoError(t, conn.QueryRow(t.Context(), "show transaction_timeout").Scan(&value))
		return value
	}

	require.NoError(t, pgx.BeginFunc(t.Context(), conn, func(tx pgx.Tx) error {
		_, err := tx.Exec(t.Context(), pgtimeout.LiftForTransaction)
		require.Equal(t, "0", limit())
		return err
	}))
	require.Equal(t, "1h", limit(), "after that transaction")

	archive := &Archive{Conn: conn}
	require.NoError(t, archive.lock(t.Context()))
	require.Equal(t, "0", limit())
}
