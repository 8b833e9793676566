//go:build tools

package integration

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/dev/devservices"
)

// damage flips a bit of a record in the log of a raw partition, on the disk of a
// broker that is stopped. The record is found by a text that stands nowhere else.
func damage(t *testing.T, k *devservices.Kafka, topic string, partition int32, at string) {
	t.Helper()
	segment := filepath.Join(k.Folder(topic, partition), "00000000000000000000.log")
	log, err := os.ReadFile(segment)
	require.NoError(t, err)
	require.Equal(t, 1, bytes.Count(log, []byte(at[1:])))
	log[bytes.Index(log, []byte(at[1:]))-1] ^= 1
	require.NoError(t, os.WriteFile(segment, log, 0o600))
}

// produceAlone sends each message as a batch of its own, not compressed.
func (b *bundle) produceAlone(t *testing.T, messages ...message) {
	t.Helper()
	c, err := kgo.NewClient(kgo.SeedBrokers(b.brokers...), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.ProducerLinger(0))
	require.NoError(t, err)
	defer c.Close()
	for _, m := range messages {
		at, r := time.Now(), b.records([]message{m})
		require.NoError(t, c.ProduceSync(t.Context(), r...).FirstErr())
		b.book(at, []message{m}, r)
	}
}

// TestDamagedBatch: a batch was damaged on the broker's disk. The records before
// it are filtered, though they come with the same fetch; then the partition is
// held and says which offset it is, and stays so while it is tried again; others go
// on. When the log is mended it goes on by itself, with nothing lost.
func TestDamagedBatch(t *testing.T) {
	t.Parallel()
	k, err := shared.services.StartKafka(t.Context(), devservices.KafkaOptions{Restricted: true}) // native
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, k.Close()) })
	b := newBundle(t, setup{Partitions: 2, Kafka: k.Addr(), Restricted: k.RestrictedAddr()})
	message := func(key, value string) message {
		m := keyed("acme:rest", key, []byte(value))
		m.Partition = 0
		return m
	}
	const marker = "the record that is damaged"
	b.produceAlone(t, message("1", "one"), message("2", "two"), message("3", marker), message("4", "four"), message("2", "two"))
	b.produce(t, in(1, orders("acme:edifact", 0, 5)...)...)
	mend := func() {
		require.NoError(t, k.Stop(t.Context()))
		damage(t, k, b.raw[0], 0, marker)
		require.NoError(t, k.Start(t.Context()))
	}
	mend()
	f := b.launch(t, 0)
	said := f.awaitHeld(t, b.raw[0]+"/0", "unreadable")
	require.Contains(t, said, "the record at offset 2 cannot be read: encoded crc")
	b.awaitHandledOf(t, 1)
	require.Len(t, b.observeOnly(t).Outputs, 2+10, "those before it, and the other partition")
	held := func(v float64) bool { return v == 1 }
	f.awaitMetric(t, "dedup_held_partitions", []string{`reason="unreadable"`}, held)
	mend() // the same bit
	f.awaitReady(t)
	b.check(t)
	require.Equal(t, 1, strings.Count(f.text(t), "reason=unreadable"), "told once")
	f.term(t)
	b.checkStopped(t)
}
