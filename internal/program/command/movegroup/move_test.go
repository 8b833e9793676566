package movegroup

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/dev/testtopic"
)

func onePartition(t *testing.T) *world {
	t.Helper()
	return newWorld(t, map[string]int32{rawA: 1, clean: 1})
}

func TestEveryOffsetMovesAndMovesBack(t *testing.T) {
	w := newWorld(t, map[string]int32{rawA: 2, clean: 2}) // the second partition stays empty
	raw := w.send(rawA, 0, 14)
	w.write(kgo.TryAbort, &kgo.Record{Topic: clean}) // the trial of dedup init
	for batch := range slices.Chunk(raw, 4) {
		w.write(kgo.TryAbort, w.outputsOf(batch)...)
		w.filter(batch)
		w.write(kgo.TryCommit, &kgo.Record{Topic: clean, Value: []byte("not an output")})
	}
	for at := range int64(len(raw) + 1) {
		w.hasRead(rawA, at)
		to := w.moves(Options{DryRun: true})
		require.Equal(t, to, w.moves(Options{Topic: clean}))
		require.Equal(t, accepted(raw[at:]), append([]string(nil), slices.DeleteFunc(w.rest(to), func(o string) bool { return o == "" })...), at)

		w.hasRead(clean, to...)
		w.refuses(Options{}, "--back")
		want := at
		if isDuplicate(at) {
			want++
		}
		require.Equal(t, []int64{want, 0}, w.moves(Options{Back: true}))
	}
	w.hasRead(rawA, 14)
	w.refuses(Options{Back: true}, "without --back")
}

func TestTheLogIsSearchedNotRead(t *testing.T) {
	w := onePartition(t)
	const total, read = 180_000, 60_001
	raw := w.send(rawA, 0, total)
	for batch := range slices.Chunk(raw, 20_000) {
		w.filter(batch)
	}
	w.hasRead(rawA, read)
	to := w.moves(Options{})
	require.Equal(t, []int64{read*2/3 + read/20_000}, to, "the accepted records and the markers before them")
	forward := w.fetched.Swap(0)
	require.Equal(t, []int64{read}, w.moves(Options{Back: true}))
	t.Logf("fetched %d and %d of %d records", forward, w.fetched.Load(), total)
	require.Less(t, max(forward, w.fetched.Load()), int64(total/6))

	// Too far ahead to be read without a receipt.
	w.release(raw[3])
	w.refuses(Options{}, "released or replayed raw.a/0/3")
	w.refuses(Options{Back: true}, "would miss it")
	w.hasRead(rawA, 3)
	w.moves(Options{})
	w.replay(raw[1])
	w.refuses(Options{}, "released or replayed raw.a/0/1")
}

func TestReleasesAndReplaysDoNotMislead(t *testing.T) {
	w := onePartition(t)
	raw := w.send(rawA, 0, 20)
	w.filter(raw[:10])
	w.replay(raw[1])
	w.release(raw[9])
	w.filter(raw[10:])

	w.hasRead(rawA, 10)
	require.Equal(t, accepted(raw[10:]), w.rest(w.moves(Options{})))
	require.Equal(t, []int64{10}, w.moves(Options{Back: true}))
	w.hasRead(rawA, 9)
	require.Equal(t, append([]string{"raw.a/0/9"}, accepted(raw[10:])...), w.rest(w.moves(Options{})), "it has not read the released one")
	w.hasRead(rawA, 5)
	w.refuses(Options{}, "a second time")
}

func TestWaitsForTheFilter(t *testing.T) {
	w := onePartition(t)
	raw := w.send(rawA, 0, 20)
	w.filter(raw[:5])
	w.hasRead(rawA, 10)
	w.refuses(Options{}, "the filter is at 5 in raw.a/0")
	w.progress = func(string, ...any) { w.filter(raw[5:]); w.progress = t.Logf }
	require.Equal(t, accepted(raw[10:]), w.rest(w.moves(Options{Wait: time.Hour})))
}

func TestATransactionMarkerIsNoLag(t *testing.T) {
	w := onePartition(t)
	raw := []*kgo.Record{{Topic: rawA}, {Topic: rawA}}
	w.write(kgo.TryCommit, raw...)
	w.filter(raw)
	w.hasRead(rawA, 3)
	require.Empty(t, w.rest(w.moves(Options{})))
}

func TestAGroupThatRunsMeanwhile(t *testing.T) {
	w := onePartition(t)
	raw := w.send(rawA, 0, 20)
	w.hasRead(rawA, 10)
	w.progress = func(string, ...any) { w.hasRead(rawA, 11); w.filter(raw) }
	_, err := w.move(Options{Wait: time.Hour})
	require.ErrorContains(t, err, "changed during the search")
	require.NotContains(t, w.committed(), clean)
}

func TestBadInput(t *testing.T) {
	w := newWorld(t, map[string]int32{rawA: 2, clean: 2})
	w.filter(w.send(rawA, 0, 5))
	w.filter(w.send(rawA, 1, 5))
	w.refuses(Options{}, `group "billing" does not exist`)
	w.refuses(Options{Group: "filter"}, "the filter's own group")
	w.refuses(Options{Topic: "raw.typo"}, "does not exist")
	w.refuses(Options{Topic: "duplicates"}, "neither a raw topic")
	w.hasRead(rawA, 2)
	w.refuses(Options{}, "no offset in raw.a/1")
	w.refuses(Options{Rewind: time.Unix(1, 0)}, "no offsets in clean")
	w.hasRead(rawA, 2, 6)
	w.refuses(Options{}, "past its end")

	w.hasRead(rawA, 2, 2)
	joined := make(chan struct{})
	w.connect(kgo.ConsumerGroup(group), kgo.ConsumeTopics(rawA), kgo.DisableAutoCommit(),
		kgo.OnPartitionsAssigned(func(context.Context, *kgo.Client, map[string][]int32) { close(joined) }))
	<-joined
	w.refuses(Options{}, "is running")
}

func TestRetention(t *testing.T) {
	w := onePartition(t)
	raw := w.send(rawA, 0, 30)
	w.filter(raw)
	w.deleteBefore(clean, 4) // the outputs of 1, 2, 4 and 5
	w.hasRead(rawA, 5)
	w.refuses(Options{}, "raw.a/0/5, which has no output")
	w.hasRead(rawA, 6)
	require.Equal(t, accepted(raw[6:]), w.rest(w.moves(Options{})), "6 is in duplicates")

	w.deleteBefore(rawA, 20)
	w.refuses(Options{}, "retention has passed")
	w.hasRead(rawA, 10)
	require.Equal(t, accepted(raw[10:]), w.rest(w.moves(Options{})), "clean still has what raw has lost")
	w.refuses(Options{Back: true}, "retention has deleted raw.a/0/10")
	w.hasRead(clean, 1)
	w.refuses(Options{Back: true}, "retention has passed")
}

func TestAFilterThatSkippedTheHistory(t *testing.T) {
	w := onePartition(t)
	w.send(rawA, 0, 10)
	w.commit("filter", rawA, 0, 10, "")
	w.hasRead(rawA, 8)
	w.refuses(Options{}, "the filter started after it")
	w.hasRead(rawA, 10)
	require.Equal(t, []int64{0}, w.moves(Options{}))
	require.Equal(t, []int64{10}, w.moves(Options{Back: true}))

	w.filter(w.send(rawA, 0, 10))
	w.hasRead(rawA, 8)
	w.refuses(Options{}, "read on to offset 10")

	// The filter ignores this reset, so it will write outputs that the group has read.
	w.send(rawA, 0, 10)
	w.commit("filter", rawA, 0, 30, "")
	w.hasRead(rawA, 30)
	w.refuses(Options{}, "set by another tool")
}

func TestARecreatedSource(t *testing.T) {
	w := onePartition(t)
	w.filter(w.send(rawA, 0, 30))
	_, err := w.adm.DeleteTopic(t.Context(), rawA)
	require.NoError(t, err)
	_, err = testtopic.Create(t.Context(), w.adm, 1, 1, nil, rawA)
	require.NoError(t, err)
	w.client.PurgeTopicsFromClient(rawA)
	raw := w.send(rawA, 0, 10)
	w.filter(raw)
	w.hasRead(rawA, 4)
	require.Equal(t, accepted(raw[4:]), w.rest(w.moves(Options{})))
}

func TestSourcesThatShareClean(t *testing.T) {
	w := newWorld(t, map[string]int32{rawA: 1, rawB: 1, clean: 1})
	a, b := w.send(rawA, 0, 20), w.send(rawB, 0, 20)
	for _, batch := range [][]*kgo.Record{a[:10], b[:10], a[10:], b[10:]} {
		w.filter(batch)
	}
	w.hasRead(rawA, 14)
	w.refuses(Options{}, "no offsets in raw.b")
	for _, at := range []int64{5, 14} {
		w.hasRead(rawB, at)
		w.refuses(Options{}, "raw.a and raw.b share it")
	}
	w.hasRead(rawB, 10)
	require.Equal(t, accepted(a[14:], b[10:]), w.rest(w.moves(Options{})))
	require.Equal(t, []int64{14, 10}, w.moves(Options{Back: true}))
}

func TestUnequalPartitionCounts(t *testing.T) {
	w := newWorld(t, map[string]int32{rawA: 2, clean: 3})
	p0, p1 := w.send(rawA, 0, 40), w.send(rawA, 1, 40)
	for _, batch := range [][]*kgo.Record{p0[:20], p1[:20], p0[20:], p1[20:]} {
		w.filter(batch)
	}
	w.hasRead(rawA, 10, 10)
	w.refuses(Options{}, "partition counts")
	w.hasRead(rawA, 31, 20)
	to := w.moves(Options{})
	require.ElementsMatch(t, accepted(p0[31:], p1[20:]), w.rest(to))
	require.Equal(t, []int64{31, 20}, w.moves(Options{Back: true}))

	_, err := w.adm.DeleteOffsets(t.Context(), group, w.committed().TopicsSet())
	require.NoError(t, err)
	w.hasRead(clean, 0, to[1], to[2])
	w.refuses(Options{Back: true}, "partition counts")
}

func TestCountsThatDifferedEarlier(t *testing.T) {
	w := newWorld(t, map[string]int32{rawA: 2, clean: 1})
	p0, p1 := w.send(rawA, 0, 20), w.send(rawA, 1, 20)
	w.filter(p0[:10])
	w.filter(p1[:10])
	_, err := w.adm.UpdatePartitions(t.Context(), 2, clean)
	require.NoError(t, err)
	w.txn = w.connect(kgo.TransactionalID("after"))
	w.filter(p0[10:])
	w.filter(p1[10:])
	for _, at := range [][]int64{{15, 5}, {5, 15}} {
		w.hasRead(rawA, at...)
		w.refuses(Options{}, "have differed")
	}
	w.hasRead(rawA, 15, 15)
	require.ElementsMatch(t, accepted(p0[15:], p1[15:]), w.rest(w.moves(Options{})))
}
