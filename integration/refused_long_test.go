//go:build long

package integration

import (
	"bytes"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// TestLargeRecordTakenCompressed: a broker limits what is on the wire, so raw
// holds records that are larger than its limit.
func TestLargeRecordTakenCompressed(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 1, NoTopics: true})
	b.createTopic(t, b.raw[0], map[string]string{"max.message.bytes": "1048576"})
	b.ensureTopics(t)
	f := b.start(t, 0)
	large := keyed("acme:rest", "large", bytes.Repeat([]byte("EDI "), 5<<20/4))
	b.produce(t, keyed("acme:rest", "small", []byte("x")), large, large, keyed("acme:rest", "small", []byte("x")))
	b.check(t)
	require.Equal(t, map[string]int{"NEW": 2, "SEEN": 2}, b.statuses(t))
	f.term(t)
	b.checkStopped(t)
}

// TestEveryOutputRefuses: duplicates and dead-letter have the broker's limit
// too: a dead letter that is refused becomes a reference with the present time.
func TestEveryOutputRefuses(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 1, NoTopics: true})
	for _, name := range b.outputs() {
		b.createTopic(t, name, oneHour)
	}
	b.ensureTopics(t)
	bad := ahead(message{Key: "acme", Value: []byte("x"), Want: want{Code: "scope.malformed"}})
	b.produce(t,
		order("acme:edifact", "1", 5), rejected(order("acme:edifact", "2", 5)), order("acme:edifact", "2", 5),
		rejected(order("acme:edifact", "1", 5)), rejected(order("acme:edifact", "1", 6)), bad, order("acme:edifact", "3", 5),
		ahead(cutOrder("acme:edifact", "4")), order("acme:edifact", "1", 5))
	f := b.start(t, 0)
	b.check(t)
	require.Equal(t, map[string]int{"NEW": 3, "SEEN": 1, "INVALID": 5}, b.statuses(t))
	out := b.outputOf(t, 1)
	require.Equal(t, "reference", header(out.Record, "dedup-payload"))
	require.WithinDuration(t, time.Now(), out.Record.Timestamp, 5*time.Minute)
	f.term(t)
	b.checkStopped(t)
}

// TestKilledWhileHalving: what is known of a refused record before a kill is
// known after it.
func TestKilledWhileHalving(t *testing.T) {
	t.Parallel()
	rng := seeded(t)
	b := newBundle(t, setup{Partitions: 2, NoTopics: true})
	b.createTopic(t, b.clean[0], oneHour)
	b.ensureTopics(t)
	batch := traffic(rng, "n", 400)
	for i := range batch {
		batch[i].Partition = int32(i % 2)
		if i%50 == 25 {
			batch[i] = rejected(order("acme:edifact", "r", i))
		}
	}
	b.produce(t, batch...)
	k := b.track(t)
	for _, outputs := range []int{rng.IntN(50) + 1, rng.IntN(100) + 100, rng.IntN(100) + 250} {
		f := b.start(t, 0)
		k.awaitCount(t, outputs)
		f.kill(t)
	}
	f := b.start(t, 0)
	b.awaitOutputs(t)
	b.produce(t, b.markers("last")...)
	b.check(t)
	f.term(t)
	b.checkStopped(t)
}
