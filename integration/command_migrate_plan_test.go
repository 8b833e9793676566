package integration

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestMigratePlan: before the first migration the plan has every statement with
// what it locks, for people and for machines; after it, what every run does.
//
//suite:full
func TestMigratePlan(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Unprepared: true})
	owner := []string{"DEDUP_POSTGRES_URL=" + b.db.OwnerURL}
	type statement struct {
		Migration, SQL string
		Locks          map[string]string
		Scans          []string
	}
	plan := func() (all []statement) {
		require.NoError(t, json.Unmarshal([]byte(b.command(t, owner, "migrate", "plan", "-o", "json")), &all))
		return all
	}
	require.Contains(t, b.command(t, owner, "migrate", "plan"),
		"-- >> locks dedup_ledger: SHARE UPDATE EXCLUSIVE (reading and writing go on); ")
	brief, whole := b.command(t, owner, "migrate", "plan"), b.command(t, owner, "migrate", "plan", "--functions")
	require.Contains(t, brief, "--   dedup_lock_scopes\n")
	require.NotContains(t, brief, "create or replace function dedup_lock_scopes")
	require.Contains(t, whole, "create or replace function dedup_lock_scopes")
	t.Logf("%d lines, or %d with the functions", strings.Count(brief, "\n"), strings.Count(whole, "\n"))
	before := plan()
	require.Greater(t, len(before), 20)
	b.migrate(t)
	after := plan()
	require.Len(t, after, 1)
	require.Equal(t, before[len(before)-1], after[0])
	const mode = "SHARE UPDATE EXCLUSIVE"
	require.Equal(t, map[string]string{"dedup_ledger": mode, "dedup_sighting": mode, "dedup_pack": mode}, after[0].Locks)
}
