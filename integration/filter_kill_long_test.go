//go:build long

package integration

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// TestKilledTenTimes: kill -9 at random moments: while it starts, joins, learns,
// registers or commits.
func TestKilledTenTimes(t *testing.T) {
	t.Parallel()
	rng := seeded(t)
	b := newBundle(t, setup{Hub: true, Partitions: 4})
	l := b.startLoad(t, rng, "k", 8)
	for i := range 10 {
		f := b.launch(t, 0, "DEDUP_PROCESSOR_BATCH_RECORDS="+fmt.Sprint(20+rng.IntN(200)), "DEDUP_PROCESSOR_CHUNK_RECORDS="+fmt.Sprint(10+rng.IntN(100)))
		if i%3 == 2 {
			moment := time.Duration(rng.IntN(4000)) * time.Millisecond
			t.Logf("kill %d: %s after its start", i, moment)
			l.k.follow(t, moment)
		} else {
			n := 1 + rng.IntN(400)
			t.Logf("kill %d: %d outputs later", i, n)
			l.passMore(t, n)
		}
		f.kill(t)
	}
	l.end(t)
	f := b.start(t, 0)
	b.awaitParts(t)
	b.awaitOutputs(t)
	b.produce(t, b.markers("last")...)
	b.check(t)
	f.term(t)
	b.checkStopped(t)
}

// TestProcessesComeAndGo: 2, 3, 1. Members are static: the partitions of one
// that left go over when its session times out.
func TestProcessesComeAndGo(t *testing.T) {
	t.Parallel()
	rng := seeded(t)
	b := newBundle(t, setup{Hub: true, Topics: []string{"as2", "as4"}, Partitions: 3})
	l := b.startLoad(t, rng, "p", 6)
	var fs []*filter
	for slot := range 3 {
		fs = append(fs, b.start(t, slot, expiresSoon()...))
		l.passMore(t, 500)
	}
	l.passMore(t, 1000)
	fs[2].term(t)
	l.passMore(t, 1000)
	fs[0].term(t)
	l.passMore(t, 500)
	fs[1].awaitPartitions(t, 6)
	l.end(t)
	b.awaitParts(t)
	b.check(t)
	// One that comes back takes its place again.
	again := b.start(t, 2)
	b.ingest(t, traffic(rng, "again", 500)...)
	b.check(t)
	again.term(t)
	fs[1].term(t)
	b.checkStopped(t)
}

// TestStoppedUnderLoad: SIGTERM finishes the batch in hand, exits with 0 and
// leaves nothing decided but uncommitted.
func TestStoppedUnderLoad(t *testing.T) {
	t.Parallel()
	rng := seeded(t)
	b := newBundle(t, setup{Hub: true, Partitions: 4})
	l := b.startLoad(t, rng, "s", 8)
	for range 4 {
		// One session: while a second one joins, the first throws a decided batch
		// back, and a stop before it came again rightly leaves D ahead of W.
		f := b.start(t, 0, "DEDUP_PROCESSOR_SESSIONS=1", "DEDUP_PROCESSOR_BATCH_RECORDS="+fmt.Sprint(20+rng.IntN(500)))
		l.passMore(t, 1+rng.IntN(600))
		f.term(t)
		require.Zero(t, ask[int](t, b, `select count(*) from dedup_position where (d_epoch, d_offset) <> (w_epoch, w_offset)`))
	}
	// And while it starts.
	for range 3 {
		f := b.launch(t, 0)
		f.await(t, func() string { return "no answer to /healthz" }, func() bool {
			code, _, err := f.get(t.Context(), "/healthz")
			return err == nil && code == http.StatusOK
		})
		l.k.follow(t, time.Duration(rng.IntN(1500))*time.Millisecond)
		f.term(t)
	}
	l.end(t)
	f := b.start(t, 0)
	b.awaitParts(t)
	b.check(t)
	f.term(t)
	b.checkStopped(t)
}
