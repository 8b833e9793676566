package integration

import (
	"fmt"
	"math/bits"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
)

func (b *bundle) setMaxMessageBytes(t *testing.T, topic string, n int) {
	t.Helper()
	answers, err := b.admin.AlterTopicConfigs(t.Context(), []kadm.AlterConfig{{Op: kadm.SetConfig, Name: "max.message.bytes", Value: new(strconv.Itoa(n))}}, topic)
	require.NoError(t, err)
	require.NoError(t, answers[0].Err)
}

func sentTo(topic int, partition int32, m message) message {
	m.Topic, m.Partition = topic, partition
	return m
}

// These records are so near the limit that only the broker can judge them, so each is found by
// halving. The other partitions must not be committed in batches as small as the halves.
//
//suite:full
func TestHalvingLeavesOtherPartitionsFullBatches(t *testing.T) {
	t.Parallel()
	const limit, perPartition, refused = 100_000, 3000, 6
	b := newBundle(t, setup{Partitions: 3})
	b.setMaxMessageBytes(t, b.clean[0], limit)
	nearLimit := append(noise(limit*104/100), make([]byte, limit)...)
	var messages []message
	for p := range int32(3) {
		for i := range perPartition {
			m := keyed(fmt.Sprintf("tenant%d:rest", p), strconv.Itoa(i), []byte("x"))
			if i%1500 == 700 {
				m = keyed(fmt.Sprintf("tenant%d:rest", p), strconv.Itoa(i), nearLimit)
				m.Want.Code = "output.rejected"
			}
			messages = append(messages, sentTo(0, p, m))
		}
	}
	b.produce(t, messages...)
	f := b.start(t, 0, oneSession)
	for found := range refused { // each takes a dozen sessions, so a busy machine needs minutes for all
		f.awaitMetric(t, "dedup_invalid_total", nil, func(v float64) bool { return v > float64(found) })
	}
	b.check(t)
	require.Equal(t, map[string]int{"NEW": len(messages) - refused, "INVALID": refused}, b.statuses(t))
	batches, err := f.metric(t.Context(), "dedup_batch_records_count")
	require.NoError(t, err)
	t.Logf("%.0f batches", batches)
	require.Less(t, batches, float64(refused*2*bits.Len(uint(len(messages)))), "a halving commits one batch and aborts one")
}

// A run of rejected records costs a few aborted transactions, not one per record.
//
//suite:full
func TestRunOfRejectedRecords(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		records int
		record  func(key string) message
	}{
		"timestamp": {1000, func(key string) message { return ahead(keyed("acme:rest", key, []byte("x"))) }},
		"size":      {200, func(key string) message { return keyed("acme:rest", key, noise(12_000)) }},
		"one key":   {15, func(string) message { return ahead(keyed("acme:rest", "0", []byte("x"))) }},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newBundle(t, setup{Partitions: 1, NoTopics: true})
			b.createTopic(t, b.clean[0], map[string]string{"message.timestamp.after.max.ms": "3600000", "max.message.bytes": "10000"})
			b.ensureTopics(t)
			f := b.start(t, 0, "DEDUP_PROCESSOR_SESSIONS=1")
			run := make([]message, c.records, c.records+2)
			for i := range run {
				run[i] = c.record(strconv.Itoa(i))
				run[i].Want.Code = "output.rejected"
			}
			began := time.Now()
			b.produce(t, append(run, keyed("acme:rest", "0", []byte("x")), keyed("acme:rest", "compressible", make([]byte, 50_000)))...)
			b.awaitOutputs(t)
			t.Logf("%.0f rejected records a second", float64(c.records)/time.Since(began).Seconds())
			b.check(t)
			require.Equal(t, map[string]int{"NEW": 2, "INVALID": c.records}, b.statuses(t))
			require.Less(t, strings.Count(f.text(t), "msg=filtering"), 10, "each abort restarts the partition")
			f.term(t)
			b.checkStopped(t)
		})
	}
}

//suite:full
func TestSizeLimitIsPerTopic(t *testing.T) {
	t.Parallel()
	const small, large = 0, 1
	b := newBundle(t, setup{Topics: []string{"small", "large"}, Partitions: 1})
	b.setMaxMessageBytes(t, b.clean[small], 1<<20)
	big := noise(2 << 20)
	tooBig := sentTo(small, 0, keyed("acme:rest", "big", big))
	tooBig.Want.Code = "output.rejected"
	messages := []message{tooBig, sentTo(large, 0, keyed("beta:rest", "big", big))}
	for i := range 8 { // each fits, but not together
		messages = append(messages, sentTo(small, 0, keyed("acme:rest", strconv.Itoa(i), big[:400<<10])))
	}
	b.produce(t, messages...)
	f := b.start(t, 0, "DEDUP_PROCESSOR_SESSIONS=1")
	b.awaitOutputs(t)
	require.Equal(t, b.clean[large], b.outputOf(t, 1).Record.Topic)
	require.Equal(t, len(big), len(b.outputOf(t, 0).Record.Value), "the dead letter keeps its payload") //nolint:testifylint // Len would print it

	b.setMaxMessageBytes(t, b.clean[small], 4<<20)
	b.check(t)
	b.produce(t, sentTo(small, 0, keyed("acme:rest", "big", big)))
	b.check(t)
	require.Equal(t, map[string]int{"NEW": 10, "INVALID": 1}, b.statuses(t))
	f.term(t)
	b.checkStopped(t)
}

// TestOutputsThatDoNotFit: at the start the filter says once, with the repair,
// which output takes smaller records than topics.max_record_bytes and which has
// fewer partitions than raw, and goes on. A record that is too large for clean is
// a dead letter, the rest flows.
//
//suite:full
func TestOutputsThatDoNotFit(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 2, NoTopics: true})
	b.createTopic(t, b.clean[0], map[string]string{"max.message.bytes": "1048576"})
	b.partitions = 1
	b.createTopic(t, b.duplicates, map[string]string{"max.message.bytes": "33619968"})
	b.partitions = 2
	b.ensureTopics(t)
	repairs := []string{
		"kafka-configs.sh --bootstrap-server " + b.entry() + " --alter --entity-type topics --entity-name " + b.clean[0] + " --add-config max.message.bytes=33619968",
		"kafka-topics.sh --bootstrap-server " + b.entry() + " --alter --topic " + b.duplicates + " --partitions 2",
	}
	large := keyed("acme:rest", "large", noise(2<<20))
	large.Partition, large.Want.Code = 0, "output.rejected"
	b.produce(t, in(0, order("acme:edifact", "1", 5), order("acme:edifact", "1", 5))...)
	b.produce(t, large)
	b.produce(t, in(1, order("acme:edifact", "2", 5), order("acme:edifact", "2", 5))...)
	b.produce(t, in(0, order("acme:edifact", "3", 5))...)
	f := b.start(t, 0)
	b.check(t)
	require.Equal(t, map[string]int{"NEW": 3, "SEEN": 2, "INVALID": 1}, b.statuses(t))
	for line := range strings.Lines(f.text(t)) {
		if strings.Contains(line, "repair=") {
			t.Log(strings.TrimSpace(line))
		}
	}
	for _, repair := range repairs {
		require.Equal(t, 1, strings.Count(f.text(t), fmt.Sprintf("repair=%q", repair)), "%s, once", repair)
	}
	f.term(t)
	b.checkStopped(t)
}

// TestTopicSettingsThatLoseRecords: doctor reports them and promises no safe outage.
func TestTopicSettingsThatLoseRecords(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Topics: []string{"small", "large"}, Partitions: 1, Unprepared: true})
	b.createTopic(t, b.raw[0], map[string]string{"unclean.leader.election.enable": "true", "retention.bytes": "1048576"})
	b.createTopic(t, b.raw[1], map[string]string{"retention.bytes": "1073741824"})
	b.migrate(t)
	b.ensureTopics(t)
	b.letCompare(t)
	said := b.doctor(t, 1)
	requireFindings(t, said,
		"FAIL topics "+b.raw[0]+" unclean.leader.election.enable=true", "--add-config unclean.leader.election.enable=false",
		"FAIL topics "+b.raw[0]+" retention.bytes 1048576", "--add-config retention.bytes=-1",
		"warn topics "+b.raw[1]+" retention.bytes 1073741824",
		"records are kept for 7d, unless a partition exceeds retention.bytes 1048576 or an unclean election")
	require.NotContains(t, said, "loses nothing")
}
