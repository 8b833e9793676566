package archive

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/dev/hung"
	"dedupledger/internal/feature/archive/store"
	"dedupledger/ledger"
	"dedupledger/ledger/cold"
	"dedupledger/migrations"
)

var (
	template  *devservices.Database // migrated once, and copied for each test
	databases atomic.Int64
)

func TestMain(m *testing.M) {
	services, err := devservices.StartEmbedded(context.Background(), devservices.Options{})
	code := 0
	if err == nil {
		template = services.Database
		if err = migrations.Up(context.Background(), template.OwnerURL, migrations.Options{}); err == nil {
			code = m.Run()
		}
		err = errors.Join(err, services.Close(), goleak.Find())
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		code = 1
	}
	os.Exit(code)
}

const (
	march   Month = "2019-03"
	april   Month = "2019-04"
	may     Month = "2019-05"
	century       = 100 * 365 * 24 * time.Hour
	topicID       = "11111111-2222-3333-4444-555555555555"
)

// fixture is a ledger with an archive in a directory.
type fixture struct {
	*Archive
	t         testing.TB
	name, dir string
	db        *pgx.Conn // a second session of the owner
}

func connect(t testing.TB, url string) *pgx.Conn {
	t.Helper()
	conn, err := pgx.Connect(t.Context(), url)
	require.NoError(t, err)
	t.Cleanup(func() { _ = conn.Close(context.WithoutCancel(t.Context())) })
	_, err = conn.Exec(t.Context(), "set timezone = 'UTC'; set jit = off")
	require.NoError(t, err)
	return conn
}

func newFixture(t testing.TB) *fixture {
	t.Helper()
	return newFixtureFrom(t, template.Name, t.TempDir())
}

// newFixtureFrom copies a database that nobody is connected to.
func newFixtureFrom(t testing.TB, source, dir string) *fixture {
	t.Helper()
	f := &fixture{t: t, name: fmt.Sprintf("%s_%d", template.Name, databases.Add(1)), dir: dir}
	admin := connect(t, strings.Replace(template.AdminURL, template.Name, "postgres", 1))
	_, err := admin.Exec(t.Context(), "create database "+f.name+" owner dedup_owner template "+source)
	require.NoError(t, err)
	t.Cleanup(func() {
		_, err := admin.Exec(context.WithoutCancel(t.Context()), "drop database "+f.name+" with (force)")
		require.NoError(t, err)
	})
	f.db = connect(t, f.url(template.OwnerURL))
	f.Archive = &Archive{Conn: connect(t, f.url(template.OwnerURL)), Store: store.NewDir(f.dir), KeepOnline: 14, Retention: century, Actor: "test", AllowEphemeral: true}
	return f
}

// copy returns a copy of the database, with the same archive.
func (f *fixture) copy() *fixture {
	f.t.Helper()
	require.NoError(f.t, errors.Join(f.Conn.Close(f.t.Context()), f.db.Close(f.t.Context())))
	c := newFixtureFrom(f.t, f.name, f.dir)
	f.Conn, f.db = connect(f.t, f.url(template.OwnerURL)), connect(f.t, f.url(template.OwnerURL))
	c.Store, c.Retention = f.Store, f.Retention
	return c
}

func (f *fixture) adopt() *Adoption {
	f.t.Helper()
	r, err := f.Adopt(f.t.Context(), &Change{Reason: "test"})
	require.NoError(f.t, err)
	return r
}

func (f *fixture) erase(keepArchive bool) (*Erasure, error) {
	return f.EraseTenant(f.t.Context(), &EraseOptions{Tenant: "acme", KeepArchive: keepArchive})
}

func (f *fixture) hold(release bool) *Hold {
	f.t.Helper()
	h, err := f.HoldTenant(f.t.Context(), &HoldOptions{Tenant: "acme", Release: release})
	require.NoError(f.t, err)
	return h
}

// audits lists the states of the audit events of a kind.
func (f *fixture) audits(kind string) string {
	return f.value("select array_agg(detail->>'state' order by id) from dedup_action where kind = '" + kind + "'")
}

func (f *fixture) remove(pattern string) {
	f.t.Helper()
	require.NoError(f.t, os.RemoveAll(f.path(pattern)))
}

func (f *fixture) url(role string) string { return strings.Replace(role, template.Name, f.name, 1) }

func (f *fixture) sql(sql string, args ...any) {
	f.t.Helper()
	_, err := f.db.Exec(f.t.Context(), sql, args...)
	require.NoError(f.t, err)
}

func (f *fixture) value(sql string) (text string) {
	f.t.Helper()
	require.NoError(f.t, f.db.QueryRow(f.t.Context(), "select coalesce(("+sql+")::text, '')").Scan(&text))
	return text
}

// rows returns every value of a table.
func (f *fixture) rows(table string) string {
	f.t.Helper()
	return f.value("select string_agg(d::text, e'\\n' order by d::text) from " + table + " d")
}

func (f *fixture) online(m Month) bool {
	return f.value("to_regclass('"+m.table(kindLedger)+"')") != ""
}

// fill adds the keys hdr:1 to hdr:N, spread over three tenants, with every column in use.
// Key n belongs to acme if n is a multiple of 3. Its payload is "MONTH n".
func (f *fixture) fill(m Month, n int) *fixture {
	f.t.Helper()
	f.sql(fmt.Sprintf(`select dedup_month('%[1]s-15');
	insert into dedup_scope (scope) values ('acme:as2'), ('acme-eu:as2'), ('..:as2') on conflict do nothing;
	insert into dedup_ledger (h, first_seen_at, last_seen_at, expires_at, closed_at, closed_by, retry_count, drift_count, origin_gate, origin_topic,
		origin_partition, origin_epoch, origin_offset, origin_client, origin_attempt, scope, key, payload_sha256, canonical_sha256, hash_mode, source_service, flow, alias_of)
	select dedup_digest(scope, 'hdr:' || n), t, t + '1h', t + '1d', case when odd then t + '2h' end, case when odd then 'withdrawn' end, n %% 5, n %% 2,
		1 + odd::int, case when not odd then '%[3]s'::uuid end, n %% 4, 7, n, case when odd then 'gâteau' end, case when odd then '' end,
		scope, 'hdr:' || n, sha256(('%[1]s ' || n)::bytea), case when odd then sha256('c') end, 'raw', 'gateway', 'as2', case when odd then 'hdr:0' end
	from generate_series(1, %[2]d) n, lateral (select '%[1]s-01Z'::timestamptz + n * interval '1.000001s' t, n %% 2 = 1 odd,
		(array['acme', 'acme-eu', '..'])[n %% 3 + 1] || ':as2' scope) x;
	insert into dedup_sighting (seen_at, row_first_seen_at, origin_gate, origin_client, origin_attempt, scope, key, row_key, matched, status, payload_sha256, flow)
	select last_seen_at, first_seen_at, 2, 'erp', key, scope, 'hdr:alias', key, key, 'SEEN', payload_sha256, flow from %[4]s where origin_offset <= 12;
	insert into dedup_sighting (seen_at, origin_gate, scope, status, state, action, reason, payload_sha256, flow)
	values ('%[1]s-02', 3, '?:?', 'INVALID', 'dismissed', 1, 'scope.malformed', sha256(''), '?');
	update %[4]s set record_time = first_seen_at - interval '3h' where origin_gate = 1;
	update dedup_sighting set record_time = seen_at - interval '3h' where status = 'SEEN' and seen_at between '%[1]s-01Z' and '%[1]s-03Z';
	insert into dedup_action (at, actor, kind, scope, key, reason, detail)
	values ('%[1]s-03', 'ops', 'dismiss', 'acme:as2', 'hdr:6', e'two\nlines', '{"n": [1.50, "é"]}'), ('%[1]s-03', 'ops', 'skip', null, null, '', '{}')`,
		m, n, topicID, m.table(kindLedger)))
	return f
}

func (f *fixture) run(o RunOptions) []Outcome {
	f.t.Helper()
	outcomes, err := f.Run(f.t.Context(), o)
	require.NoError(f.t, err)
	return outcomes
}

// refuses requires that a run fails with this message and leaves March online.
func (f *fixture) refuses(message string) {
	f.t.Helper()
	_, err := f.Run(f.t.Context(), RunOptions{})
	require.ErrorContains(f.t, err, message)
	require.True(f.t, f.online(march))
}

// archivesWhole archives March and requires that a restore returns every value.
func (f *fixture) archivesWhole() {
	f.t.Helper()
	want := []string{f.rows("dedup_ledger_2019_03"), f.rows("dedup_sighting_2019_03"), f.rows("(select * from dedup_action where " + march.contains("at") + ")")}
	f.run(RunOptions{})
	require.False(f.t, f.online(march))
	f.restore()
	require.Equal(f.t, want, []string{f.rows("dedup_restored_2019_03"), f.rows("dedup_restored_2019_03_sighting"), f.rows("dedup_restored_2019_03_action")})
	require.Empty(f.t, f.problems())
}

func (f *fixture) restore() *Restored {
	f.t.Helper()
	r, err := f.Restore(f.t.Context(), march, false)
	require.NoError(f.t, err)
	return r
}

func (f *fixture) problems() string {
	v, err := f.Verify(f.t.Context(), "")
	if err != nil {
		return err.Error()
	}
	return strings.Join(v.Problems, "\n")
}

// at calls do once, when a step begins.
func (f *fixture) at(step string, do func()) {
	f.Progress = func(name string, _, _ int64) {
		if strings.Contains(name, step) {
			f.Progress = nil
			do()
		}
	}
}

const acmeMarch = "tenant=acme/month=2019-03/ledger-*"

func (f *fixture) path(pattern string) string {
	f.t.Helper()
	paths, err := filepath.Glob(filepath.Join(f.dir, pattern))
	require.NoError(f.t, err)
	require.NotEmpty(f.t, paths, pattern)
	return paths[0]
}

// flip changes one bit in the middle of a file. A second call undoes it.
func (f *fixture) flip(pattern string) {
	f.t.Helper()
	data, err := os.ReadFile(f.path(pattern))
	require.NoError(f.t, err)
	data[len(data)/2] ^= 1
	require.NoError(f.t, os.WriteFile(f.path(pattern), data, 0o600))
}

// searcher connects as the API does.
func (f *fixture) searcher() *Searcher {
	f.t.Helper()
	connection := cold.Config{
		URL:            f.url(template.AppURL),
		ConnectTimeout: hung.Limit, StatementTimeout: hung.Limit, SearchTimeout: hung.Limit,
	}
	l, err := cold.Open(f.t.Context(), connection)
	require.NoError(f.t, err)
	f.t.Cleanup(l.Close)
	return NewSearcher(l, f.Store, time.Minute, slog.New(slog.NewTextHandler(f.t.Output(), nil)))
}

// access is a tenant, or a prefix followed by *.
type access string

const everyone access = "*"

func (a access) AllTenants() bool           { return a == everyone }
func (a access) OnlyTenant() (string, bool) { return string(a), !strings.HasSuffix(string(a), "*") }
func (a access) MayTenant(name string) bool {
	prefix, glob := strings.CutSuffix(string(a), "*")
	return name == prefix || glob && strings.HasPrefix(name, prefix)
}

// lookUp searches all time for a key. skipped is like "2019-03 frozen".
func lookUp(t testing.TB, s *Searcher, include bool, who access, key string) (rows int, skipped string) {
	t.Helper()
	q, months := s.Querier(include)
	page, err := q.Registrations(t.Context(), &ledger.RegistrationsQuery{Tenants: who, Key: key, Since: time.Unix(0, 0)})
	require.NoError(t, err)
	for _, m := range months() {
		skipped += " " + m.Month + " " + m.Reason
	}
	return len(page.Items), strings.TrimSpace(skipped)
}

func requireLookUp(t *testing.T, s *Searcher, key string, rows int, skipped string) {
	t.Helper()
	n, months := lookUp(t, s, true, everyone, key)
	require.Equal(t, []any{rows, skipped}, []any{n, months})
}
