package migrations_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/compat/released"
	"dedupledger/migrations"
)

const retiredStepSQL = "select proname::text from pg_proc where proname = 'dedup_judge_1'"

func TestRetiredStepsOutliveOpenTransactions(t *testing.T) {
	t.Parallel()
	as := database(t)
	url := as("dedup_owner")
	require.NoError(t, migrations.Up(t.Context(), url, migrations.Options{}))
	owner := connect(t, url)
	require.Empty(t, column(t, owner, retiredStepSQL), "a new ledger")

	_, err := owner.Exec(t.Context(), "create function dedup_judge_1() returns integer return 1")
	require.NoError(t, err)
	open, err := connect(t, as("dedup_app")).Begin(t.Context())
	require.NoError(t, err)

	require.NoError(t, migrations.Up(t.Context(), url, migrations.Options{LockTimeout: 50 * time.Millisecond}))
	require.NotEmpty(t, column(t, owner, retiredStepSQL), "the open transaction may still call it")

	require.NoError(t, open.Commit(t.Context()))
	require.NoError(t, migrations.Up(t.Context(), url, migrations.Options{}))
	require.Empty(t, column(t, owner, retiredStepSQL))
}

func TestANewerProgramsFunctionsAreNotRetired(t *testing.T) {
	t.Parallel()
	conn := migratedDatabase(t)
	_, err := conn.Exec(t.Context(), `create function dedup_judge_1() returns integer return 1;
		update dedup_meta set functions_version = functions_version + 1`)
	require.NoError(t, err)

	require.NoError(t, migrations.Up(t.Context(), conn.Config().ConnString(), migrations.Options{}))
	require.NotEmpty(t, column(t, conn, retiredStepSQL))
}

// Some entry points of the first releases have their bodies in migrations, which nobody edits.
func TestFunctionsWithoutAFileCallOnlyEntryPoints(t *testing.T) {
	t.Parallel()
	conn := migratedDatabase(t)
	files := currentFiles(t)
	entryPoints := released.Last().EntryPoints()
	installed := column(t, conn, "select proname::text from pg_proc where proname ~ '^dedup_'")

	for _, name := range installed {
		if files[name] != "" {
			continue
		}
		require.NotEmpty(t, entryPoints[name], "%s needs a file in current/, or a line in retired.txt", name)
		for _, step := range calledBy(definition(t, conn, name)) {
			require.NotEmpty(t, entryPoints[step], "%s cannot change, so %s must be an entry point", name, step)
		}
	}
}
