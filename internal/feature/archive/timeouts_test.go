package archive

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// Servers before PostgreSQL 17 lack transaction_timeout, and must not be asked to set it.
func TestTheArchiveLiftsEveryLimitOnItsDuration(t *testing.T) {
	t.Parallel()
	const ofLimits = ` from pg_settings where name in
		('statement_timeout', 'transaction_timeout', 'idle_session_timeout', 'idle_in_transaction_session_timeout')`
	f := newFixture(t)
	_, err := f.Conn.Exec(t.Context(), `select set_config(name, '1h', false)`+ofLimits)
	require.NoError(t, err)

	require.NoError(t, f.lock(t.Context()))
	var left []string
	require.NoError(t, f.Conn.QueryRow(t.Context(), `select array(select name`+ofLimits+` and setting <> '0')`).Scan(&left))
	require.Empty(t, left)
}
