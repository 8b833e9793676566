package migrations_test

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/hung"
	"dedupledger/migrations"
)

// An old snapshot holds the build up. Writes go on meanwhile, and a killed build is resumed.
func TestPayloadIndexIsReplacedOnline(t *testing.T) {
	t.Parallel()
	url := database(t)("dedup_owner")
	require.NoError(t, migrations.UpTo(t.Context(), url, 19))
	conn, reader := connect(t, url), connect(t, url)
	const insertIntoEachMonth = `insert into dedup_ledger (h, first_seen_at, last_seen_at, expires_at, origin_gate, scope, key, payload_sha256, hash_mode, flow)
		select m, now() + make_interval(months => m), now(), 'infinity', 3, 'a:b', 'k', sha256(''), 'raw', 'b' from generate_series(0, 3) m returning key`
	_, err := conn.Exec(t.Context(), "set timezone = 'UTC'; set lock_timeout = '30s'; select dedup_months_1(3);"+insertIntoEachMonth)
	require.NoError(t, err)
	_, err = reader.Exec(t.Context(), "begin isolation level repeatable read; select 1")
	require.NoError(t, err)

	done := make(chan error, 1)
	go func() { done <- migrations.Up(t.Context(), url, migrations.Options{}) }()
	const build = ` from pg_stat_progress_create_index where datname = current_database() and phase = 'waiting for old snapshots'`
	require.Eventually(t, func() bool { return len(column(t, conn, "select phase"+build)) > 0 }, hung.Limit, 20*time.Millisecond)
	require.Len(t, column(t, conn, insertIntoEachMonth), 4)
	column(t, conn, "select pg_terminate_backend(pid)::text"+build)
	require.ErrorContains(t, <-done, "again to finish")
	require.NoError(t, reader.Close(t.Context()))

	var progress strings.Builder
	require.NoError(t, migrations.Up(t.Context(), url, migrations.Options{Logger: slog.New(slog.NewTextHandler(&progress, nil))}))
	require.Contains(t, progress.String(), "months_left=1 indexes_left=2", "the oldest month is one month, however many indexes it lacks")
	require.Equal(t, []string{"btree true"}, column(t, conn, `select distinct substring(d from 'USING (\w+)') || ' ' || indisvalid
		from pg_index, pg_get_indexdef(indexrelid) d where d like '%dedup_ledger%payload_sha256%'`))
	require.Len(t, column(t, conn, `select key from dedup_ledger where substr(payload_sha256, 1, 7) = substr(sha256(''), 1, 7)`), 8)
}
