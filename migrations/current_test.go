package migrations_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"dedupledger/migrations"
)

var (
	commentLine  = regexp.MustCompile(`(?m)^[ \t]*--.*\n`)
	functionCall = regexp.MustCompile(`\b(dedup_[a-z_]+_\d+)\(`)
)

// calledBy returns the numbered functions that a function's definition names, including itself.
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
	_, err := conn.Exec(t.Context(), "drop function dedup_count_2; update dedup_meta set functions_version = 49; alter table dedup_watch rename to away")
	require.NoError(t, err)
	const granted = "select has_function_privilege('dedup_app', oid, 'execute')::text from pg_proc where proname = 'dedup_count_2'"
	require.ErrorContains(t, migrations.Up(t.Context(), url, migrations.Options{}), "granting privileges")
	require.Empty(t, column(t, conn, granted))

	_, err = conn.Exec(t.Context(), "alter table away rename to dedup_watch")
	require.NoError(t, err)
	require.NoError(t, migrations.Up(t.Context(), url, migrations.Options{}))
	require.Equal(t, []string{"true"}, column(t, conn, granted))
}
