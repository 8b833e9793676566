package processor

import (
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

func TestWaitForRecoveryIsBounded(t *testing.T) {
	t.Parallel()
	lost := ledger.Origin{Ingress: ledger.IngressKafka, Topic: ledger.TopicID{1}, Offset: 10}
	row := &ledger.PartitionState{}
	all := positions{}
	s := newSession(&env{cfg: &Config{}, log: slog.New(slog.DiscardHandler)})
	now := time.Unix(0, 0)
	waitsAfter := func(d time.Duration) bool {
		now = now.Add(d)
		s.losses.stalls.forgetMoved(all)
		return s.losses.awaitsRecovery(&part{awaits: []ledger.Origin{lost}}, all, now)
	}
	require.True(t, waitsAfter(0), "the position was lost too")
	all[partitionOfOrigin(lost)] = row
	row.Decided = at(0, 10)
	require.True(t, waitsAfter(recoveryPatience), "progress restarts the timer")
	require.True(t, waitsAfter(recoveryPatience-1))
	require.False(t, waitsAfter(1), "timed out")
	require.False(t, waitsAfter(0), "the next batch does not wait again")
	row.Decided = at(0, 11)
	require.False(t, waitsAfter(0), "recovered")
	row.Decided = at(0, 10)
	require.True(t, waitsAfter(0), "lost a second time")
	row.Retired = true
	require.False(t, waitsAfter(0), "nobody recovers a retired topic")
}

func TestTheCacheIsAskedOnlyWhereALostRowCouldMatter(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.produce(0, "resent", "changed=1", "moved")
	b.start()
	b.read(3)
	require.ElementsMatch(t, []string{"hdr:resent", "hdr:changed", "hdr:moved"}, b.ledger.takeLookups())

	b.produce(0, "resent", "changed=2", "new")
	b.produce(1, "moved")
	b.read(7)
	require.ElementsMatch(t, []string{"hdr:changed", "hdr:new", "hdr:moved"}, b.ledger.takeLookups())
}
