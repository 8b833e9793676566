//go:build long

package integration

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
)

func TestObservedCorrectionIsNotPassedAgain(t *testing.T) {
	t.Parallel()
	o := operate(t, newBundle(t, setup{Partitions: 1, NoTopics: true, Flows: `- {match: "acme:pass", on_drift: pass, mode: observe}`}), true)
	o.f = o.start(t, 0)
	observed := passing("k", "a", "b", "b")
	for i := range observed {
		observed[i].Want.Observe = true
	}
	o.feed(t, observed...)
	o.f.term(t)
	o.edit(t, ", mode: observe", "")
	o.f = o.start(t, 0)
	o.feed(t, passing("k", "b", "c")...)
	require.Equal(t, "a b b c", o.cleanValues(t))
	require.Empty(t, o.openItems(t))
	o.verify(t)
}

// The backup has the row, so only the correction's cache entry shows that something is lost.
func TestCorrectionSurvivesRestore(t *testing.T) {
	t.Parallel()
	b, pg := bundleOnOwnPostgres(t, setup{Partitions: 2, Flows: passRule})
	f := b.start(t, 0, oneSession, patientRedis)
	b.produce(t, in(0, passing("k", "a")...)...)
	b.awaitDrained(t)
	backup := b.copyData(t, pg)
	lost := in(0, slices.Concat(passing("k", "b", "b"), passing("other", "x"))...)
	for i := range lost {
		lost[i].Time = time.Now().Add(-time.Duration(i+1) * time.Hour)
	}
	b.produce(t, lost...)
	b.awaitDrained(t)
	const stamps = `select string_agg(record_time::text, ', ' order by origin_offset) from (
		select record_time, origin_offset, origin_partition from dedup_ledger union all
		select record_time, origin_offset, origin_partition from dedup_sighting) x where origin_partition = 0`
	before := ask[string](t, b, stamps)
	require.Equal(t, 3, strings.Count(before, ", "))
	cache := redis.NewClient(&redis.Options{Addr: shared.services.RedisAddr})
	defer cache.Close()
	until(t, "Redis has the entries", func(ctx context.Context) (bool, error) {
		keys, err := cache.Keys(ctx, b.redisPrefix+"*").Result()
		return len(keys) >= 3, err
	})

	end := b.openTransaction(t, b.duplicates, 0) // it delays the recovery of partition 0
	b.putBack(t, pg, backup)
	b.produce(t, in(1, passing("k", "b", "c")...)...)
	b.awaitCacheCheck(t, f, 3)
	end(kgo.TryAbort)
	b.awaitDrained(t)
	b.check(t)
	b.requireClean(t, 4)
	require.Equal(t, before, ask[string](t, b, stamps))
	require.Zero(t, ask[int](t, b, `select count(*) from dedup_sighting where state is not null`))
}
