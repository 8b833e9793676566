package integration

import (
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"dedupledger/internal/program/command/doctor"
	"dedupledger/ledger/cold"
)

func TestDoctorCountsTheMonthsThatWindowsReach(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{NoTopics: true})
	b.migrate(t)
	conn, err := pgx.Connect(t.Context(), b.db.OwnerURL)
	require.NoError(t, err)
	defer conn.Close(t.Context())
	_, err = conn.Exec(t.Context(), `select dedup_month(now() - make_interval(months => m)) from generate_series(1, 9) m;
		insert into dedup_scope (scope, max_window) values ('acme:as2', 180 * 86400)`)
	require.NoError(t, err)
	s, err := doctor.AskServer(t.Context(), conn)
	require.NoError(t, err)
	require.EqualValues(t, 180, s.WindowDays)
	require.Contains(t, []int64{6, 7}, s.KeyIndexes/s.LargerKeyIndex, "empty months have indexes of one size")
	require.Zero(t, s.Avoidable)

	b.asOwner(t, `update dedup_scope set scope = 'acme:_documents'`)
	before, err := doctor.AskServer(t.Context(), conn)
	require.NoError(t, err)
	require.GreaterOrEqual(t, before.Avoidable, 3*s.LargerKeyIndex)
	_, err = cold.Ensure(t.Context(), cold.Config{URL: b.db.OwnerURL}, cold.Upkeep{})
	require.NoError(t, err)
	after, err := doctor.AskServer(t.Context(), conn)
	require.NoError(t, err)
	require.Equal(t, []int64{before.KeyIndexes - before.Avoidable, 0}, []int64{after.KeyIndexes, after.Avoidable})
}
