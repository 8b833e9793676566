//go:build long

package integration

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestPayloadCopies: the first repeats of a row carry their payload, and so do
// the first changed ones, however many plain ones came before; the same under
// kills between registration and commit, when everything comes again behind what
// was counted meanwhile.
func TestPayloadCopies(t *testing.T) {
	t.Parallel()
	k := proxiedKafka(t)
	for name, moment := range map[string]int16{"killed, registered": beforeProduce, "killed, produced": beforeOffsets, "killed, offsets in": beforeEnd} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			const allowed = 4
			env := []string{fmt.Sprintf("DEDUP_DUPLICATES_PAYLOAD_COPIES=%d", allowed)}
			b := newBundle(t, setup{Partitions: 2, Kafka: k.addr()})
			first := order("acme:edifact", "x", 5)
			first.Partition = 0
			b.produce(t, first)
			f := b.start(t, 0, env...)
			b.awaitOutputs(t)
			s := k.stop(t, b, 0, moment)
			b.produce(t, copies("x", 6)...)
			s.await(t)
			b.produce(t, copies("x", 6)...)
			f.kill(t)
			close(s.free)
			f = b.start(t, 0, env...)
			b.produce(t, copies("x", 4)...)
			b.check(t)
			with, without := b.full(t, "SEEN")
			require.Equal(t, [2]int{allowed, 16 - allowed}, [2]int{with, without}, "plain repeats with and without payload")
			with, without = b.full(t, "DRIFT")
			require.Equal(t, [2]int{allowed, 8 - allowed}, [2]int{with, without}, "changed repeats with and without payload")
			f.term(t)
			b.checkStopped(t)
		})
	}
}
