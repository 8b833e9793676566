//go:build tools && releases

package integration

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/client"
	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/dev/released"
)

// The current program answers from the rows and Redis entries that the release wrote.
func TestUpgradeKeepsAPIRegistrations(t *testing.T) {
	t.Parallel()
	forEachRelease(t, upgradeKeepsAPIRegistrations)
}

func upgradeKeepsAPIRegistrations(t *testing.T, r released.Release) {
	b := newReleasedBundle(t, r, setup{Partitions: 2})
	old := b.startReleased(t, r, 0)
	first := b.registerCached(t, old, "old")
	old.term(t)
	b.upgrade(t)

	current := b.serve(t)
	current.requireCached(t, "old", first)
	changed := current.check(t, "", "acme:as4", "old", shaTwo)
	require.Equal(t, "cold", changed.body["answeredBy"])
	require.Equal(t, shaOne, changed.body["firstPayloadSha256"])
}

// After each step of an upgrade, all invariants hold over everything sent so far.
func TestUpgradeKeepsTheInvariants(t *testing.T) {
	t.Parallel()
	forEachRelease(t, upgradeKeepsTheInvariants)
}

func upgradeKeepsTheInvariants(t *testing.T, r released.Release) {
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
	old.term(t)

	t.Log("the current program replaces it")
	b.upgrade(t)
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

	t.Log("searches find what the release stored")
	hash := ask[string](t, b, "select encode(payload_sha256, 'hex') from dedup_ledger where scope = 'beta:edifact' order by first_seen_at limit 1")
	for _, query := range [][]string{
		{"search", "edifact:*", "--scope", "beta:edifact"}, {"search", "--sha256", hash}, {"search", "--open", "drift"}, {"report"},
	} {
		require.Contains(t, b.command(t, current.server(), query...), "beta:edifact")
	}
}

func TestArchiveOfAReleasedLedger(t *testing.T) {
	t.Parallel()
	forEachRelease(t, func(t *testing.T, r released.Release) {
		b := newReleasedBundle(t, r, setup{Partitions: 1})
		b.addTodaysNames(t)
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
	o := withOperatorTopic(t, b)
	o.grant(t)
	o.installRelease(t, r)
	o.f = o.startReleased(t, r, 0)
	drift := o.feed(t, order("acme:edifact", "1", 5), order("acme:edifact", "1", 6))[1]
	backup := o.copyData(t, pg)
	o.due("release", drift)
	first := o.resent(t, "release", drift.String()) // the release's server sends the record
	require.Equal(t, client.StateReleased, first.State)
	o.f.term(t)
	o.putBack(t, pg, backup)

	o.upgrade(t)
	o.f = o.start(t, 0)
	require.Equal(t, first.To, o.resent(t, "release", drift.String()).To)
	o.verify(t)
}

// PostgreSQL loses rows that the release wrote, and an open transaction delays their
// recovery. Only the release's Redis entries can hold back the resends on partition 1.
func TestUpgradeReadsRedisEntriesOfRecords(t *testing.T) {
	t.Parallel()
	forEachRelease(t, func(t *testing.T, r released.Release) {
		b, pg := bundleOnOwnPostgres(t, setup{Partitions: 2, Unprepared: true})
		b.installRelease(t, r)
		b.startReleased(t, r, 0, oneSession).term(t)
		backup := b.upgradedCopy(t, pg)
		old := b.startReleased(t, r, 0, oneSession, patientRedis)
		messages := distinctOrders("a", 10)
		b.produce(t, messages...)
		b.awaitDrained(t)
		cache := redisClient(t, shared.services.RedisAddr)
		until(t, "the release's Redis entries", func(ctx context.Context) (bool, error) {
			keys, err := cache.Keys(ctx, b.redisPrefix+"*").Result()
			return len(keys) >= len(messages), err
		})
		old.term(t)

		b.upgrade(t)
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

// upgradedCopy returns a migrated copy of the server's data, and leaves the server as it was.
func (b *bundle) upgradedCopy(t *testing.T, pg *devservices.Postgres) string {
	t.Helper()
	before := b.copyData(t, pg)
	b.upgrade(t)
	upgraded := b.copyData(t, pg)
	b.putBack(t, pg, before)
	return upgraded
}
