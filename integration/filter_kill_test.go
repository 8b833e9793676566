package integration

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/integration/invariants"
)

// load produces traffic beside the test, never far ahead of what the test has
// seen committed: a filter that is kept down is not to find an hour's work.
type load struct {
	b       *bundle
	k       *tracker
	client  *kgo.Client
	stop    context.CancelFunc
	done    chan error
	allowed atomic.Int64 // messages that may be sent by now
}

// loadAhead is how many messages the load may be ahead of the outputs.
const loadAhead = 1500

// startLoad sends so many messages of traffic every 20 ms. Its batches are small,
// as those of a quiet hub are, and not compressed: under the race detector each
// compressed batch costs its reader a new 4 MiB buffer.
func (b *bundle) startLoad(t *testing.T, rng *rand.Rand, name string, each int) *load {
	t.Helper()
	client, err := kgo.NewClient(kgo.SeedBrokers(b.brokers...), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.ProducerLinger(0))
	require.NoError(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	l := &load{b: b, k: b.track(t), client: client, stop: cancel, done: make(chan error, 1)}
	l.allowed.Store(loadAhead)
	own := rand.New(rand.NewPCG(rng.Uint64(), 0))
	go func() { l.done <- l.run(ctx, own, name, each) }()
	t.Cleanup(func() {
		cancel()
		client.Close()
	})
	return l
}

func (l *load) run(ctx context.Context, rng *rand.Rand, name string, each int) error {
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	sent := int64(0)
	for round := 0; ; round++ {
		if sent < l.allowed.Load() {
			// What was begun is finished and booked.
			if err := l.b.submitWith(context.WithoutCancel(ctx), l.client, traffic(rng, fmt.Sprintf("%s%d.", name, round/10), each)); err != nil {
				return fmt.Errorf("producing traffic: %w", err)
			}
			sent += int64(each)
		}
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
	}
}

// passMore returns when so many more outputs are committed than were seen.
func (l *load) passMore(t *testing.T, n int) {
	t.Helper()
	l.allowed.Store(int64(len(l.k.seen) + n + loadAhead))
	l.k.awaitCount(t, len(l.k.seen)+n)
}

// end stops the load and waits for its last batch.
func (l *load) end(t *testing.T) {
	t.Helper()
	l.stop()
	require.NoError(t, <-l.done)
}

// follow reads outputs for a while, or until the process ends.
func (k *tracker) follow(t *testing.T, within time.Duration) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), within)
	defer cancel()
	for ctx.Err() == nil {
		k.client.PollFetches(ctx).EachRecord(func(r *kgo.Record) {
			if p, err := invariants.ParsePlace(header(r, "dedup-origin")); err == nil {
				k.seen[p]++
			}
		})
	}
}

// TestSameSlotTwice: the second process with a slot takes over, the first ends
// with a sentence; no message is lost or doubled.
func TestSameSlotTwice(t *testing.T) {
	t.Parallel()
	rng := seeded(t)
	b := newBundle(t, setup{Hub: true})
	l := b.startLoad(t, rng, "d", 8)
	first := b.start(t, 0)
	l.passMore(t, 300)
	second := b.launch(t, 0)
	code, log := first.ends(t)
	require.Equal(t, 1, code)
	require.Contains(t, log, "slot")
	second.awaitReady(t)
	l.passMore(t, 300)
	l.end(t)
	b.awaitParts(t)
	b.produce(t, b.markers("last")...)
	b.check(t)
	second.term(t)
	b.checkStopped(t)
}
