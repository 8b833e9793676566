package inbox

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// Owners read part of a log with gaps, finish some records and hand the partition on.
func TestEachRecordIsFinishedOnceAcrossOwners(t *testing.T) {
	t.Parallel()
	for seed := range uint64(200) {
		rng := rand.New(rand.NewPCG(seed, 0))
		var log []*kgo.Record
		for offset := int64(0); len(log) < 60; offset += 1 + rng.Int64N(2) {
			log = append(log, &kgo.Record{Offset: offset, Key: []byte{byte(rng.IntN(6))}})
		}
		finished, commit := make(chan int64, 10*len(log)), progress{}
		for owner := range 7 {
			last, stuck := owner == 6, rng.Perm(120)[:20]
			p := &partition{queues: map[string][]*kgo.Record{}, inherited: commit.finished, next: kgo.EpochOffset{Offset: commit.offset}}
			p.process = func(r *kgo.Record) bool {
				if !last && slices.Contains(stuck, int(r.Offset)) {
					return false
				}
				finished <- r.Offset
				return true
			}
			for _, r := range log {
				if !last && rng.IntN(40) == 0 {
					break
				}
				if r.Offset >= commit.offset {
					p.add(r)
				}
			}
			p.running.Wait()
			if at, metadata, changed := p.snapshot(); changed {
				commit = parseProgress(at.Offset, metadata)
			}
		}
		require.Len(t, finished, len(log), "seed %d", seed)
		distinct := map[int64]bool{}
		for range log {
			distinct[<-finished] = true
		}
		require.Len(t, distinct, len(log), "seed %d", seed)
	}
}

func TestProgressMetadata(t *testing.T) {
	t.Parallel()
	p := progress{topic: kadm.TopicID{1}, offset: 7}
	for i := range int64(5000) {
		p.finished = append(p.finished, span{8 + 2*i, 9 + 2*i})
	}
	metadata := p.metadata()
	require.LessOrEqual(t, len(metadata), 4096)
	read := parseProgress(7, metadata)
	require.NotEmpty(t, read.finished)
	require.Equal(t, p.finished[:len(read.finished)], read.finished)
	require.Zero(t, parseProgress(6, metadata))
	for _, foreign := range []string{"", "member-1", progressPrefix, progressPrefix + "!"} {
		require.Zero(t, parseProgress(7, foreign))
	}
}
