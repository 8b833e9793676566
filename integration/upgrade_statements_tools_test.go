//go:build tools

package integration

import (
	"context"
	"fmt"
	"net/http"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/released"
	"dedupledger/migrations"
	"dedupledger/topics"
)

// These tests pause a statement of a release after its first step, and migrate meanwhile. It goes on
// with its old body. Each uses the last release in which that body has steps that are retired now.

const patientStatements = "DEDUP_POSTGRES_STATEMENT_TIMEOUT=45s"

func TestUpgradeDuringARegistration(t *testing.T) {
	t.Parallel()
	b := newReleasedBundle(t, released.V070, setup{Partitions: 2})
	old := b.startReleased(t, released.V070, 0, patientStatements)

	b.migrateOnlyTables(t, released.V070)
	resume := b.pauseAtScopeInserts(t)
	b.produce(t, ordersAndResends(1)...)
	b.migrateDuring(t, "dedup_register_7", "dedup_close_items(%dedup_line_1%", resume)

	b.produce(t, append(ordersAndResends(2), b.markers("all-partitions")...)...)
	b.check(t)
	b.requireNothingRejected(t)
	old.term(t)
}

func TestUpgradeDuringARecovery(t *testing.T) {
	t.Parallel()
	b := newReleasedBundle(t, released.V090, setup{Partitions: 2})
	old := b.startReleased(t, released.V090, 0)
	lost := b.forgotten(t)
	old.term(t)
	b.asOwner(t, "truncate dedup_ledger, dedup_sighting, dedup_hour, dedup_position")

	program, err := released.V090.Program(t.Context())
	require.NoError(t, err)
	b.migrateOnlyTables(t, released.V090)
	resume := b.pauseAtScopeInserts(t)
	old = b.launchCommand(t, program, "run", patient, patientStatements, "DEDUP_PROCESSOR_SLOT=0")
	b.migrateDuring(t, "dedup_learn", "dedup_learn_rows_2(%", resume)

	old.awaitReady(t)
	b.resendForgotten(t)
	b.judgeLearned(t, old, lost)
	b.requireNothingRejected(t)
}

// Each key is sent twice while the schema changes. A request that fails is retried with its attempt ID.
func TestUpgradeDuringAPIRequests(t *testing.T) {
	t.Parallel()
	b := newReleasedBundle(t, released.Last(), setup{Partitions: 1})
	old := b.startReleased(t, released.Last(), 0)

	verdictOf := func(key int, attempt string) (verdict any) {
		request := map[string]any{
			"scope": "acme:as4", "key": fmt.Sprint("k", key), "payloadSha256": shaOne, "attempt": attempt, "fresh": true,
		}
		until(t, "an answer", func(ctx context.Context) (bool, error) {
			a, err := old.post(ctx, checkPath, "", request)
			verdict = a.body["status"]
			return a.status != http.StatusServiceUnavailable, err
		})
		return verdict
	}

	migrated := make(chan error, 1)
	go func() { migrated <- migrations.Up(t.Context(), b.db.OwnerURL, migrations.Options{Retries: 10}) }()
	for key, last := 0, false; !last; key++ {
		last = len(migrated) > 0
		require.Equal(t, "NEW", verdictOf(key, "first"))
		require.Equal(t, "SEEN", verdictOf(key, "second"))
	}
	require.NoError(t, <-migrated)
}

// migrateOnlyTables stops a migration from a release before it installs the functions. The indexes
// that it builds first would wait for a paused statement.
func (b *bundle) migrateOnlyTables(t *testing.T, from released.Release) {
	t.Helper()
	b.asOwner(t, fmt.Sprintf("alter table dedup_meta add constraint stalled check (functions_version <= %d)", from.Schema))
	require.ErrorContains(t, migrations.Up(t.Context(), b.db.OwnerURL, migrations.Options{Retries: 10}), "stalled")
	b.asOwner(t, "alter table dedup_meta drop constraint stalled")
}

// pauseAtScopeInserts pauses every statement that inserts into dedup_scope, as a recovery and the
// first registration of a scope do. It polls, because a wait for a lock would time out.
func (b *bundle) pauseAtScopeInserts(t *testing.T) (resume func()) {
	t.Helper()
	conn, err := pgx.Connect(t.Context(), b.db.OwnerURL)
	require.NoError(t, err)
	resume = func() { _ = conn.Close(context.WithoutCancel(t.Context())) }
	t.Cleanup(resume)

	_, err = conn.Exec(t.Context(), `
		select pg_advisory_lock(1);
		create function pause() returns trigger language plpgsql as $$
		begin
			while not pg_try_advisory_xact_lock_shared(1) loop
				perform pg_sleep(0.05);
			end loop;
			return new;
		end $$;
		create trigger pause before insert on dedup_scope for each row execute function pause()`)
	require.NoError(t, err)
	return resume
}

// migrateDuring migrates while a call of function is paused, and again after it has resumed.
// oldStep is a LIKE pattern for the signature of one of its retired steps.
func (b *bundle) migrateDuring(t *testing.T, function, oldStep string, resume func()) {
	t.Helper()
	const hasOldStep = "select exists (select from pg_proc where oid::regprocedure::text like $1)"
	const isPaused = `select exists (
		select from pg_stat_activity where datname = current_database() and wait_event = 'PgSleep' and query ~ $1)`
	owner := []string{"DEDUP_POSTGRES_URL=" + b.db.OwnerURL}

	admin, err := pgx.Connect(t.Context(), b.db.AdminURL)
	require.NoError(t, err)
	defer admin.Close(context.WithoutCancel(t.Context()))
	until(t, "a paused call of "+function, func(ctx context.Context) (paused bool, err error) {
		err = admin.QueryRow(ctx, isPaused, function).Scan(&paused)
		return paused, err
	})

	b.command(t, owner, "migrate", "up")
	require.True(t, ask[bool](t, b, hasOldStep, oldStep), "the paused statement still needs it")

	resume()
	b.command(t, owner, "migrate", "up")
	require.False(t, ask[bool](t, b, hasOldStep, oldStep))
}

func (b *bundle) requireNothingRejected(t *testing.T) {
	t.Helper()
	require.Zero(t, ask[int](t, b, "select count(*) from dedup_sighting where reason = $1", topics.CodeLedgerRejected))
}
