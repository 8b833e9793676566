//go:build long

package integration

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/compat/released"
	"dedupledger/migrations"
)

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
