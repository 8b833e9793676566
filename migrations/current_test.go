package migrations_test

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"dedupledger/internal/compat/released"
	"dedupledger/migrations"
)

// unused functions are still installed, but have neither a caller nor a successor.
var unused = []string{"dedup_hole_1"}

var commentLine = regexp.MustCompile(`(?m)^[ \t]*--.*\n`)

func migratedDatabase(t *testing.T) *pgx.Conn {
	t.Helper()
	url := database(t)("dedup_owner")
	require.NoError(t, migrations.Up(t.Context(), url, migrations.Options{}))
	return connect(t, url)
}

func column(t *testing.T, conn *pgx.Conn, sql string, args ...any) []string {
	t.Helper()
	rows, err := conn.Query(t.Context(), sql, args...)
	require.NoError(t, err)
	values, err := pgx.CollectRows(rows, pgx.RowTo[string])
	require.NoError(t, err)
	return values
}

// definition returns a function's signature, settings and body from pg_proc.
func definition(t *testing.T, conn *pgx.Conn, name string) string {
	t.Helper()
	all := column(t, conn, "select pg_get_functiondef(oid) from pg_proc where proname = $1", name)
	require.Len(t, all, 1, "%s must be installed, with one signature", name)
	return commentLine.ReplaceAllString(all[0], "")
}

// currentFiles returns the text of the files in current/ by function name.
func currentFiles(t *testing.T) map[string]string {
	t.Helper()
	paths, err := filepath.Glob("current/*.sql")
	require.NoError(t, err)
	files := map[string]string{}
	for _, path := range paths {
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		files[strings.TrimSuffix(filepath.Base(path), ".sql")] = string(text)
	}
	return files
}

func TestCurrentFilesMatchInstalledFunctions(t *testing.T) {
	t.Parallel()
	conn, files := migratedDatabase(t), currentFiles(t)
	newest := column(t, conn, `select distinct on (regexp_replace(proname, '_\d+$', '')) proname::text from pg_proc
		where proname ~ '^dedup_' and proname <> all($1)
		order by regexp_replace(proname, '_\d+$', ''), substring(proname from '\d+$')::integer desc`, unused)
	require.Subset(t, slices.Collect(maps.Keys(files)), newest, "a function has no file in current/")

	call := regexp.MustCompile(`\b(dedup_[a-z_]+_\d+)\(`)
	for name, text := range files {
		require.Regexp(t, `^(--.*\n)+create or replace function `+name+`\(`, text, "a description, then the function")
		installed := definition(t, conn, name)
		_, err := conn.Exec(t.Context(), text)
		require.NoError(t, err, name)
		require.Equal(t, installed, definition(t, conn, name), "run migrations/new.sh NAME %s", name)
		for _, m := range call.FindAllStringSubmatch(installed, -1) {
			require.NotEmpty(t, files[m[1]], "%s calls %s, which has no file in current/", name, m[1])
		}
	}
}

func TestGeneratedMigrationInstallsAnEdit(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS(".")))
	edited := strings.Replace(currentFiles(t)["dedup_digest_1"], "parallel safe", "parallel restricted", 1)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "current", "dedup_digest_1.sql"), []byte(edited), 0o600))
	script := filepath.Join(dir, "new.sh")

	out, err := exec.Command("sh", script, "edit", "dedup_typo_1").CombinedOutput()
	require.Error(t, err)
	require.Contains(t, string(out), "dedup_typo_1.sql does not exist")

	out, err = exec.Command("sh", script, "edit", "dedup_digest_1", "dedup_account_1").CombinedOutput()
	require.NoError(t, err, string(out))
	text, err := os.ReadFile(filepath.Join(dir, "sql", fmt.Sprintf("%05d_edit.sql", migrations.Version()+1)))
	require.NoError(t, err)
	statements, err := migrations.Statements(migrations.Source{SQL: string(text)})
	require.NoError(t, err)
	require.Len(t, statements, 2)

	conn := migratedDatabase(t)
	w := watch(t, conn)
	for _, s := range statements {
		require.Equal(t, saidOf(s), w.run(s.SQL))
	}
	require.Contains(t, definition(t, conn, "dedup_digest_1"), "PARALLEL RESTRICTED")
}

// schemaContract lists what a running program relies on: function signatures,
// columns, the columns an insert must fill, and permission to start.
const schemaContract = `
	with columns as (
		select c.relname, a.* from pg_class c join pg_attribute a on a.attrelid = c.oid
		where c.relname ~ '^dedup_' and c.relkind in ('r', 'p', 'v', 'c') and not c.relispartition and a.attnum > 0 and not a.attisdropped)
	select concat(proname, '(', pg_get_function_arguments(oid), ') ', pg_get_function_result(oid)) from pg_proc where proname ~ '^dedup_'
	union all select concat(relname, '.', attname, ' ', format_type(atttypid, atttypmod)) from columns
	union all select concat(relname, ' requires ', array_agg(attname order by attnum) filter (where attnotnull and not atthasdef and attidentity = ''))
		from columns group by relname
	union all select concat('runs_from admits the release: ', runs_from <= $1::bigint) from dedup_meta`

func TestMigrationsKeepTheReleasedSchema(t *testing.T) {
	t.Parallel()
	for _, r := range released.All() {
		t.Run(r.Version, func(t *testing.T) {
			t.Parallel()
			requireSchemaKept(t, r)
		})
	}
}

func requireSchemaKept(t *testing.T, r released.Release) {
	t.Helper()
	conn := connect(t, database(t)("dedup_owner"))
	var contract []string
	brokenBy := func(sql string) []string {
		_, err := conn.Exec(t.Context(), sql)
		require.NoError(t, err)
		if contract == nil {
			return nil
		}
		now := column(t, conn, schemaContract, r.Schema)
		return slices.DeleteFunc(slices.Clone(contract), func(item string) bool { return slices.Contains(now, item) })
	}
	sources, err := migrations.Sources()
	require.NoError(t, err)
	for i, source := range sources {
		require.False(t, i > 0 && source.Version == sources[i-1].Version, "%s: the number is taken", source.Name)
		require.Empty(t, brokenBy(source.SQL), "%s breaks release %s; see current/README.md", source.Name, r)
		if source.Version == r.Schema {
			contract = column(t, conn, schemaContract, r.Schema)
		}
	}

	require.Empty(t, brokenBy("alter table dedup_gap add column optional integer not null default 0"))
	for _, sql := range []string{
		"drop function dedup_import_1",
		"alter table dedup_gap rename column note to remark",
		"alter table dedup_gap add column mandatory integer not null",
		fmt.Sprintf("update dedup_meta set runs_from = %d", r.Schema+1),
	} {
		require.NotEmpty(t, brokenBy("begin; "+sql), "not detected: %s", sql)
		require.Empty(t, brokenBy("rollback"))
	}
}
