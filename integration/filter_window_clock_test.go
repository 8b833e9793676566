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

func TestABacklogUnderTheLedgerClockHoldsNoMessageUnseen(t *testing.T) {
	t.Parallel()
	o := operate(t, newBundle(t, setup{Partitions: 1, Flows: ledgerClockRule, Unprepared: true}), true)
	raw := o.raw[0]
	since := time.Now().Add(-4 * time.Hour)
	at := func(minutes int) *kgo.Record {
		return o.report(1, 0, since.Add(time.Duration(minutes)*time.Minute))
	}
	o.sendPlain(t, raw, at(0), at(9), at(60), at(61), at(120))
	o.f = o.start(t, 0, oneSession)
	o.outputsOf(t, raw)

	var verdicts []string
	for _, out := range o.outputsOf(t, raw, at(125), at(180)) { // these meet the stored row and items
		verdicts = append(verdicts, strings.TrimSpace(out.Verdict.String()+" "+out.Reason))
	}
	const late, repeated = "DRIFT drift.after_window", "DRIFT drift.repeated"
	require.Equal(t, []string{"NEW", "SEEN", late, repeated, late, repeated, late}, verdicts)

	for _, offset := range []string{"2", "4", "6"} {
		o.resent(t, "release", raw+"/0/"+offset)
	}
	require.Len(t, o.committedIn(t, o.clean[0]), 4)
	require.Regexp(t, `warn +growth .* a month`, o.try(t, nil, "doctor").stdout)
	o.f.term(t)
}

func TestAResendThatWaitedPastItsWindowIsHeld(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 1, Flows: `- {match: "acme:reports", window: 2s}`})
	f := b.start(t, 0, oneSession)
	written := time.Now()
	require.Equal(t, "NEW", b.verdictsOfPlain(t, b.raw[0], b.report(1, 0, written)))

	b.awaitSQL(t, `select bool_and(expires_at < now() - interval '1 second') from dedup_ledger`)
	require.Equal(t, "SEEN", b.verdictsOfPlain(t, b.raw[0], b.report(1, 0, written.Add(time.Second))))
	require.Equal(t, "NEW", b.verdictsOfPlain(t, b.raw[0], b.report(1, 0, time.Now())))
	f.term(t)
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
	o.command(t, nil, "config", "activate")
	o.serve(t)
	o.awaitSQL(t, `select exists (select from dedup_lease l, dedup_ledger d where l.name = 'purge' and now() > d.expires_at + interval '3s')`)
	require.Equal(t, 1, ask[int](t, o.bundle, `select count(*) from dedup_ledger`))

	o.f = o.start(t, 0, oneSession)
	o.awaitDrained(t)
	o.requireClean(t, 1)
	o.awaitSQL(t, `select not exists (select from dedup_ledger) and not exists (select from dedup_event)`)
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
