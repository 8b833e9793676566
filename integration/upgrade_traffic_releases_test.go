//go:build tools && releases

package integration

import (
	"context"
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/released"
	"dedupledger/migrations"
)

// Each step of these tests lasts for so many records.
const recordsPerStep = 300

// The release filters until the migration stops it.
func TestUpgradeUnderTraffic(t *testing.T) {
	t.Parallel()
	for _, r := range []released.Release{released.V010, released.V060, released.Last()} {
		t.Run(r.Version, func(t *testing.T) {
			t.Parallel()
			b := newReleasedBundle(t, r, setup{Partitions: 4})
			old := b.startReleased(t, r, 0)
			l := b.startLoad(t, seeded(t), "u", 8)
			l.passMore(t, recordsPerStep)

			current := b.replaceRunning(t, old)
			l.passMore(t, recordsPerStep)
			b.command(t, []string{"DEDUP_POSTGRES_URL=" + b.db.OwnerURL}, "months", "ensure")
			l.passMore(t, recordsPerStep)
			l.end(t)

			b.requireAllResendsHeld(t)
			current.term(t)
			b.checkStopped(t)
		})
	}
}

// The backup lacks the last keys of the release, and all of the current program.
func TestGoingBackToTheLastReleaseFromItsBackup(t *testing.T) {
	t.Parallel()
	r := released.Last()
	o := operateRelease(t, r, setup{Partitions: 4})
	old := o.startReleased(t, r, 0)
	l := o.startLoad(t, seeded(t), "u", 8)
	l.passMore(t, recordsPerStep)
	restore := o.dump(t)
	l.passMore(t, recordsPerStep)

	current := o.replaceRunning(t, old)
	l.passMore(t, recordsPerStep)
	program, err := r.Program(t.Context())
	require.NoError(t, err)
	code, log := o.launchCommand(t, program, "run", "DEDUP_PROCESSOR_SLOT=1").ends(t)
	require.NotZero(t, code)
	require.Contains(t, log, "schema", "the release refuses the migrated ledger")

	current.term(t)
	o.vacate(t)
	o.moveTo(t, restore("restored"))
	old = o.startReleased(t, r, 0)
	l.passMore(t, recordsPerStep)
	l.end(t)

	o.requireAllResendsHeld(t)
	old.awaitMetric(t, "dedup_learned_records_total", nil, func(n float64) bool { return n >= recordsPerStep })
}

// replaceRunning migrates, waits until that has ended a release's filter, and starts its successor.
func (b *bundle) replaceRunning(t *testing.T, old *filter) *filter {
	t.Helper()
	b.migrate(t)
	code, log := old.ends(t)
	require.NotZero(t, code, log)
	return b.start(t, 0, patient)
}

// requireAllResendsHeld sends every message again, and checks the invariants.
func (b *bundle) requireAllResendsHeld(t *testing.T) {
	t.Helper()
	b.awaitOutputs(t)
	delivered := len(b.committedIn(t, b.clean...))
	var resends []message
	for _, s := range b.books() {
		resends = append(resends, s.Message)
	}
	b.produce(t, resends...)
	b.check(t)
	b.requireClean(t, delivered)
	t.Logf("%d records, %d in clean", 2*len(resends), delivered)
}

// A client registers keys until the release fails. It retries the last request with the current program.
func TestUpgradeDuringAPIRequests(t *testing.T) {
	t.Parallel()
	b := newReleasedBundle(t, released.Last(), setup{Partitions: 1})
	old := b.startReleased(t, released.Last(), 0)
	verdictOf := func(f *filter, key int, attempt string) any {
		a, err := f.post(t.Context(), checkPath, "", map[string]any{
			"scope": "acme:as4", "key": fmt.Sprint("k", key), "payloadSha256": shaOne, "attempt": attempt, "fresh": true,
		})
		if err != nil || a.status >= http.StatusInternalServerError {
			return nil
		}
		return a.body["status"]
	}
	require.Equal(t, "NEW", verdictOf(old, 0, "first"))

	migrated := make(chan error, 1)
	go func() { migrated <- migrations.Up(t.Context(), b.db.OwnerURL, migrations.Options{Retries: 10}) }()
	failed := 1
	for ; ; failed++ {
		wasMigrated := len(migrated) > 0
		verdict := verdictOf(old, failed, "first")
		if verdict == nil {
			break
		}
		require.Equal(t, "NEW", verdict)
		require.False(t, wasMigrated, "the release answers on the new schema")
	}
	require.NoError(t, <-migrated)

	current := b.serve(t)
	require.Equal(t, "NEW", verdictOf(current, failed, "first"))
	for key := range failed + 1 {
		require.Equal(t, "SEEN", verdictOf(current, key, "second"))
	}
}

// copyRowsSQL adds a million rows and 100,000 events, as copies of those that the release has stored.
const copyRowsSQL = `
insert into dedup_ledger
select copy.* from (select l from dedup_ledger l where alias_of is null limit 1) model, generate_series(1, 1000000) i,
    jsonb_populate_record(model.l, jsonb_build_object('h', hashint8extended(i, 1), 'key', 'hdr:copy-' || i,
        'payload_sha256', sha256(int8send(i)), 'origin_partition', 99, 'origin_offset', i)) copy;
insert into dedup_sighting
select copy.* from (select s from dedup_sighting s where status = 'SEEN' limit 1) model, generate_series(1, 100000) i,
    jsonb_populate_record(model.s, jsonb_build_object('key', 'hdr:copy-' || i,
        'payload_sha256', sha256(int8send(i)), 'origin_partition', 98, 'origin_offset', i)) copy;
analyze`

// This takes the steps of Helm's hooks and of Compose, and logs the pause. An open snapshot keeps the
// index builds from ending, so the new filter must work without them.
func TestUpgradeOfAMillionRows(t *testing.T) {
	for _, r := range []released.Release{released.V010, released.Last()} {
		t.Run(r.Version, func(t *testing.T) {
			b := newReleasedBundle(t, r, setup{Partitions: 4})
			owner := b.program(t, "DEDUP_POSTGRES_URL="+b.db.OwnerURL)
			old := b.startReleased(t, r, 0)
			b.produce(t, append(ordersAndResends(1), ordersAndResends(1)...)...)
			b.awaitDrained(t)
			psqlScript(t, b.db.OwnerURL, copyRowsSQL)
			l := b.startLoad(t, seeded(t), "u", 8)
			l.passMore(t, recordsPerStep)

			began := time.Now()
			_, err := owner.Command(t.Context(), "migrate", "up", "--skip-indexes")
			require.NoError(t, err)
			t.Logf("migrated after %s", time.Since(began))
			endSnapshot := b.holdSnapshot(t)
			indexed := make(chan error, 1)
			go func() {
				_, err := owner.Command(t.Context(), "migrate", "up")
				indexed <- err
			}()

			b.command(t, nil, "config", "activate", "--keep-key-version")
			b.ensureTopics(t)
			old.ends(t)
			current := b.start(t, 0, patient)
			current.awaitMetric(t, "dedup_messages_total", nil, func(n float64) bool { return n > 0 })
			t.Logf("the pause ended after %s", time.Since(began))
			l.passMore(t, loadAhead+recordsPerStep)
			t.Logf("the backlog was filtered after %s", time.Since(began))

			endSnapshot()
			require.NoError(t, <-indexed)
			t.Logf("the indexes were built after %s", time.Since(began))
			require.Zero(t, ask[int](t, b, "select count(*) from pg_index where not indisvalid"))
			l.end(t)
			b.requireAllResendsHeld(t)
		})
	}
}

func (b *bundle) holdSnapshot(t *testing.T) (end func()) {
	t.Helper()
	conn, err := pgx.Connect(t.Context(), b.db.OwnerURL)
	require.NoError(t, err)
	end = func() { _ = conn.Close(context.WithoutCancel(t.Context())) }
	t.Cleanup(end)
	_, err = conn.Exec(t.Context(), "begin isolation level repeatable read; select 1")
	require.NoError(t, err)
	return end
}
