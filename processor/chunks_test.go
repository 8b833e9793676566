package processor

import (
	"context"
	"errors"
	"math/rand/v2"
	"runtime"
	"slices"
	"strconv"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/ledger"
)

// batchOf has one record per letter of partitions, in the scope that is its letter in scopes.
func batchOf(partitions, scopes string) *batch {
	b, parts := &batch{}, map[rune]*part{}
	b.reset(len(partitions))
	for i, name := range partitions {
		if parts[name] == nil {
			parts[name] = &part{topicPartition: topicPartition{string(name), 0}}
		}
		*b.add(parts[name], &kgo.Record{}).reg = ledger.Registration{
			Origin: ledger.Origin{Offset: int64(i)}, Keys: []ledger.Key{{Scope: scopes[i : i+1], Key: strconv.Itoa(i)}},
		}
	}
	return b
}

func TestChunksEndWithTheirPartition(t *testing.T) {
	t.Parallel()
	b := batchOf("aaabbbccccccaa", "xxxyyyzzzzzyxx")
	require.Equal(t, []chunk{{0, 3, nil}, {3, 6, nil}, {6, 10, nil}, {10, 14, []int{2, 1, 0}}}, cutChunks(b, 4, true))
	require.Equal(t, []chunk{{0, 4, nil}, {4, 8, nil}, {8, 12, nil}, {12, 14, nil}}, cutChunks(b, 4, false))
}

// callback is a Registrar that only registers.
type callback struct {
	Registrar
	called func(*ledger.Chunk) error
}

func (c callback) Register(_ context.Context, chunk *ledger.Chunk) (*ledger.Answer, error) {
	return &ledger.Answer{Seqs: make([]int64, len(chunk.Advances))}, c.called(chunk)
}

func registerWith(ctx context.Context, b *batch, size, parallel int, called func(*ledger.Chunk) error) error {
	s := &session{cfg: &Config{Parallel: parallel, Ledger: Ledger{Registrar: callback{called: called}}}}
	return s.registerChunks(ctx, b, cutChunks(b, size, parallel > 1))
}

func TestIndependentChunksAreRegisteredAtOnce(t *testing.T) {
	t.Parallel()
	var arrived sync.WaitGroup
	arrived.Add(3)
	require.NoError(t, registerWith(t.Context(), batchOf("aabbcc", "xxyyzz"), 2, 3, func(*ledger.Chunk) error {
		arrived.Done()
		arrived.Wait()
		return nil
	}))
}

func TestNoChunkFollowsAFailedOne(t *testing.T) {
	t.Parallel()
	failure := errors.New("unavailable")
	err := registerWith(t.Context(), batchOf("aabbaa", "xxyyzz"), 2, 4, func(c *ledger.Chunk) error {
		switch c.Registrations[0].Origin.Offset {
		case 0:
			return failure
		case 4:
			t.Error("a partition's later records were registered without the earlier ones")
		}
		return nil
	})
	require.ErrorIs(t, err, failure)
}

func TestChunksKeepThePollOrderOfEachPartitionAndScope(t *testing.T) {
	t.Parallel()
	rng := rand.New(rand.NewPCG(34, 1))
	for range 300 {
		var partitions, scopes []byte
		for range 1 + rng.IntN(12) {
			p := rng.IntN(6)
			for range 1 + rng.IntN(8) {
				partitions, scopes = append(partitions, "abcdef"[p]), append(scopes, "uvwxyz"[(p+rng.IntN(12)/11)%6])
			}
		}
		var mu sync.Mutex
		var order []int64
		err := registerWith(t.Context(), batchOf(string(partitions), string(scopes)), 1+rng.IntN(8), 1+rng.IntN(4), func(c *ledger.Chunk) error {
			runtime.Gosched() // lets a later chunk overtake
			mu.Lock()
			defer mu.Unlock()
			for _, r := range c.Registrations {
				order = append(order, r.Origin.Offset)
			}
			return nil
		})
		require.NoError(t, err)
		require.Len(t, order, len(partitions))
		groups := map[byte][]int64{}
		for _, i := range order {
			groups[partitions[i]], groups[scopes[i]] = append(groups[partitions[i]], i), append(groups[scopes[i]], i)
		}
		for name, offsets := range groups {
			require.True(t, slices.IsSorted(offsets), "%c of %s, %s: %v", name, partitions, scopes, order)
		}
	}
}
