package processor

import (
	"context"
	"log/slog"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

// countedFlushes counts the statements that a flush costs.
type countedFlushes struct {
	*memLedger
	flushed int
}

func (c *countedFlushes) Flush(ctx context.Context, as []ledger.Advance) error {
	c.flushed++
	return c.memLedger.Flush(ctx, as)
}

// A partition at rest is written once, be it only for the ends of its outputs:
// an idle session would else write every row with each empty poll.
func TestAFlushIsWrittenOnce(t *testing.T) {
	t.Parallel()
	l := &countedFlushes{memLedger: newMemLedger()}
	key := ledger.PositionKey{Partition: ledger.Partition{Topic: ledger.TopicID{1}}, Topic: rawTopic, Group: "dedup"}
	token := ledger.NewFencingToken()
	made, err := l.OpenPosition(t.Context(), key, token, at(0, 5), ledger.Outputs{})
	require.NoError(t, err)
	require.True(t, made)
	p := &part{topicPartition: topicPartition{rawTopic, 0}, id: key.Partition, token: token}
	p.Loaded(0, at(0, 5), at(0, 5))
	p.start(at(0, 5), at(0, 5), ledger.Outputs{cleanTopic: {0: 7}})
	s := newSession(&env{cfg: &Config{Ledger: Ledger{Positions: l}}, state: &sessionState{}, log: slog.New(slog.DiscardHandler)})
	s.assigned.parts = map[topicPartition]*part{p.topicPartition: p}
	for range 3 {
		require.NoError(t, s.saver.flush(t.Context(), false))
	}
	require.Equal(t, 1, l.flushed)
	p.Commit(at(0, 6), ledger.Outputs{cleanTopic: {0: 8}})
	require.NoError(t, s.saver.flush(t.Context(), false))
	require.Equal(t, 2, l.flushed)
}

// refusedFlushes fails every flush with err.
type refusedFlushes struct {
	*memLedger
	err error
}

func (r refusedFlushes) Flush(context.Context, []ledger.Advance) error { return r.err }

// Every activation of key rules fences the filters that it stops, so that is no reason to warn.
func TestTheLastFlushWarnsUnlessItWasFenced(t *testing.T) {
	t.Parallel()
	for err, level := range map[error]string{ledger.ErrFenced: "level=INFO", ledger.ErrUnavailable: "level=WARN"} {
		p := &part{topicPartition: topicPartition{rawTopic, 0}}
		p.start(at(0, 5), at(0, 5), ledger.Outputs{cleanTopic: {0: 7}})
		var logged strings.Builder
		s := newSession(&env{cfg: &Config{Ledger: Ledger{Positions: refusedFlushes{newMemLedger(), err}}}, state: &sessionState{}, log: slog.New(slog.NewTextHandler(&logged, nil))})
		s.assigned.parts = map[topicPartition]*part{p.topicPartition: p}
		require.NoError(t, s.saver.flush(t.Context(), true))
		require.Contains(t, logged.String(), level)
		require.Equal(t, 1, strings.Count(logged.String(), "level="))
	}
}

// A rebalance also suspends the partitions that a session keeps, and a stop saves only running ones.
func TestAStopRightAfterARebalanceLeavesNoOffsetUnsaved(t *testing.T) {
	t.Parallel()
	l := newMemLedger()
	key := ledger.PositionKey{Partition: ledger.Partition{Topic: ledger.TopicID{1}}, Topic: rawTopic, Group: "dedup"}
	kept := &part{topicPartition: topicPartition{rawTopic, 0}, id: key.Partition, token: ledger.NewFencingToken()}
	_, err := l.OpenPosition(t.Context(), key, kept.token, at(0, 5), ledger.Outputs{})
	require.NoError(t, err)
	kept.Loaded(0, at(0, 5), at(0, 5))
	kept.start(at(0, 5), at(0, 5), ledger.Outputs{})
	kept.Commit(at(0, 7), ledger.Outputs{cleanTopic: {0: 2}})
	s := newSession(&env{cfg: &Config{Ledger: Ledger{Positions: l}}, state: &sessionState{}, log: slog.New(slog.DiscardHandler)})
	s.assigned.parts = map[topicPartition]*part{kept.topicPartition: kept}

	s.saver.flushQuietly(t.Context())
	kept.retry(0)
	require.NoError(t, s.saver.flush(t.Context(), true))
	require.Equal(t, at(0, 7), l.positions[key.Partition].Committed)
}
