package cursor

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

// world is what Kafka and PostgreSQL hold of a partition, kept apart from the cursor.
type world struct {
	*Cursor
	control   []bool // by offset
	delivered []bool
	fetch     int64   // the client's position
	batch     []int64 // admitted and not committed
	group     int64
	outputEnd int64

	rowSeq, rowDecided, rowSaved, rowOutputEnd int64
}

func offset(n int64) ledger.Position { return ledger.Position{Offset: n} }

func (w *world) outputs() ledger.Outputs { return ledger.Outputs{"clean": {0: w.outputEnd}} }

func (w *world) restart() {
	w.fetch, w.batch = max(w.group, w.rowSaved), nil
	w.Loaded(w.rowSeq, offset(w.rowDecided), offset(w.rowSaved))
	w.Started(offset(w.fetch), offset(w.fetch), w.outputs())
}

func (w *world) fetchOne(t *testing.T, rng *rand.Rand) {
	t.Helper()
	if w.fetch == int64(len(w.control)) {
		w.control, w.delivered = append(w.control, rng.IntN(3) == 0), append(w.delivered, false)
	}
	admitted := w.Fetched(offset(w.fetch), w.control[w.fetch])
	require.Equal(t, !w.control[w.fetch] && !w.delivered[w.fetch], admitted, "offset %d", w.fetch)
	if admitted {
		w.batch = append(w.batch, w.fetch)
	}
	w.fetch++
}

// commit registers the batch and commits it. The session learns of that only if known.
func (w *world) commit(known bool) {
	end := w.batch[len(w.batch)-1] + 1
	w.rowSeq, w.rowDecided, w.rowSaved = w.rowSeq+1, max(w.rowDecided, end), w.Committed().Offset
	w.Loaded(w.rowSeq, offset(w.rowDecided), offset(w.rowSaved))
	for _, n := range w.batch {
		w.delivered[n] = true
	}
	if w.group, w.batch, w.outputEnd = end, nil, w.outputEnd+1; known {
		w.Commit(offset(end), w.outputs())
	} else {
		w.restart()
	}
}

func (w *world) step(t *testing.T, rng *rand.Rand) {
	t.Helper()
	switch n, inFlight := rng.IntN(12), len(w.batch) > 0; {
	case n == 0:
		w.restart()
	case n == 1 && !inFlight: // the client is rewound
		w.fetch = rng.Int64N(w.fetch + 1)
	case n == 2 && !inFlight: // another partition writes to the output
		w.outputEnd++
		w.OutputsListed(w.outputs())
	case n == 3:
		w.Drained()
		require.True(t, inFlight || w.Committed().Offset >= w.fetch, "a trailing marker is left")
	case n == 4:
		w.rowSaved, w.rowOutputEnd = w.Committed().Offset, w.Outputs()["clean"][0]
		w.rowDecided = max(w.rowDecided, w.rowSaved)
		w.Saved()
		require.False(t, w.Behind())
	case n < 7 && inFlight:
		w.commit(rng.IntN(4) > 0)
	default:
		w.fetchOne(t, rng)
	}
}

func TestDrawnEvents(t *testing.T) {
	t.Parallel()
	for seed := range uint64(200) {
		rng, w := rand.New(rand.NewPCG(seed, 0)), &world{Cursor: &Cursor{}}
		w.restart()
		for range 100 {
			w.step(t, rng)
			require.False(t, w.committed.Less(w.saved), "seed %d", seed)
			require.Equal(t, w.rowDecided, w.Decided().Offset, "seed %d", seed)
			if w.rowSaved < w.group || w.rowOutputEnd < w.outputEnd {
				require.True(t, w.Behind(), "seed %d", seed)
			}
			for n := range w.Committed().Offset {
				require.True(t, w.control[n] || w.delivered[n], "seed %d: %d counts as committed", seed, n)
			}
			require.Empty(t, w.Gaps())
		}
	}
}
