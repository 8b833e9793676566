package processor

import (
	"context"
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
	"dedupledger/topics/msgkey"
)

type syncedRows struct {
	server string
	all    []ledger.Partition
	err    error
}

func (r syncedRows) SyncedPartitions(context.Context) (string, []ledger.Partition, error) {
	return r.server, r.all, r.err
}

type countingCache struct {
	Cache

	partitions map[ledger.Partition]bool
	err        error
	lookups    int
}

func (c *countingCache) NotePartitions(_ context.Context, add []ledger.Partition) ([]ledger.Partition, error) {
	for _, p := range add {
		c.partitions[p] = true
	}
	return slices.Collect(maps.Keys(c.partitions)), c.err
}

func (c *countingCache) Lookup(context.Context, []ledger.Key) ([]ledger.CachedOrigin, error) {
	c.lookups++
	return nil, nil
}

func TestServerIsCompleteOnlyWithEveryCachedPartition(t *testing.T) {
	t.Parallel()
	old, young, stopped := ledger.Partition{Partition: 0}, ledger.Partition{Partition: 1}, ledger.Partition{Partition: 2}
	cache := &countingCache{partitions: map[ledger.Partition]bool{}}
	// check runs in a new process, which has started the given partitions.
	check := func(rows syncedRows, started ...ledger.Partition) string {
		c := &completeness{started: map[ledger.Partition]bool{}}
		for _, id := range started {
			c.noteStarted([]*part{{id: id}})
		}
		server, err := c.check(t.Context(), rows, cache)
		require.Equal(t, rows.err != nil || cache.err != nil, err != nil)
		return server
	}
	having := func(server string, all ...ledger.Partition) syncedRows { return syncedRows{server: server, all: all} }

	require.Equal(t, "a", check(having("a", old, stopped), old))
	require.Empty(t, check(syncedRows{err: ledger.ErrUnavailable}, young))
	require.Empty(t, check(having("b", old, stopped)), "a restore lost a position that only its own filter had noted")
	require.Empty(t, check(having("b", old, young)), "a restore lost a position that no running filter has")
	require.Empty(t, check(having("", old, young, stopped)), "a position is not in sync")
	require.Equal(t, "b", check(having("b", old, young, stopped)))
	cache.err = ledger.ErrUnavailable
	require.Empty(t, check(having("b", old, young, stopped)))
}

type answersAs string

func (a answersAs) Register(_ context.Context, c *ledger.Chunk) (*ledger.Answer, error) {
	return &ledger.Answer{Server: string(a), Seqs: make([]int64, len(c.Advances))}, nil
}

func (answersAs) Reject(context.Context, ledger.FencingToken, *ledger.Registration, string) error {
	return nil
}

func TestBatchIsLookedUpUnlessACompleteServerRegisteredIt(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		complete, answers string
		aliases           bool
		lookups           int
	}{
		"complete":            {"a", "a", false, 0},
		"not known to be":     {"", "", false, 1},
		"replaced meanwhile":  {"a", "b", false, 1},
		"with aliases, first": {"a", "a", true, 1},
	} {
		cache := &countingCache{}
		s := &session{proc: &Processor{}, cfg: &Config{Parallel: 1, Ledger: Ledger{Memory: cache, Registrar: answersAs(c.answers)}}}
		s.proc.complete.server = c.complete
		b := &batch{}
		b.reset(1)
		b.add(&part{}, nil).reg.Keys, b.aliases = []ledger.Key{{Key: "k"}}, c.aliases
		cached := s.lookUpIfNeeded(t.Context(), b)
		require.NoError(t, s.registerChunks(t.Context(), b, []chunk{{to: 1}}))
		cached()
		require.Equal(t, c.lookups, cache.lookups, name)
	}
}

type keyerAt struct {
	Keyer

	version msgkey.Version
}

func (k keyerAt) Version() msgkey.Version { return k.version }

func TestLookupsGoOnWhileAReleasedFilterMayRun(t *testing.T) {
	t.Parallel()
	require.False(t, allFiltersNote(headerKey{}))
	require.False(t, allFiltersNote(keyerAt{version: msgkey.Version2}))
	require.True(t, allFiltersNote(keyerAt{version: msgkey.Version3}))
}
