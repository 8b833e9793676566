package integration

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/dev/devservices"
)

const patientRedis = "DEDUP_REDIS_TIMEOUT=5s"

// resendDuringRecovery commits messages on partition 0, has PostgreSQL lose them,
// and sends the resends to partition 1 while an open transaction delays recovery.
func (b *bundle) resendDuringRecovery(t *testing.T, f *filter, first, resends []message, lose func()) {
	t.Helper()
	b.submit(t, first...)
	b.awaitDrained(t)
	cache := redis.NewClient(&redis.Options{Addr: shared.services.RedisAddr})
	defer cache.Close()
	rows := ask[int](t, b, `select count(*) from dedup_ledger`)
	until(t, "Redis has the entries", func(ctx context.Context) (bool, error) {
		keys, err := cache.Keys(ctx, b.redisPrefix+"*").Result()
		return len(keys) >= rows, err
	})
	end := b.openTransaction(t, b.duplicates, 0)
	lose()
	b.resendRaw(t, in(1, resends...)...)
	b.awaitCacheCheck(t, f, len(first))
	end(kgo.TryAbort)
	b.awaitDrained(t)
	b.requireClean(t, len(first))
	require.Equal(t, len(first), ask[int](t, b, `select sum(count)::int from dedup_hour where status = 'NEW'`))
}

// awaitCacheCheck waits until partition 1 waits because of Redis, or clean grows. The wait for
// stale partitions comes first, so it hides partition 0 from that, as a lost position would.
func (b *bundle) awaitCacheCheck(t *testing.T, f *filter, clean int) {
	t.Helper()
	waitsOrCommits := func(why string) {
		until(t, "partition 1 waits or commits: "+why, func(context.Context) (bool, error) {
			return strings.Contains(f.text(t), why) || len(b.committedIn(t, b.clean...)) > clean, nil
		})
	}
	waitsOrCommits("waiting for their recovery")
	b.asOwner(t, `update dedup_position set known_by = dedup_server()`)
	waitsOrCommits("Redis knows records")
}

func (b *bundle) startForRestore(t *testing.T, pg *devservices.Postgres) (f *filter, restore func()) {
	t.Helper()
	f = b.start(t, 0, oneSession, patientRedis)
	backup := b.copyData(t, pg)
	return f, func() { b.putBack(t, pg, backup) }
}

// The positions are intact, so there is nothing to recover and PostgreSQL's NEW stands.
func TestStaleCacheChangesNoVerdict(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Hub: true, Partitions: 2})
	f := b.start(t, 0, oneSession, patientRedis)
	b.submit(t, distinctOrders("a", 50)...)
	b.awaitDrained(t)
	b.asOwner(t, `delete from dedup_ledger`)
	b.resendRaw(t, in(1, distinctOrders("a", 50)...)...)
	b.awaitDrained(t)
	b.requireClean(t, 100)
	b.awaitSQL(t, `select witness_kafka = 50 from dedup_meta`)
	require.NotContains(t, f.text(t), "waiting for their recovery")
}

//suite:full
func TestCachePreventsDoublesThroughAliases(t *testing.T) {
	t.Parallel()
	b, pg := bundleOnOwnPostgres(t, setup{Partitions: 2, Flows: `- {match: "acme:edifact", extractors: [header], aliases: [edifact]}`})
	f, restore := b.startForRestore(t, pg)
	send := func(primary string) (messages []message) {
		for i, m := range distinctOrders("a", 50) {
			messages = append(messages, withHeader(m, "dedup-key", fmt.Append(nil, primary, i)))
		}
		return messages
	}
	b.resendDuringRecovery(t, f, send("first"), send("second"), restore)
}

//suite:full
func TestCachePreventsDoublesAfterRestore(t *testing.T) {
	t.Parallel()
	b, pg := bundleOnOwnPostgres(t, setup{Hub: true, Partitions: 2})
	f, restore := b.startForRestore(t, pg)
	b.resendDuringRecovery(t, f, distinctOrders("a", 50), distinctOrders("a", 50), restore)
	b.check(t)
}
