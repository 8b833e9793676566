package integration

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/program/command/try"
	"dedupledger/topics"
)

const (
	ledgerClockRule = `- {match: "acme:reports", window: 10m}`
	recordClockRule = `- {match: "acme:reports", window: 10m, window_clock: record}`
)

// report is one device's status, in the same words every hour.
func (b *bundle) report(device, partition int, at time.Time) *kgo.Record {
	return &kgo.Record{
		Topic: b.raw[0], Partition: int32(partition % b.partitions), Timestamp: at, Key: []byte("acme:reports"), Value: []byte(`{"status":"ok"}`),
		Headers: []kgo.RecordHeader{{Key: topics.HeaderKey, Value: fmt.Appendf(nil, "device-%d", device)}},
	}
}

// hourlyReports returns one hour's reports of 20 devices and two resends. A device changes its
// partition every hour, as records without a record key do.
func (b *bundle) hourlyReports(since time.Time, hour int) (all []*kgo.Record) {
	at := since.Add(time.Duration(hour) * time.Hour)
	for device := range 20 {
		all = append(all, b.report(device, device+hour, at))
	}
	return append(all, b.report(0, hour, at.Add(time.Second)), b.report(1, 1+hour, at.Add(9*time.Minute)))
}

// verdictsByAddress lists every output with its verdict and its window by the records' clock.
func (b *bundle) verdictsByAddress(t *testing.T) (all []string) {
	t.Helper()
	for _, r := range b.committedIn(t, b.clean[0], b.duplicates, b.deadLetter) {
		o, err := topics.ReadOutput(r)
		require.NoError(t, err)
		all = append(all, fmt.Sprintln(o.Origin.Partition, o.Origin.Offset, o.Verdict, o.WindowEnd))
	}
	slices.Sort(all)
	return all
}

func TestLagUnderTheLedgerClockIsReported(t *testing.T) {
	t.Parallel()
	b, since := newBundle(t, setup{Partitions: 1, Flows: ledgerClockRule}), time.Now().Add(-3*time.Hour)
	b.copyIn(t, slices.Concat(b.hourlyReports(since, 0), b.hourlyReports(since, 1)), false)
	require.Contains(t, b.try(t, nil, "doctor").stdout, "window_clock: record")
	f := b.start(t, 0, oneSession)
	b.awaitDrained(t)
	b.requireClean(t, 20)
	require.Contains(t, f.text(t), "window_clock: record")
	f.awaitMetric(t, "dedup_window_exceeded_timestamp_seconds", nil, func(n float64) bool { return n > 0 })
	require.Contains(t, fmt.Sprint(f.asked(t, "/v1/status")), "window_clock: record")
	said := b.try(t, nil, "doctor").stdout
	require.Contains(t, said, "duplicates of acme:reports")
	require.Regexp(t, `warn +growth .* a month`, said)
}

// The lost rows were over before they were filtered, and their resends are on another partition.
func TestRecordClockSurvivesRestore(t *testing.T) {
	t.Parallel()
	b, pg := bundleOnOwnPostgres(t, setup{Partitions: 2, Flows: recordClockRule})
	f, restore := b.startForRestore(t, pg)
	at := time.Now().Add(-5 * time.Hour)
	b.copyIn(t, []*kgo.Record{b.report(1, 0, at), b.report(1, 0, at.Add(time.Hour))}, false)
	b.awaitDrained(t)
	const rows = `select string_agg(concat_ws(' ', first_seen_at, expires_at, window_end, record_time, closed_by), ', ' order by origin_offset)
		from dedup_ledger where origin_partition = 0`
	want := ask[string](t, b, rows)
	cache := redis.NewClient(&redis.Options{Addr: shared.services.RedisAddr})
	defer cache.Close()
	until(t, "Redis has the entry", func(ctx context.Context) (bool, error) {
		keys, err := cache.Keys(ctx, b.redisPrefix+"*").Result()
		return len(keys) > 0, err
	})
	end := b.openTransaction(t, b.duplicates, 0)
	restore()
	b.copyIn(t, []*kgo.Record{b.report(1, 1, at.Add(time.Minute)), b.report(1, 1, at.Add(2*time.Hour))}, false)
	until(t, "partition 1 waits or commits", func(context.Context) (bool, error) {
		return strings.Contains(f.text(t), "waiting for their recovery") || len(b.committedIn(t, b.clean...)) > 2, nil
	})
	end(kgo.TryAbort)
	b.awaitDrained(t)
	b.requireClean(t, 3)
	require.Equal(t, want, ask[string](t, b, rows))
}

func TestPurgeWaitsForLagAndIsReported(t *testing.T) {
	t.Parallel()
	const rule = `- {match: "acme:reports", window: 1s, window_clock: record}`
	o := operate(t, newBundle(t, setup{Partitions: 1, NoTopics: true, Flows: rule}), true)
	o.f = o.start(t, 0, oneSession)
	at := time.Now()
	o.copyIn(t, []*kgo.Record{o.report(1, 0, at)}, false)
	o.awaitDrained(t)
	o.f.term(t)

	// The resend waits in raw while another process purges.
	o.copyIn(t, []*kgo.Record{o.report(1, 0, at.Add(time.Second/2))}, false)
	o.edit(t, "window_clock: record", "window_clock: record, purge_after: 1s")
	o.serve(t)
	o.awaitSQL(t, `select exists (select from dedup_lease l, dedup_ledger d where l.name = 'purge' and now() > d.expires_at + interval '3s')`)
	require.Equal(t, 1, ask[int](t, o.bundle, `select count(*) from dedup_ledger`))

	o.f = o.start(t, 0, oneSession)
	o.awaitDrained(t)
	o.requireClean(t, 1)
	o.awaitSQL(t, `select not exists (select from dedup_ledger) and not exists (select from dedup_sighting)`)
	require.EqualValues(t, 2, o.sumOf(t, `select sum(count)::bigint from dedup_hour`))

	o.refused(t, "purged", "replay", "--topic", o.raw[0], "--offsets", "0:0-1", "--id", "r")
	o.requireClean(t, 1)
	server := []string{"DEDUP_SERVER=" + o.f.url}
	require.Contains(t, o.try(t, server, "search", "hdr:device-1", "--scope", "acme:reports").stderr, "purge_after")
	require.Contains(t, o.try(t, server, "explain", "acme:reports", "hdr:device-1").stderr, "purge_after")
	require.NotContains(t, o.try(t, server, "search", "hdr:device-1", "--scope", "beta:reports").stderr, "purge_after")
}

//suite:full
func TestLagChangesNoVerdictUnderTheRecordClock(t *testing.T) {
	t.Parallel()
	since := time.Now().Add(-30 * time.Hour).Truncate(time.Second) // within the topics' retention
	sendDay := func(b *bundle, afterHour func(hour int)) {
		for hour := range 24 {
			b.copyIn(t, b.hourlyReports(since, hour), false)
			afterHour(hour)
		}
	}
	live := newBundle(t, setup{Partitions: 3, Flows: recordClockRule})
	f := live.start(t, 0, oneSession)
	sendDay(live, func(hour int) {
		f.awaitMetric(t, "dedup_messages_total", nil, func(n float64) bool { return int(n) == 22*(hour+1) })
	})
	live.requireClean(t, 480)
	want := live.verdictsByAddress(t)
	require.NotContains(t, f.text(t), "verdicts may differ")

	backlog := newBundle(t, setup{Partitions: 3, Flows: recordClockRule})
	sendDay(backlog, func(int) {})
	var tried try.Report
	require.NoError(t, json.Unmarshal([]byte(backlog.command(t, nil, "try", backlog.raw[0], "-o", "json")), &tried))
	require.Equal(t, try.Verdicts{New: 480, Seen: 48}, tried.Verdicts)
	backlog.start(t, 0)
	backlog.awaitDrained(t)
	require.Equal(t, want, backlog.verdictsByAddress(t))
	require.Regexp(t, `ok +deep`, backlog.try(t, nil, "doctor", "--deep").stdout)

	killed := newBundle(t, setup{Partitions: 3, Flows: recordClockRule})
	sendDay(killed, func(int) {})
	for _, decided := range []int64{1, 150, 300} {
		f := killed.launch(t, 0, oneSession, "DEDUP_PROCESSOR_BATCH_RECORDS=10")
		killed.awaitSQL(t, fmt.Sprintf(`select coalesce(sum(d_offset), 0) >= %d from dedup_position`, decided))
		f.kill(t)
	}
	killed.start(t, 0, oneSession)
	killed.awaitDrained(t)
	require.Equal(t, want, killed.verdictsByAddress(t))
}
