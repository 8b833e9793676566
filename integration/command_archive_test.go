package integration

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"dedupledger/integration/ledgerdb"
	"dedupledger/integration/proxy"
	"dedupledger/internal/dev/hung"
)

func (b *bundle) archiveSettings(t *testing.T) []string {
	t.Helper()
	return []string{
		"DEDUP_ARCHIVE_DIR=" + t.TempDir(), "DEDUP_ARCHIVE_ALLOW_EPHEMERAL=true",
		"DEDUP_ARCHIVE_POSTGRES_URL=" + b.db.OwnerURL, "DEDUP_ARCHIVE_KEEP=100y", "GORACE=atexit_sleep_ms=0",
	}
}

// everyValue returns the content of two tables.
func (b *bundle) everyValue(t *testing.T, rows, sightings string) (all string) {
	t.Helper()
	conn, err := pgx.Connect(t.Context(), b.db.OwnerURL)
	require.NoError(t, err)
	defer conn.Close(t.Context())
	for _, table := range []string{rows, sightings} {
		var text string
		require.NoError(t, conn.QueryRow(t.Context(), "select string_agg(d::text, e'\\n' order by d::text) from "+table+" d").Scan(&text))
		all += text
	}
	return all
}

func (b *bundle) awaitArchiverGone(t *testing.T) {
	t.Helper()
	b.awaitSQL(t, "select not exists (select from pg_stat_activity where datname = current_database() and application_name = 'dedup archive')")
}

func (b *bundle) requireRestores(t *testing.T, env []string, want string) {
	t.Helper()
	b.awaitArchiverGone(t)
	require.True(t, ask[bool](t, b, "select to_regclass('dedup_ledger_2019_03') is null"))
	t.Log("\n", b.command(t, env, "archive", "restore", "--month", "2019-03"), b.command(t, env, "archive", "list"), b.command(t, env, "archive", "verify"))
	require.Equal(t, want, b.everyValue(t, "dedup_restored_2019_03", "dedup_restored_2019_03_sighting"))
}

func TestArchiveOfAFilteredMonth(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 1})
	b.fillOldMonth(t, b.start(t, 0, patient))
	b.requireOldMonthArchived(t)
}

// fillOldMonth lets f write ledger rows, stops it and dates the rows back to 2019.
func (b *bundle) fillOldMonth(t *testing.T, f *filter) {
	t.Helper()
	b.produce(t, ordersAndResends(1)...)
	b.check(t)
	f.term(t)
	b.asOwner(t, ledgerdb.UnpackSQL)
	b.asOwner(t, `select dedup_month('2019-03-15');
		update dedup_ledger set first_seen_at = '2019-03-15Z', last_seen_at = '2019-03-16Z', expires_at = '2019-04-15Z';
		update dedup_sighting set seen_at = '2019-03-16Z', row_first_seen_at = case when key is not null then '2019-03-15Z'::timestamptz end, state = replace(state, 'open', 'dismissed')`)
}

// requireOldMonthArchived lets the background job archive the rows of fillOldMonth, then
// restores, searches and exports them.
func (b *bundle) requireOldMonthArchived(t *testing.T) {
	t.Helper()
	want := b.everyValue(t, "dedup_ledger", "dedup_event")
	key := ask[string](t, b, "select key from dedup_ledger where drift_count > 0")
	require.Contains(t, b.try(t, nil, "doctor").stdout, "1 month past months.keep")

	env := b.archiveSettings(t)
	api := b.serve(t, append(env, "DEDUP_ARCHIVE_ENABLED=true")...)
	api.awaitMetric(t, "dedup_archive_rows_total", nil, func(rows float64) bool { return rows == 11 })
	api.awaitMetric(t, "dedup_archive_oldest_unarchived_seconds", nil, func(seconds float64) bool { return seconds == 0 })
	b.requireRestores(t, env, want)

	file := filepath.Join(t.TempDir(), "order.edi")
	require.NoError(t, os.WriteFile(file, order("beta:edifact", "changed", 5).Value, 0o600))
	require.Contains(t, b.try(t, api.server(), "search", "--file", file, "--since", "2019-01-01").stderr, "Archived months were not searched (2019-03)")
	require.Contains(t, b.command(t, api.server(), "search", "--file", file, "--archive"), key)
	require.Contains(t, b.try(t, api.server(), "explain", "beta:edifact", key).stderr, "2019-03 (excluded)")
	require.Regexp(t, "(?s)2019-03-15.*2019-03-16", b.command(t, api.server(), "explain", "beta:edifact", key, "--archive"))

	id := b.csv(t, api, "search", key, "--archive", "--tenant", "beta")["id"][0]
	require.Regexp(t, "(?s)2019-03-15.*2019-03-16", b.command(t, api.server(), "explain", id, "--archive"))

	b.registerCached(t, api, "erased")
	require.Regexp(t, "archive files +2", b.command(t, env, "tenant", "export", "beta", "--dir", t.TempDir(), "--reason", "audit"))
	b.awaitArchiverGone(t)
	require.Contains(t, b.command(t, env, "tenant", "erase", "acme", "--live", "--reason", "contract ended"), "Kafka records until")
	entry := b.factKey(ask[string](t, b, "select ledger_id::text from dedup_meta"), "acme:as4", "hdr:erased")
	require.Zero(t, redisClient(t, shared.services.RedisAddr).Exists(t.Context(), entry).Val())
	require.Equal(t, "NEW", api.check(t, "", "acme:as4", "erased", shaOne).verdict())
}

// killArchiver starts `dedup archive run` and sends it SIGKILL at the first statement that
// no earlier run was killed at. PostgreSQL still receives that statement.
func (b *bundle) killArchiver(t *testing.T, env []string, visited map[string]bool) (killed bool) {
	t.Helper()
	binary, err := shared.binary()
	require.NoError(t, err)
	owner, err := url.Parse(b.db.OwnerURL)
	require.NoError(t, err)
	p, err := proxy.Listen(proxy.AnyPort)
	require.NoError(t, err)
	ctx, kill := context.WithTimeout(t.Context(), hung.Limit)
	defer kill()
	requests := func(to, from net.Conn) {
		var previous string // tells one commit from another
		for buffer := make([]byte, 1<<16); !killed; {
			n, err := from.Read(buffer)
			if err != nil {
				return
			}
			if buffer[0] == 'Q' || buffer[0] == 'P' { // Query or Parse
				step := previous + string(buffer[:n])
				killed, visited[step], previous = !visited[step], true, string(buffer[:n])
			}
			if killed {
				kill()
				_, _ = from.Read(buffer[n:]) // returns when the process is gone
			}
			_, _ = to.Write(buffer[:n])
		}
	}
	p.Serve(owner.Host, func() (_, _ proxy.Pipe) { return requests, proxy.Copy })
	owner.Host, owner.RawQuery = p.Addr(), "sslmode=disable"
	var out bytes.Buffer
	cmd := exec.CommandContext(ctx, binary, "archive", "run", "-c", b.config)
	cmd.Env = environment(append(env, patientConnect, "DEDUP_ARCHIVE_POSTGRES_URL="+owner.String()))
	cmd.Stderr = &out
	err = cmd.Run()
	p.Close()
	require.True(t, killed || err == nil, "%v\n%s", err, &out)
	b.awaitArchiverGone(t)
	return killed
}

//suite:full
func TestArchiveSurvivesAKillAtEveryStatement(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 1})
	b.asOwner(t, `select dedup_month('2019-03-15');
		insert into dedup_ledger (h, first_seen_at, last_seen_at, expires_at, origin_gate, scope, key, payload_sha256, hash_mode, flow)
		select n, '2019-03-15', '2019-03-15', '2019-03-16', 3, 't' || n % 2 || ':as2', 'hdr:' || n, sha256(n::text::bytea), 'raw', 'as2' from generate_series(1, 70) n;
		insert into dedup_sighting (seen_at, origin_gate, scope, key, status, payload_sha256, flow)
		select last_seen_at, 3, scope, key, 'SEEN', payload_sha256, flow from dedup_ledger`)
	want := b.everyValue(t, "dedup_ledger", "dedup_sighting")
	b.start(t, 0, patient)
	env, visited := b.archiveSettings(t), map[string]bool{}
	for b.killArchiver(t, env, visited) {
		require.Less(t, len(visited), 200)
		b.produce(t, orders("beta:edifact", len(visited), 2)...)
		require.Equal(t, 70, ask[int](t, b, `select (select count(*) from dedup_ledger where first_seen_at < '2020-01-01') +
			(select coalesce(sum(row_count), 0)::int from dedup_archive join dedup_archive_file using (sequence) where state = 'archived' and kind = 'ledger')`))
	}
	t.Log(len(visited), "kills")
	require.Contains(t, fmt.Sprint(visited), "drop table")
	b.requireRestores(t, env, want)
	b.check(t)
}
