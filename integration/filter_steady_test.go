package integration

import (
	"context"
	"net/http"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/dev/devservices"
)

const purgedReports = `- {match: "acme:reports", window: 1s, window_clock: record, purge_after: 1s}`

// keepBusy sends 25 reports a second to a partition of the first raw topic, so that no poll is empty.
func (b *bundle) keepBusy(t *testing.T, partition int) {
	t.Helper()
	var sender sync.WaitGroup
	t.Cleanup(sender.Wait)
	sender.Go(func() {
		tick := time.Tick(40 * time.Millisecond)
		for n := 0; t.Context().Err() == nil; n++ {
			b.client.Produce(t.Context(), b.report(n, partition, <-tick), nil)
		}
	})
	b.awaitSQL(t, `select w_offset > 0 from dedup_position where topic = $1 and partition = $2`, b.raw[0], partition)
}

// awaitPurge waits until the purge has deleted a row from after the call.
func (b *bundle) awaitPurge(t *testing.T) {
	t.Helper()
	b.awaitSQL(t, `select exists (select from dedup_purged where purged_to > $1)`, ask[time.Time](t, b, `select now()`))
}

// requireAllInSync waits until the filter has verified every position on the current server.
func (b *bundle) requireAllInSync(t *testing.T) {
	t.Helper()
	b.awaitSQL(t, `select bool_and(known_by = dedup_server()) or count(held) > 0 from dedup_position`)
	require.Empty(t, ask[string](t, b, `select coalesce(string_agg(held_why, '; '), '') from dedup_position`))
	require.Zero(t, b.sumOf(t, `select count(*) from dedup_gap`))
}

func restartPostgres(t *testing.T, pg *devservices.Postgres) {
	t.Helper()
	require.NoError(t, pg.Stop(t.Context()))
	require.NoError(t, pg.Start(t.Context()))
}

//suite:full
func TestQuietPartitionIsSavedBesideBusyOnes(t *testing.T) {
	t.Parallel()
	b, _ := bundleOnOwnPostgres(t, setup{Partitions: 2, NoTopics: true, Flows: purgedReports})
	o := operate(t, b, true)
	o.f = o.start(t, 0, oneSession)
	o.keepBusy(t, 1)
	quiet := in0(order("acme:edifact", "1", 5))
	o.produceTransaction(t, true, quiet)
	o.awaitSQL(t, `select w_offset = 2 from dedup_position where partition = 0`) // after the producer's marker
	actDone[map[string]any](t, o, "replay", "--topic", o.raw[0], "--offsets", "0:0-0", "--id", "r")
	actDone[map[string]any](t, o, "reopen", "acme:edifact", quiet.Want.Key)
	o.awaitPurge(t)
	explained := o.try(t, []string{"DEDUP_SERVER=" + o.f.url}, "explain", o.raw[0]+"/0/0")
	require.Zero(t, explained.code, explained.stderr)
	require.NotContains(t, explained.stderr, "purge_after", "only another flow is purged")

	o.deleteRecords(t, o.raw[0], 0, 2)
	o.f.kill(t)
	o.start(t, 0, oneSession)
	o.requireAllInSync(t)
}

//suite:full
func TestOutputEndsFollowRetentionUnderTraffic(t *testing.T) {
	t.Parallel()
	b, pg := bundleOnOwnPostgres(t, setup{Partitions: 2})
	b.start(t, 0, oneSession)
	b.keepBusy(t, 1)
	for partition := range int32(2) {
		b.takeOutputs(t, b.deadLetter, partition)
	}
	b.awaitSQL(t, `select bool_and(outputs->$1->>partition::text = '2') from dedup_position`, b.deadLetter)
	restartPostgres(t, pg)
	b.requireAllInSync(t)
}

// The backup's output end offsets are older than retention, however often they were saved since.
//
//suite:full
func TestRecoveryNeedsOnlyItsOwnOutputs(t *testing.T) {
	t.Parallel()
	for name, offsetsDeleted := range map[string]bool{"with the group's offsets": false, "without": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b, pg := bundleOnOwnPostgres(t, setup{Partitions: 3})
			f, restore := b.startForRestore(t, pg)
			first, second := order("acme:edifact", "1", 5), order("beta:edifact", "2", 5)
			b.produce(t, append(in(0, first), in(1, second, second)...)...)
			b.awaitDrained(t)
			f.term(t)
			if offsetsDeleted {
				b.vacate(t)
				_, err := b.admin.DeleteGroup(t.Context(), b.group)
				require.NoError(t, err)
			}
			restore()
			for partition := range int32(3) {
				b.takeOutputs(t, b.duplicates, partition)
			}
			b.takeOutputs(t, b.clean[0], 2)

			b.launch(t, 0, oneSession)
			b.awaitSQL(t, `select bool_and(known_by = dedup_server() or held is not null) from dedup_position`)
			require.Equal(t, "1 outputs_gone", ask[string](t, b, `select string_agg(partition || ' ' || held, ', ' order by partition) from dedup_position`),
				"only that partition had a duplicate")
			require.EqualValues(t, 1, b.sumOf(t, `select count(*) from dedup_ledger where origin_partition = 0`))
			require.Zero(t, b.sumOf(t, `select count(*) from dedup_gap`))
			require.NotContains(t, b.act(t, 0, b.raw[0]+"/1 would stay blocked", nil, "repair", "--dry-run"), "already done")
			require.NotRegexp(t, `/[02] blocked`, b.try(t, nil, "doctor").stdout)
		})
	}
}

//suite:full
func TestRepairFailsIfThePartitionStaysBlocked(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 2, NoTopics: true})
	f, env := b.undecided(t, false)
	f.kill(t)
	b.asOwner(t, `update dedup_position set held_claim = claim where held is not null`) // in case the kill met a recheck
	require.NotContains(t, b.act(t, 1, "still blocked", env, "repair", b.raw[0]+"/0"), "already done")
}

//suite:full
func TestRemovedTopicHoldsNothingBack(t *testing.T) {
	t.Parallel()
	b, pg := bundleOnOwnPostgres(t, setup{Topics: []string{"as2", "old"}, Partitions: 1, Flows: purgedReports})
	without := []string{oneSession, `DEDUP_TOPICS_RAW=^raw-ingest\.(` + b.id + `\.as2)$`}
	send := func(number int) {
		m := in0(order("acme:edifact", strconv.Itoa(number), 5))
		m.Topic = 1
		b.copyIn(t, []*kgo.Record{b.record(&m)}, false)
	}
	const committed = `select w_offset = $2 from dedup_position where topic = $1`
	f := b.start(t, 0, oneSession)
	b.keepBusy(t, 0)
	send(1)
	until(t, "the order is in clean", func(context.Context) (bool, error) { return len(b.committedIn(t, b.clean[1])) == 1, nil })
	old := b.raw[1] + "@" + ask[string](t, b, `select topic_id::text from dedup_position where topic = $1`, b.raw[1])
	consumed := b.try(t, without, "topics", "retire", old, "--reason", reason)
	require.Equal(t, 1, consumed.code, "a filter still consumes it")
	f.kill(t)
	b.asOwner(t, `update dedup_position set w_offset = 0 where topic = $1`, b.raw[1]) // as if the kill came before the save
	send(2)

	f = b.start(t, 0, without...)
	b.awaitPurge(t)
	b.awaitSQL(t, committed, b.raw[1], 1)
	require.NotContains(t, f.text(t), "partition is blocked")
	restartPostgres(t, pg)
	until(t, "a new API flow gets a verdict", func(ctx context.Context) (bool, error) {
		a, err := f.post(ctx, checkPath, "", map[string]any{"scope": "acme:new", "key": "k", "payloadSha256": shaOne})
		return a.status == http.StatusOK, err
	})
	require.Contains(t, b.try(t, without, "doctor").stdout, "dedup topics retire "+old)
	until(t, "the topic is retired", func(context.Context) (bool, error) { // the group may be rebalancing
		return b.try(t, without, "topics", "retire", old, "--reason", reason).code == 0, nil
	})
	require.NotContains(t, b.try(t, without, "doctor").stdout, "no longer filtered")

	f.term(t)
	b.vacate(t)
	send(1)
	b.start(t, 0, oneSession)
	b.awaitSQL(t, committed, b.raw[1], 3)
	require.Len(t, b.committedIn(t, b.clean[1]), 2)
	require.EqualValues(t, 2, b.sumOf(t, `select count(*) from dedup_filtered_positions()`), "added again, it counts again")
}
