package integration

import (
	"encoding/binary"
	"io"
	"net"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestKilledBehindACommitAnsweredWithAnError: the same, and the filter is killed
// before it has asked.
//
//suite:full
func TestKilledBehindACommitAnsweredWithAnError(t *testing.T) {
	t.Parallel()
	k := proxiedKafka(t)
	b := newBundle(t, setup{Partitions: 2, Kafka: k.addr()})
	p := k.liar(b.group)
	f := b.start(t, 0)
	b.produce(t, b.everywhere("a", 10)...)
	b.awaitOutputs(t)
	p.lie(1)
	b.produce(t, b.everywhere("b", 10)...)
	p.awaitLie(t)
	f.kill(t)
	b.produce(t, b.everywhere("c", 10)...)
	f = b.start(t, 0)
	b.checkHandled(t)
	f.term(t)
	b.checkStopped(t)
}

// TestCommitAnsweredWithAnError: EndTxn is applied and answered with
// UNKNOWN_SERVER_ERROR. The client then says "not committed" and stands at the
// offsets it remembers; only the coordinator knows that the batch is committed.
//
//suite:full
func TestCommitAnsweredWithAnError(t *testing.T) {
	t.Parallel()
	k := proxiedKafka(t)
	b := newBundle(t, setup{Partitions: 2, Kafka: k.addr()})
	p := k.liar(b.group)
	f := b.start(t, 0)
	b.produce(t, b.everywhere("a", 10)...)
	b.awaitOutputs(t)
	for _, lies := range []int{1, 3} {
		p.lie(lies)
		for range lies {
			b.produce(t, b.everywhere("b", 10)...)
			p.awaitLie(t)
		}
		b.checkHandled(t)
	}
	// Outputs of a commit whose answer was a lie can be seen before the filter has
	// asked; what comes behind them cannot.
	b.produce(t, b.everywhere("c", 10)...)
	b.checkHandled(t)
	f.term(t)
	b.checkStopped(t)
}

// TestDelayedCommit: the network delays an EndTxn past its retry and delivers it when the
// next batch has outputs but no offsets. It must not commit them. Kafka 4 prevents that
// itself; on 3.x the filter has to.
//
//suite:full
func TestDelayedCommit(t *testing.T) {
	t.Parallel()
	k := proxiedKafka(t)
	b := newBundle(t, setup{Partitions: 1, Kafka: k.addr()})
	f := b.start(t, 0, "DEDUP_PROCESSOR_SESSIONS=1")
	delayed := k.stop(t, b, 0, beforeEnd)
	b.produce(t, order("acme:edifact", "first", 5))
	delayed.await(t)
	require.NoError(t, delayed.conn.Close())
	close(delayed.free)
	b.awaitOutputs(t)

	next := k.stop(t, b, 0, beforeOffsets)
	b.produce(t, order("acme:edifact", "second", 5))
	next.await(t)
	conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", k.addr())
	require.NoError(t, err)
	defer conn.Close()
	_, err = conn.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(delayed.frame))), delayed.frame...))
	require.NoError(t, err)
	_, err = io.ReadFull(conn, make([]byte, 4))
	require.NoError(t, err, "the broker's response")
	f.kill(t)
	close(next.free)

	f = b.start(t, 0, "DEDUP_PROCESSOR_SESSIONS=1")
	b.produce(t, order("acme:edifact", "third", 5))
	b.checkHandled(t)
	f.term(t)
	b.checkStopped(t)
}
