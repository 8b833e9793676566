package processor

import (
	"context"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/ledger"
	"dedupledger/topics"
)

// batchOfScopes has a record for each word, such as 0a: partition 0 and scope a. The scope - has no key.
func batchOfScopes(words string) *batch {
	b := &batch{}
	parts := map[byte]*part{}
	b.reset(len(strings.Fields(words)))
	for i, word := range strings.Fields(words) {
		if parts[word[0]] == nil {
			parts[word[0]] = &part{}
		}
		it := b.add(parts[word[0]], &kgo.Record{})
		it.decoded.Route = &topics.Route{}
		it.reg.Origin.Offset = int64(i)
		if word[1:] != "-" {
			it.reg.Keys = []ledger.Key{{Scope: word[1:], Key: "k"}}
		}
	}
	return b
}

func TestStrands(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		batch    string
		n, least int
		want     []span
	}{
		"halves":                      {"0a 1b 2c 3d", 2, 1, []span{{0, 2}, {2, 4}}},
		"a larger machine":            {"0a 1b 2c 3d", 4, 1, []span{{0, 1}, {1, 2}, {2, 3}, {3, 4}}},
		"the cut nearest the middle":  {"0a 1b 1b 1b 1b 2c 2c 2c", 2, 1, []span{{0, 5}, {5, 8}}},
		"one statement":               {"0a 1b", 1, 1, []span{{0, 2}}},
		"a short batch":               {"0a 0a 1b", 2, 2, []span{{0, 3}}},
		"a short rest":                {"0a 0a 0a 1b", 2, 2, []span{{0, 4}}},
		"one partition":               {"0a 0b", 2, 1, []span{{0, 2}}},
		"a partition that returns":    {"0a 1b 0c 2d", 4, 1, []span{{0, 3}, {3, 4}}},
		"a scope on two partitions":   {"0a 1b 1a 2c", 4, 1, []span{{0, 3}, {3, 4}}},
		"records without a key alone": {"0- 1-", 2, 1, []span{{0, 1}, {1, 2}}},
	} {
		require.Equal(t, c.want, strands(batchOfScopes(c.batch).items, c.n, c.least), name)
	}
}

func TestDocumentsWithPeersStayInOneStrand(t *testing.T) {
	t.Parallel()
	b := batchOfScopes("0acme:as2 1" + ledger.SharedScope("acme:as2"))
	require.Len(t, strands(b.items, 2, 1), 2)
	b.regs[0].Document.Peers = "invoice"
	require.Len(t, strands(b.items, 2, 1), 1)
}

func TestStrandsShareNothing(t *testing.T) {
	t.Parallel()
	rng := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		var words string
		for range 1 + rng.IntN(8) {
			words += strings.Repeat(string([]rune{'0' + rng.Int32N(9), 'a' + rng.Int32N(12), ' '}), 1+rng.IntN(4))
		}
		b := batchOfScopes(words)
		n := rng.IntN(5)
		least := 1 + rng.IntN(4)
		all := strands(b.items, n, least)
		require.LessOrEqual(t, len(all), max(1, n), words)

		end := 0
		owners := map[any]span{}
		for _, s := range all {
			require.Equal(t, end, s.from, words)
			require.True(t, len(all) == 1 || s.to-s.from >= least, words)
			end = s.to
			for _, it := range b.items[s.from:s.to] {
				for _, used := range []any{it.part, it.reg.Keys[0].Scope} {
					owner, owned := owners[used]
					require.True(t, !owned || owner == s, "two strands share a partition or scope: %s", words)
					owners[used] = s
				}
			}
		}
		require.Len(t, b.items, end, words)
	}
}

func TestABacklogsBatchHasPartitionsOfOneNumberSideBySide(t *testing.T) {
	t.Parallel()
	a0 := topicPartition{"a", 0}
	a1 := topicPartition{"a", 1}
	b0 := topicPartition{"b", 0}
	var q buffer
	for _, w := range []topicPartition{a1, b0, a1, a0, b0} {
		q.add([]fetchedRun{{topicPartition: w, records: []*kgo.Record{{}}}})
	}
	var f fetched
	q.take(&f, batchLimits{total: 9, each: 9}, &narrowing{})
	var order []topicPartition
	for _, run := range f.runs {
		order = append(order, run.topicPartition)
	}
	require.Equal(t, []topicPartition{b0, a0, b0, a1, a1}, order)
}

// heldRegistrar answers a chunk only when the test lets it. Chunks are named by their first record.
type heldRegistrar struct {
	Registrar

	mu      sync.Mutex
	waiting map[int64]chan error
}

func (r *heldRegistrar) Register(_ context.Context, c *ledger.Chunk) (*ledger.Answer, error) {
	outcome := make(chan error)
	r.mu.Lock()
	r.waiting[c.Registrations[0].Origin.Offset] = outcome
	r.mu.Unlock()
	if err := <-outcome; err != nil {
		return nil, err
	}
	return &ledger.Answer{Seqs: []int64{c.Advances[0].Seq + 1}}, nil
}

// answer requires that exactly these chunks wait, and ends their calls.
func (r *heldRegistrar) answer(t *testing.T, outcomes map[int64]error) {
	t.Helper()
	synctest.Wait()
	waiting := r.waiting
	r.waiting = map[int64]chan error{}
	require.Len(t, waiting, len(outcomes))
	for first, err := range outcomes {
		require.Contains(t, waiting, first)
		waiting[first] <- err
	}
}

func TestStrandsAreRegisteredAtTheSameTime(t *testing.T) {
	t.Parallel()
	type round = map[int64]error
	for name, c := range map[string]struct {
		rounds []round
		err    error
		seqs   [2]int64
	}{
		"all succeed":          {[]round{{0: nil, 4: nil}, {2: nil, 6: nil}}, nil, [2]int64{2, 2}},
		"the first fails":      {[]round{{0: ledger.ErrUnavailable, 4: nil}}, ledger.ErrUnavailable, [2]int64{0, 1}},
		"the second is fenced": {[]round{{0: nil, 4: ledger.ErrFenced}}, ledger.ErrFenced, [2]int64{1, 0}},
		"one is bisected":      {[]round{{0: nil, 4: ledger.ErrRejected}, {4: nil}, {5: nil}, {2: nil, 6: nil}}, nil, [2]int64{2, 3}},
		"none after a failure": {[]round{{0: ledger.ErrFenced, 4: ledger.ErrRejected}}, ledger.ErrFenced, [2]int64{0, 0}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				b := batchOfScopes("0a 0a 0a 0a 1b 1b 1b 1b")
				registrar := &heldRegistrar{waiting: map[int64]chan error{}}
				cfg := &Config{ChunkRecords: 2, Statements: 2, Decoder: byHeader(0), Ledger: Ledger{Registrar: registrar}}
				s := newSession(&env{state: &sessionState{}, cfg: cfg})
				ended := make(chan error)
				go func() { ended <- s.classifier.register(t.Context(), b) }()
				for _, outcomes := range c.rounds {
					registrar.answer(t, outcomes)
				}
				require.ErrorIs(t, <-ended, c.err)
				got := [2]int64{b.items[0].part.Seq(), b.items[4].part.Seq()}
				require.Equal(t, c.seqs, got)
			})
		})
	}
}
