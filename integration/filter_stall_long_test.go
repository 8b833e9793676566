//go:build long

package integration

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
)

// TestHangingTransactionOnRaw: a producer has begun a transaction on a raw topic
// and does not end it. What lies behind it cannot be read, and lag looks normal:
// readiness and a metric tell the partition. The other goes on, and this one when
// the transaction is resolved.
func TestHangingTransactionOnRaw(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 2})
	f := b.start(t, 0, "DEDUP_KAFKA_TRANSACTION_TIMEOUT=11s", "DEDUP_KAFKA_REBALANCE_TIMEOUT=10s", "DEDUP_KAFKA_SESSION_TIMEOUT=10s")
	b.produce(t, b.everywhere("a", 5)...)
	b.awaitOutputs(t)
	end := b.openTransaction(t, b.raw[0], 0)
	b.produce(t, b.everywhere("b", 5)...)
	b.awaitHandledOf(t, 1)
	f.awaitReason(t, b.raw[0]+"/0: an open transaction at offset 12 has blocked 13 offsets")
	pinned := []string{`topic="` + b.raw[0] + `"`}
	f.awaitMetric(t, "dedup_pinned_seconds", append(pinned, `partition="0"`), func(v float64) bool { return v > 11 })
	f.awaitLog(t, "a transaction stays open on a raw topic")
	other, err := f.metric(t.Context(), "dedup_pinned_seconds", append(pinned, `partition="1"`)...)
	require.NoError(t, err)
	require.Zero(t, other)
	end(kgo.TryAbort)
	b.check(t)
	f.awaitReady(t)
	f.awaitMetric(t, "dedup_pinned_seconds", nil, func(v float64) bool { return v == 0 })
	f.term(t)
	b.checkStopped(t)
}

// TestDeletedRawTopic: a raw topic is deleted and stays so. It is given up after a
// while without burning the processor, and others go on all the time.
func TestDeletedRawTopic(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Topics: []string{"goes", "stays"}, Partitions: 2})
	f := b.start(t, 0)
	f.awaitPartitions(t, 4)
	b.produce(t, in(0, order("acme:edifact", "1", 5))...)
	b.check(t)
	b.deleteTopic(t, b.raw[0])
	b.mu.Lock()
	b.sent = nil
	b.mu.Unlock()
	stays := func(m message) message {
		m.Topic = 1
		return m
	}
	b.produce(t, stays(order("acme:edifact", "2", 5)), stays(order("acme:edifact", "1", 5)))
	b.awaitOutputs(t)
	before, err := f.metric(t.Context(), "process_cpu_seconds_total")
	require.NoError(t, err)
	began := time.Now()
	f.awaitPartitions(t, 2)
	f.awaitReady(t)
	f.aliveFor(t, 3*time.Second)
	after, err := f.metric(t.Context(), "process_cpu_seconds_total")
	require.NoError(t, err)
	share := (after - before) / time.Since(began).Seconds()
	t.Logf("%.2f of a processor over %s", share, time.Since(began).Round(time.Second))
	require.Less(t, share, 0.5, "share of a processor")
	b.produce(t, stays(order("acme:edifact", "3", 5)))
	b.awaitOutputs(t)
	require.Less(t, strings.Count(f.text(t), "\n"), 200, "lines in the log")
	f.term(t)
}
