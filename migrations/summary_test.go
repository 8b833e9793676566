package migrations_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/migrations"
)

func TestSummaryOfAnUpgrade(t *testing.T) {
	t.Parallel()
	var text strings.Builder
	require.NoError(t, migrations.WritePlan(&text, []migrations.Planned{
		{Name: "one.sql", Statements: []migrations.Statement{
			{Locks: []migrations.Lock{{Table: "a", Mode: "SHARE"}, {Table: "b", Mode: "SHARE"}}, Scans: []string{"b", "a"}},
			{Locks: []migrations.Lock{{Table: "a", Mode: "ACCESS EXCLUSIVE"}}, Scans: []string{"a"}, Rewrites: []string{"a"}},
		}},
		{Name: "two.sql", Statements: []migrations.Statement{
			{SQL: "-- then CREATE INDEX CONCURRENTLY", Locks: []migrations.Lock{{Table: "a", Mode: "ROW EXCLUSIVE"}}},
		}},
	}))
	require.Equal(t, []string{
		fmt.Sprintf("-- Summary: 2 of %d migrations pending.", migrations.Version()),
		"--   one.sql: blocks reads and writes of a; blocks writes to b; scans a, b; rewrites a",
		"--   two.sql: blocks no further table; then builds an index online (see its comment for the locks)",
	}, strings.Split(text.String(), "\n")[:3])
}

func TestSummaryBeforeAndAfterTheFirstMigration(t *testing.T) {
	t.Parallel()
	url := database(t)("dedup_owner")
	require.Regexp(t, `^-- Summary: .*\n-- The database has no ledger yet`, planned(t, url))
	require.NoError(t, migrations.Up(t.Context(), url, migrations.Options{}))
	require.Regexp(t, `^-- Summary: no migration is pending`, planned(t, url))
}
