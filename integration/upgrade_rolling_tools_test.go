//go:build tools

package integration

import (
	"context"
	"os/exec"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/client"
	"dedupledger/internal/dev/released"
	"dedupledger/migrations"
)

// TestUpgradeKeepsAPIRegistrations runs both programs side by side. Each answers
// from the rows and Redis entries that the other wrote.
func TestUpgradeKeepsAPIRegistrations(t *testing.T) {
	t.Parallel()
	forEachRelease(t, upgradeKeepsAPIRegistrations)
}

func upgradeKeepsAPIRegistrations(t *testing.T, r released.Release) {
	b := newReleasedBundle(t, r, setup{Partitions: 2})
	old := b.startReleased(t, r, 0)
	first := b.registerCached(t, old, "old")
	b.upgrade(t)

	current := b.serve(t)
	current.requireCached(t, "old", first)
	old.requireCached(t, "new", b.registerCached(t, current, "new"))
	for key, f := range map[string]*filter{"old": current, "new": old} {
		changed := f.check(t, "", "acme:as4", key, shaTwo)
		require.Equal(t, "cold", changed.body["answeredBy"])
		require.Equal(t, shaOne, changed.body["firstPayloadSha256"])
	}
}

// TestUpgradeAndRollBack follows a rolling upgrade from a release, and
// back. After each step all invariants hold over everything sent so far.
func TestUpgradeAndRollBack(t *testing.T) {
	t.Parallel()
	forEachRelease(t, upgradeAndRollBack)
}

func upgradeAndRollBack(t *testing.T, r released.Release) {
	b := newReleasedBundle(t, r, setup{Partitions: 2})
	round := 0
	sendAndCheck := func() {
		round++
		b.produce(t, append(ordersAndResends(round), b.markers("all-partitions")...)...)
		b.check(t)
	}

	t.Log("the release writes ledger rows, Redis entries and group offsets")
	old := b.startReleased(t, r, 0)
	sendAndCheck()

	t.Log("it keeps running on the migrated schema")
	b.upgrade(t)
	sendAndCheck()

	t.Log("the current program replaces it")
	old.term(t)
	current := b.start(t, 0, patient)
	sendAndCheck()
	current.requireOffsetsAccepted(t)

	t.Log("the payload B-tree stays until the months are maintained")
	if r.Schema < released.V030.Schema {
		require.Contains(t, b.command(t, nil, "months", "list", "-o", "csv"), ",btree\n")
	}
	b.command(t, []string{"DEDUP_POSTGRES_URL=" + b.db.OwnerURL}, "months", "ensure")
	require.NotContains(t, b.command(t, nil, "months", "list", "-o", "csv"), "ready,no,btree")
	sendAndCheck()
	current.term(t)

	t.Log("the release starts again on a schema several versions ahead")
	b.asOwner(t, "insert into dedup_migration (version_id, is_applied) select $1::bigint + n, true from generate_series(1, 3) n", migrations.Version())
	b.releasedCommand(t, r, []string{"DEDUP_POSTGRES_URL=" + b.db.OwnerURL}, "migrate", "up")
	old = b.startReleased(t, r, 0)
	sendAndCheck()
	old.requireOffsetsAccepted(t)
	hash := ask[string](t, b, "select min(encode(payload_sha256, 'hex')) from dedup_ledger where scope = 'beta:edifact'")
	for _, query := range [][]string{
		{"search", "edifact:*", "--scope", "beta:edifact"}, {"search", "--sha256", hash}, {"search", "--open", "drift"}, {"report"},
	} {
		require.Contains(t, b.releasedCommand(t, r, nil, append(query, "--server", old.url)...), "beta:edifact")
	}
	old.term(t)
}

// A function whose file has left migrations/current, or whose parameters have changed, fails here
// until migrations/retired.txt lists it.
func TestUpgradedSchemaEqualsANewOne(t *testing.T) {
	t.Parallel()
	fresh := newBundle(t, setup{Unprepared: true})
	fresh.migrate(t)
	want := fresh.dumpSchema(t)

	forEachRelease(t, func(t *testing.T, r released.Release) {
		b := newReleasedBundle(t, r, setup{Partitions: 1})
		old := b.startReleased(t, r, 0)
		b.produce(t, ordersAndResends(1)...)
		b.awaitDrained(t)
		require.Equal(t, "NEW", old.check(t, "", "acme:as4", "k", shaOne).verdict())
		old.term(t)
		b.upgrade(t)
		require.Equal(t, want, b.dumpSchema(t))
	})
}

// dumpSchema maintains the months, which is the last step of an upgrade, and returns the
// schema with its privileges and comments.
func (b *bundle) dumpSchema(t *testing.T) string {
	t.Helper()
	b.command(t, []string{"DEDUP_POSTGRES_URL=" + b.db.OwnerURL}, "months", "ensure")
	dump, err := exec.CommandContext(t.Context(), "pg_dump", "--schema-only", b.db.AdminURL).CombinedOutput()
	require.NoError(t, err, string(dump))
	require.Contains(t, string(dump), "CREATE FUNCTION public.dedup_register_")
	return regexp.MustCompile(`(?m)^\\(un)?restrict .*`).ReplaceAllString(string(dump), "") // a random key
}

func TestArchiveOfAReleasedLedger(t *testing.T) {
	t.Parallel()
	forEachRelease(t, func(t *testing.T, r released.Release) {
		b := newReleasedBundle(t, r, setup{Partitions: 1})
		b.fillOldMonth(t, b.startReleased(t, r, 0))
		b.upgrade(t)
		b.requireOldMonthArchived(t)
	})
}

// PostgreSQL loses an action of a release; 0.1.0 has none. Its receipt in the operator
// topic keeps the current program from sending the record again.
func TestUpgradeReadsReceipts(t *testing.T) {
	t.Parallel()
	forEachReleaseFrom(t, released.V020, upgradeReadsReceipts)
}

func upgradeReadsReceipts(t *testing.T, r released.Release) {
	b, pg := bundleOnOwnPostgres(t, setup{Partitions: 1, Unprepared: true})
	o := operate(t, b, true)
	o.f = o.startReleased(t, r, 0)
	drift := o.feed(t, order("acme:edifact", "1", 5), order("acme:edifact", "1", 6))[1]
	backup := o.copyData(t, pg)
	o.due("release", drift)
	first := o.resent(t, "release", drift.String()) // the release's server sends the record
	require.Equal(t, client.StateReleased, first.State)
	o.f.term(t)
	o.putBack(t, pg, backup)

	o.f = o.start(t, 0)
	require.Equal(t, first.To, o.resent(t, "release", drift.String()).To)
	o.verify(t)
}

// PostgreSQL loses rows that the release wrote, and an open transaction delays their
// recovery. Only the release's Redis entries can hold back the resends on partition 1.
func TestUpgradeReadsRedisEntriesOfRecords(t *testing.T) {
	t.Parallel()
	forEachRelease(t, func(t *testing.T, r released.Release) {
		b, pg := bundleOnOwnPostgres(t, setup{Partitions: 2})
		old := b.startReleased(t, r, 0, oneSession, patientRedis)
		backup := b.copyData(t, pg)
		messages := distinctOrders("a", 10)
		b.produce(t, messages...)
		b.awaitDrained(t)
		cache := redisClient(t, shared.services.RedisAddr)
		until(t, "the release's Redis entries", func(ctx context.Context) (bool, error) {
			keys, err := cache.Keys(ctx, b.redisPrefix+"*").Result()
			return len(keys) >= len(messages), err
		})
		old.term(t)

		current := b.start(t, 0, oneSession, patientRedis)
		current.awaitPartitions(t, 2)
		end := b.openTransaction(t, b.duplicates, 0)
		b.putBack(t, pg, backup)
		b.produce(t, in(1, distinctOrders("a", 10)...)...)
		current.awaitLog(t, "waiting for their recovery")
		end(kgo.TryAbort)
		b.awaitDrained(t)
		b.requireClean(t, len(messages))
	})
}

// Records keep arriving during each step, and the filters of both versions overlap.
func TestUpgradeUnderLoad(t *testing.T) {
	t.Parallel()
	forEachReleaseFrom(t, released.V020, upgradeUnderLoad)
}

func upgradeUnderLoad(t *testing.T, r released.Release) {
	const progress = 300 // records
	b := newReleasedBundle(t, r, setup{Partitions: 4})
	owner := []string{"DEDUP_POSTGRES_URL=" + b.db.OwnerURL}
	// A static member would keep its partitions until its session times out.
	old := b.startReleased(t, r, 0, "DEDUP_PROCESSOR_STATIC_MEMBERSHIP=false")
	l := b.startLoad(t, seeded(t), "u", 8)
	l.passMore(t, progress)

	b.command(t, owner, "migrate", "up")
	require.Equal(t, migrations.Version(), b.schemaVersion(t))
	l.passMore(t, progress)

	b.command(t, owner, "months", "ensure")
	require.NotContains(t, b.command(t, nil, "months", "list", "-o", "csv"), "ready,no,btree")
	l.passMore(t, progress)

	current := b.start(t, 1, patient)
	l.passMore(t, progress)
	old.term(t)
	l.passMore(t, progress)

	l.end(t)
	b.check(t)
	current.term(t)
	b.checkStopped(t)
}
