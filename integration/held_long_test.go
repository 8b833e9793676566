//go:build long

package integration

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/devservices"
	"dedupledger/topics/acl"
)

// TestOutputsGone: what must be learned is not in the outputs any more. The
// partition is held and says why; the other learns and goes on.
func TestOutputsGone(t *testing.T) {
	t.Parallel()
	b, pg := bundleOnOwnPostgres(t, setup{Partitions: 2})
	f := b.start(t, 0)
	b.produce(t, b.everywhere("a", 20)...)
	b.awaitOutputs(t)
	copied := b.copyData(t, pg)
	b.forgotten(t)
	f.term(t)
	b.putBack(t, pg, copied)
	ends, err := b.admin.ListEndOffsets(t.Context(), b.clean[0])
	require.NoError(t, err)
	end, ok := ends.Lookup(b.clean[0], 0)
	require.True(t, ok)
	b.deleteRecords(t, b.clean[0], 0, end.Offset-1)

	sent := len(b.books())
	b.produce(t, append(b.everywhere("b", 25), b.everywhere("a", 20)...)...)
	f = b.launch(t, 0)
	said := f.awaitHeld(t, b.raw[0]+"/0", "outputs_gone")
	require.Contains(t, said, b.clean[0]+"/0 starts at")
	heldBack := b.forget(0, sent)
	require.NotEmpty(t, heldBack)
	b.awaitHandledOf(t, 1)
	f.awaitMetric(t, "dedup_held_partitions", []string{`reason="outputs_gone"`}, func(v float64) bool { return v == 1 })
	f.awaitMetric(t, "dedup_learned_records_total", nil, func(v float64) bool { return v > 0 })
	f.term(t)
	b.nothingCameOf(t, heldBack)
}

// TestTwoGroups: a raw topic has one consumer group. Another is refused and says
// whose it is; the first goes on.
func TestTwoGroups(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 2})
	f := b.start(t, 0)
	b.produce(t, b.everywhere("a", 10)...)
	b.awaitOutputs(t)
	b.allow(t, devservices.UserFilter, acl.Member("other-"+b.id)...)
	other := b.launch(t, 0, "DEDUP_KAFKA_GROUP=other-"+b.id)
	for p := range b.partitions {
		said := other.awaitHeld(t, fmt.Sprintf("%s/%d", b.raw[0], p), "group")
		require.Contains(t, said, "filtered by group")
		require.Contains(t, said, b.group)
	}
	other.awaitMetric(t, "dedup_held_partitions", []string{`reason="group"`}, func(v float64) bool { return v == 2 })
	b.produce(t, b.everywhere("b", 10)...)
	b.check(t)
	f.term(t)
	b.produce(t, b.everywhere("c", 10)...)
	other.awaitHeld(t, b.raw[0]+"/0", "group")
	f = b.start(t, 0)
	b.check(t)
	other.term(t)
	f.term(t)
	b.checkStopped(t)
}
