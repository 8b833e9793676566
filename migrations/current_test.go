package migrations_test

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"dedupledger/migrations"
)

var (
	commentLine  = regexp.MustCompile(`(?m)^[ \t]*--.*\n`)
	functionCall = regexp.MustCompile(`\b(dedup_[a-z_]+)\(`)
)

// calledBy returns the functions that a function's definition names, including itself.
func calledBy(definition string) []string {
	var names []string
	for _, match := range functionCall.FindAllStringSubmatch(commentLine.ReplaceAllString(definition, ""), -1) {
		names = append(names, match[1])
	}
	return names
}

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
	for name, text := range files {
		require.Regexp(t, `(?s)^(--[^\n]*\n)+create or replace function `+name+`\(.*\$\$;\n$`, text, "a description, then the function")
		installed := definition(t, conn, name)
		_, err := conn.Exec(t.Context(), text) // unlike Up, this checks the body
		require.NoError(t, err, name)
		require.Equal(t, installed, definition(t, conn, name), name)
		for _, step := range calledBy(installed) {
			require.NotEmpty(t, files[step], "%s calls %s, which has no file in current/", name, step)
		}
	}
	require.Empty(t, column(t, conn, "select proname::text from pg_proc where proname ~ '^dedup_' and has_function_privilege('public', oid, 'execute')"))
}

func TestOnlyTheOwnerMayCallMarkedFunctions(t *testing.T) {
	t.Parallel()
	conn := migratedDatabase(t)
	denied := column(t, conn, `select proname::text from pg_proc where proname ~ '^dedup_'
		and not has_function_privilege('dedup_app', oid, 'execute') and not has_function_privilege('dedup_read', oid, 'execute')`)
	triggers := column(t, conn, `select proname::text from pg_proc where proname ~ '^dedup_' and prorettype = 'trigger'::regtype`)
	require.NotEmpty(t, triggers)
	require.ElementsMatch(t, append(triggers, "dedup_payload_bloom"), denied)
	requireDenied(t, connect(t, as(t, conn.Config().Database, "dedup_app")), "select dedup_payload_bloom('dedup_ledger')")
}

func TestInstallingDropsOnlyTheLedgersUndefinedFunctions(t *testing.T) {
	t.Parallel()
	conn := migratedDatabase(t)
	_, err := conn.Exec(t.Context(), `
		create function dedup_removed() returns integer language sql return 1;
		update dedup_meta set functions = functions || '{dedup_removed}';
		create function dedup_digest(earlier_signature integer) returns integer language sql return 1;
		create function dedup_outbox_put() returns integer language sql return 1;
		create function dedup_of_a_user() returns integer language sql return 1`)
	require.NoError(t, err)

	require.NoError(t, pgx.BeginFunc(t.Context(), conn, func(tx pgx.Tx) error {
		return migrations.InstallFunctions(t.Context(), tx)
	}))
	want := append(slices.Collect(maps.Keys(currentFiles(t))), "dedup_outbox_put", "dedup_of_a_user")
	require.ElementsMatch(t, want, column(t, conn, "select proname::text from pg_proc where proname ~ '^dedup_'"))
}

func TestAFailedUpgradeChangesNothing(t *testing.T) {
	t.Parallel()
	url := database(t)("dedup_owner")
	require.NoError(t, migrations.UpTo(t.Context(), url, 69))
	conn := connect(t, url)
	const objects = `select relname::text from pg_class where relname ~ '^dedup_'
		union all select proname::text from pg_proc where proname ~ '^dedup_' order by 1`
	_, err := conn.Exec(t.Context(), "alter table dedup_watch rename to away") // only after.sql misses it
	require.NoError(t, err)
	before := column(t, conn, objects)

	require.ErrorContains(t, migrations.Up(t.Context(), url, migrations.Options{}), "granting privileges")
	require.Equal(t, before, column(t, conn, objects))
	require.Equal(t, &migrations.VersionError{Have: 69, Want: migrations.Version()}, migrations.Check(t.Context(), conn))
}
