//go:build long

package integration

import (
	"math/rand/v2"
	"strconv"
	"testing"
)

// The session buffers the backlog, pauses and resumes its partitions, and is killed meanwhile.
func TestBacklogBesideLiveTraffic(t *testing.T) {
	t.Parallel()
	const backlog = 20_000
	b := newBundle(t, setup{Partitions: 4})
	messages := make([]message, backlog)
	for i := range messages {
		partition := int32(i % 2)
		messages[i] = sentTo(0, partition, keyed("flood:rest", strconv.Itoa(i-i%10/9*2), []byte("x")))
	}
	b.produce(t, messages...)
	live := b.startLoad(t, rand.New(rand.NewPCG(1, 1)), "live", 5)
	for range 2 {
		f := b.launch(t, 0, "DEDUP_PROCESSOR_SESSIONS=1", "DEDUP_PROCESSOR_BATCH_RECORDS=700")
		live.passMore(t, backlog/4)
		f.kill(t)
	}
	b.start(t, 0, "DEDUP_PROCESSOR_SESSIONS=1")
	live.end(t)
	b.check(t)
}
