//go:build long

package integration

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"dedupledger/internal/doctor"
)

// The snapshot belongs to another role, so the filter's role cannot see when it began.
func TestDoctorFindsAnOldSnapshot(t *testing.T) {
	t.Parallel()
	pg, err := shared.services.StartPostgres(t.Context()) // transaction IDs are counted per server
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, pg.Close()) })
	b := newBundle(t, setup{Partitions: 1, Postgres: pg})
	connect := func(url string) *pgx.Conn {
		conn, err := pgx.Connect(t.Context(), url)
		require.NoError(t, err)
		t.Cleanup(func() { _ = conn.PgConn().Conn().Close() })
		return conn
	}
	report := connect(b.db.ReadURL)
	_, err = report.Exec(t.Context(), "begin isolation level repeatable read; select 1")
	require.NoError(t, err)
	pid := strconv.Itoa(int(report.PgConn().PID()))

	holders, err := doctor.AskHolders(t.Context(), connect(b.db.AdminURL))
	require.NoError(t, err)
	seen := holders[slices.IndexFunc(holders, func(h doctor.Holder) bool { return h.ID == pid })]
	require.Positive(t, seen.Age)
	seen.Age = time.Minute
	require.Empty(t, doctor.JudgeHolders([]doctor.Holder{seen}))
	seen.Age = time.Hour
	require.Contains(t, doctor.JudgeHolders([]doctor.Holder{seen})[0].Text, "1h0m0s")

	const warning = "holds a snapshot"
	require.NotContains(t, b.try(t, nil, "doctor").stdout, warning)
	_, err = connect(b.db.OwnerURL).Exec(t.Context(),
		"do 'begin for i in 1..20000 loop perform pg_current_xact_id(); commit; end loop; end'")
	require.NoError(t, err)
	found := b.try(t, nil, "doctor").stdout
	require.Contains(t, found, warning)
	require.Contains(t, found, "pg_terminate_backend("+pid+")")
}
