package integration

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/client"
)

const passRule = `- {match: "acme:pass", on_drift: pass}`

// passing returns one record of a key of acme:pass per payload.
func passing(key string, payloads ...string) []message {
	all := versions("acme:pass", key, payloads...)
	for i := range all {
		all[i].Want.Pass = true
	}
	return all
}

func TestCorrectionsWithReleaseAndReplay(t *testing.T) {
	t.Parallel()
	o := operate(t, newBundle(t, setup{Partitions: 1, NoTopics: true, Flows: passRule + "\n" + `- {match: "acme:drop", on_drift: drop}`}), true)
	o.f = o.start(t, 0)
	tooLarge := passing("k", "d")
	tooLarge[0].Value, tooLarge[0].Want.Code = noise(2<<20), "output.rejected"
	o.setMaxMessageBytes(t, o.clean[0], 1<<20)
	at := o.feed(t, slices.Concat(passing("k", "a", "b", "b", "a", "c"), versions("acme:drop", "k", "x", "y"), tooLarge)...)
	require.Equal(t, "a b c x", o.cleanValues(t))
	require.Equal(t, []string{at[7].String()}, o.openItems(t))

	o.refused(t, "correction", "release", at[1].String())
	o.refused(t, "correction", "release", at[2].String())
	o.resent(t, "release", at[6].String())
	o.due("release", at[6])
	replay := actDone[client.Replay](t, o, "replay", "--topic", o.raw[0], "--offsets", "0:0-4", "--id", "r")
	require.EqualValues(t, 2, replay.Counts.Released)
	o.due("replay r", at[0], at[1], at[4])
	require.Equal(t, "a b c x y a b c", o.cleanValues(t))
	o.verify(t)
}

func TestCorrectionsUnderKill(t *testing.T) {
	t.Parallel()
	b, rng := newBundle(t, setup{Partitions: 2, Flows: passRule}), seeded(t)
	env := []string{"DEDUP_SIGHTINGS_KEEP_PER_KEY=3", "DEDUP_DUPLICATES_PAYLOAD_COPIES=3", "DEDUP_PROCESSOR_BATCH_RECORDS=100"}
	for round := range 2 {
		var messages []message
		for range 1500 {
			messages = append(messages, in(rng.IntN(2), passing(fmt.Sprint(rng.IntN(20)), fmt.Sprint(rng.IntN(15*(round+1))))...)...)
		}
		before := len(b.books())
		b.produce(t, messages...)
		f := b.launch(t, 0, env...)
		b.awaitSQL(t, `select coalesce(sum(count), 0) > $1 from dedup_hour`, before+100)
		f.kill(t)
	}
	b.start(t, 0, env...)
	b.check(t)
	require.Zero(t, ask[int](t, b, `select count(*) from dedup_sighting where state is not null`))
}

//suite:full
func TestObservedCorrectionIsNotPassedAgain(t *testing.T) {
	t.Parallel()
	o := operate(t, newBundle(t, setup{Partitions: 1, NoTopics: true, Flows: `- {match: "acme:pass", on_drift: pass, mode: observe}`}), true)
	o.f = o.start(t, 0)
	observed := passing("k", "a", "b", "b")
	for i := range observed {
		observed[i].Want.Observe = true
	}
	o.feed(t, observed...)
	o.changeRules(t, ", mode: observe", "")
	o.feed(t, passing("k", "b", "c")...)
	require.Equal(t, "a b b c", o.cleanValues(t))
	require.Empty(t, o.openItems(t))
	o.verify(t)
}

// The backup has the row, so only the correction's cache entry shows that something is lost.
//
//suite:full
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
		select record_time, origin_offset, origin_partition from dedup_event) x where origin_partition = 0`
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
