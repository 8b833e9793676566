package migrations_test

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/compat/released"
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
	return all[0]
}

// currentFiles returns the text of the files in current/ by function name.
func currentFiles(t *testing.T) map[string]string {
	t.Helper()
	paths, err := filepath.Glob("current/*/*.sql")
	require.NoError(t, err)
	files := map[string]string{}
	for _, path := range paths {
		text, err := os.ReadFile(path)
		require.NoError(t, err)

		name := strings.TrimSuffix(filepath.Base(path), ".sql")
		require.Empty(t, files[name], "%s has a file in two folders", name)
		files[name] = string(text)
	}
	return files
}

func TestCurrentFilesAreWhatIsInstalled(t *testing.T) {
	t.Parallel()
	conn, files := migratedDatabase(t), currentFiles(t)
	newest := column(t, conn, `select distinct on (regexp_replace(proname, '_\d+$', '')) proname::text from pg_proc
		where proname ~ '^dedup_' and proname <> all($1)
		order by regexp_replace(proname, '_\d+$', ''), substring(proname from '\d+$')::integer desc`, unused)
	require.Subset(t, slices.Collect(maps.Keys(files)), newest, "a function has no file in current/")

	call := regexp.MustCompile(`\b(dedup_[a-z_]+_\d+)\(`)
	for name, text := range files {
		require.Regexp(t, `(?s)^(--[^\n]*\n)+create or replace function `+name+`\(.*\$\$;\n$`, text, "a description, then the function")
		installed := definition(t, conn, name)
		_, err := conn.Exec(t.Context(), text) // unlike Up, this checks the body
		require.NoError(t, err, name)
		require.Equal(t, installed, definition(t, conn, name), name)
		for _, m := range call.FindAllStringSubmatch(commentLine.ReplaceAllString(installed, ""), -1) {
			require.NotEmpty(t, files[m[1]], "%s calls %s, which has no file in current/", name, m[1])
		}
	}
	require.Empty(t, column(t, conn, "select proname::text from pg_proc where proname ~ '^dedup_' and has_function_privilege('public', oid, 'execute')"))
}

// A database gets the functions only with a new schema version.
func TestChangedFunctionsHaveANewMigration(t *testing.T) {
	t.Parallel()
	files, sum := currentFiles(t), sha256.New()
	description := regexp.MustCompile(`^(--.*\n)+`) // PostgreSQL does not store it
	for _, name := range slices.Sorted(maps.Keys(files)) {
		sum.Write([]byte(description.ReplaceAllString(files[name], "")))
	}
	sources, err := migrations.Sources()
	require.NoError(t, err)
	recorded, checksumLine := "", regexp.MustCompile(`(?m)^-- functions: .*`)
	for _, source := range sources[migrations.FunctionsSince-1:] {
		recorded = cmp.Or(checksumLine.FindString(source.SQL), recorded)
		require.NotRegexp(t, `(?i)create\s+or\s+replace\s+function`, source.SQL, "%s: change the function in current/", source.Name)
	}
	want := fmt.Sprintf("-- functions: %.8x", sum.Sum(nil))
	require.Equal(t, want, recorded, "current/ has changed. Add sql/%05d_NAME.sql, starting with:\n-- +goose Up\n%s", migrations.Version()+1, want)
}

// Each case leaves a function that is not this program's, and the versions that another run recorded.
func TestFunctionsAreInstalledUnlessNewerOnesAre(t *testing.T) {
	t.Parallel()
	own := migrations.Version()
	for name, c := range map[string]struct{ migrations, functions int64 }{
		"this program's run stopped":    {own, own - 1},
		"a newer program's run stopped": {own + 2, own - 1},
		"this program's run ended":      {own, own},
		"a newer program's run ended":   {own + 2, own + 2},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			conn := migratedDatabase(t)
			url, pending := conn.Config().ConnString(), c.functions < own
			original := definition(t, conn, "dedup_digest_1")
			_, err := conn.Exec(t.Context(), fmt.Sprintf(`alter function dedup_digest_1 parallel restricted;
				insert into dedup_migration (version_id, is_applied) select generate_series(%d, %d), true;
				update dedup_meta set functions_version = %d`, own+1, c.migrations, c.functions))
			require.NoError(t, err)

			if err := migrations.Check(t.Context(), conn); pending {
				require.Equal(t, &migrations.VersionError{Have: c.functions, Want: own}, err)
			} else {
				require.NoError(t, err)
			}
			states, err := migrations.Status(t.Context(), url)
			require.NoError(t, err)
			require.Equal(t, !pending, states[len(states)-1].Applied)
			plan := planned(t, url)
			require.Equal(t, pending, strings.Contains(plan, "function dedup_digest_1("))
			require.Equal(t, !pending, strings.Contains(plan, "no migration is pending"))
			require.NotContains(t, plan, "add column")

			require.NoError(t, migrations.Up(t.Context(), url, migrations.Options{}))
			require.NoError(t, migrations.Check(t.Context(), conn))
			require.Equal(t, pending, original == definition(t, conn, "dedup_digest_1"))
			require.Equal(t, []string{fmt.Sprint(max(own, c.functions))}, column(t, conn, "select functions_version::text from dedup_meta"))
		})
	}
}

// A running program may call a new function as soon as the function's caller is replaced.
func TestFunctionsAndTheirGrantsCommitTogether(t *testing.T) {
	t.Parallel()
	conn := migratedDatabase(t)
	url := conn.Config().ConnString()
	_, err := conn.Exec(t.Context(), "drop function dedup_count_1; update dedup_meta set functions_version = 49; alter table dedup_watch rename to away")
	require.NoError(t, err)
	const granted = "select has_function_privilege('dedup_app', oid, 'execute')::text from pg_proc where proname = 'dedup_count_1'"
	require.ErrorContains(t, migrations.Up(t.Context(), url, migrations.Options{}), "granting privileges")
	require.Empty(t, column(t, conn, granted))

	_, err = conn.Exec(t.Context(), "alter table away rename to dedup_watch")
	require.NoError(t, err)
	require.NoError(t, migrations.Up(t.Context(), url, migrations.Options{}))
	require.Equal(t, []string{"true"}, column(t, conn, granted))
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
	functions := strings.Join(slices.Collect(maps.Values(currentFiles(t))), "")
	require.Empty(t, brokenBy("set local check_function_bodies = off;\n"+functions), "current/ breaks release %s", r)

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
