//go:build long

package integration

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// TestRollingRestart: three processes are restarted one after the other under
// load. What is measured is told, not judged; the laws are.
func TestRollingRestart(t *testing.T) {
	t.Parallel()
	rng := seeded(t)
	b := newBundle(t, setup{Topics: []string{"as2", "as4"}, Partitions: 6})
	var fs []*filter
	for i := range 3 {
		fs = append(fs, b.launch(t, i, auto...))
	}
	awaitPlaces(t, 4, fs...)
	m := b.measure(t)
	l := b.startLoad(t, rng, "o", 8)
	l.passMore(t, 500)
	began := time.Now()
	for i := range fs {
		at := fs[i].awaitPlace(t, 4)
		fs[i].term(t)
		fs[i] = b.launch(t, i, auto...)
		require.Equal(t, at, fs[i].awaitPlace(t, 4), "slot and partitions of process %d", i)
		l.passMore(t, 500)
	}
	ended := time.Now()
	l.end(t)
	b.produce(t, b.markers("last")...)
	b.check(t)
	for at, longest := range m.pauses(t, b.books(), began, ended) {
		t.Logf("rolling restart: longest wait of a record of %s/%d: %s", at.Topic, at.Partition, longest.Round(time.Millisecond))
	}
	for _, f := range fs {
		f.term(t)
	}
	b.checkStopped(t)
}
