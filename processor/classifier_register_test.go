package processor

import (
	"context"
	"errors"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/ledger"
	"dedupledger/topics"
)

func TestBeforeTakeover(t *testing.T) {
	t.Parallel()
	reg := func(attempt string, keys ...string) ledger.Registration {
		r := ledger.Registration{Attempt: attempt}
		for _, k := range keys {
			r.Keys = append(r.Keys, ledger.Key{Scope: "t:f", Key: k})
		}
		return r
	}
	for _, c := range []struct {
		regs []ledger.Registration
		want int
	}{
		{nil, 0},
		{[]ledger.Registration{reg("", "a"), reg("", "a")}, 2},
		{[]ledger.Registration{reg("g/1", "a"), reg("", "a"), reg("g/2", "b")}, 3},
		{[]ledger.Registration{reg("", "a"), reg("g/1", "a")}, 1},
		{[]ledger.Registration{reg("g/1", "a"), reg("g/1", "a")}, 1},
		{[]ledger.Registration{reg("", "a", "x"), reg(""), reg("g/1", "b", "x")}, 2},
	} {
		require.Equal(t, c.want, beforeTakeover(c.regs), "%v", c.regs)
	}
}

// failsFirst is a Registrar that fails its first chunk, and counts them all.
type failsFirst struct {
	Registrar

	chunks int
}

var errFirstChunk = errors.New("unavailable")

func (r *failsFirst) Register(_ context.Context, c *ledger.Chunk) (*ledger.Answer, error) {
	if r.chunks++; r.chunks == 1 {
		return nil, errFirstChunk
	}
	return &ledger.Answer{Seqs: make([]int64, len(c.Advances))}, nil
}

func TestNoChunkFollowsAFailedOne(t *testing.T) {
	t.Parallel()
	b, p, registrar := &batch{}, &part{}, &failsFirst{}
	b.reset(4)
	route := &topics.Route{}
	for range 4 {
		b.add(p, &kgo.Record{}).decoded.Route = route
	}
	s := newSession(&env{state: &sessionState{}, cfg: &Config{ChunkRecords: 2, Decoder: byHeader(0), Ledger: Ledger{Registrar: registrar}}})
	err := s.classifier.register(t.Context(), b)
	require.Equal(t, 1, registrar.chunks, "a partition's later records were registered without the earlier ones")
	require.ErrorIs(t, err, errFirstChunk)
}
