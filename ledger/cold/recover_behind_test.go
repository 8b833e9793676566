package cold_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
	"dedupledger/ledger/cold"
)

// vouch says that nothing of the partition is missing.
func (s *session) vouch() (refused []ledger.Partition) {
	s.b.Helper()
	_, refused, err := s.b.l.MarkInSync(s.b.Context(), []ledger.Advance{*s.known()})
	require.NoError(s.b, err)
	return refused
}

func (s *session) doubt() {
	s.b.Helper()
	kept, err := s.b.l.MarkStale(s.b.Context(), s.key.Partition, s.claim)
	require.NoError(s.b, err)
	require.True(s.b, kept)
}

// TestCallsWhilePostgresIsBehind: scopes that records of Kafka may feed get no verdict
// until a session vouches for each partition; others in the same statement do.
func TestCallsWhilePostgresIsBehind(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s, other := b.session(1, 0), b.session(2, 0)
	s.run(rec{offset: 0, scope: "t1:as2", key: "k", payload: "a"})
	require.Equal(t, []string{"NEW 0"}, b.asked(ask{scope: "t1:api", key: "0", attempt: "0"}))
	set := func(known string) func() {
		return func() { b.exec(`update dedup_position set known_by = '` + known + `' where topic = 'raw-1'`) }
	}
	withdraw := func(scope, entry string) error {
		_, err := b.l.Withdraw(t.Context(), ledger.Withdrawal{Key: ledger.Key{Scope: scope, Key: "none"}, Client: "gw", Attempt: "1", AllowedIngress: entry})
		return err
	}
	for name, c := range map[string]func(){
		"learning": s.doubt, "put back": set("00000001/1"), "of another timeline": set("FFFFFFFF/1"), "nobody has vouched": set(""),
	} {
		c()
		all := []ask{
			{scope: "t1:as2", key: "k", payload: "a", entry: "both", attempt: name},
			{scope: "t1:api", key: name, attempt: name},                  // the gate is the API's
			{scope: "t1:no-" + name, key: "k", attempt: name},            // no gate is known
			{scope: "t1:" + name, key: "k", entry: "api", attempt: name}, // by its rule
			{scope: "t1:as2", key: "k", attempt: name + "'"},
			{scope: "t1:mixed", key: name, entry: "api", shared: true, attempt: name}, // another flow of it says both
		}
		const no = ledger.CodeBehindKafka
		require.Equal(t, []string{no, "NEW 0", no, "NEW 0", no, no}, b.asked(all...), name)
		require.Equal(t, []string{no}, b.asked(all[0]), name)
		require.Equal(t, []string{no}, b.asked(all[5]), name)
		require.ErrorIs(t, withdraw("t1:as2", "both"), ledger.ErrBehind, name)
		require.ErrorIs(t, withdraw("t1:api", "api"), ledger.ErrNotFound, "%s: the API's alone", name)
		require.Empty(t, other.vouch())
		require.Equal(t, []string{no}, b.asked(all[0]), "%s: another partition is none of its", name)
		require.Empty(t, s.vouch())
		require.ErrorIs(t, withdraw("t1:as2", "both"), ledger.ErrNotFound)
		got := b.asked(all...)
		require.Regexp(t, "^SEEN [0-9]$", got[0], name)
		require.Equal(t, []string{"NEW 0 again", "NEW 0", "NEW 0 again", ledger.CodeFedByKafka, "NEW 0"}, got[1:], name)
	}
}

// TestVouch: only whose claim, seq and D are the row's can vouch, once per server, and
// a topic that is gone for good is waited for no more.
func TestVouch(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s := b.session(1, 0)
	s.run(rec{offset: 0, scope: "t1:as2", key: "k", payload: "a"})
	call := func(attempt string) []string {
		return b.asked(ask{scope: "t1:as2", key: "k", payload: "a", entry: "both", attempt: attempt})
	}
	no := []string{ledger.CodeBehindKafka}
	lost := *s
	for _, fault := range []string{"seq = 0", "seq = 1, d_offset = 0", "d_offset = 1, timeline = 99"} {
		b.exec(`update dedup_position set known_by = '', ` + fault)
		require.Equal(t, []ledger.Partition{s.key.Partition}, s.vouch(), fault)
		require.Equal(t, no, call(fault), fault)
	}
	s = lost.take()
	require.Equal(t, []ledger.Partition{s.key.Partition}, lost.vouch(), "another session's by now")
	kept, err := b.l.MarkStale(t.Context(), s.key.Partition, lost.claim)
	require.NoError(t, err)
	require.False(t, kept)
	require.Empty(t, s.vouch())
	require.Equal(t, []string{"SEEN 1"}, call("1"))
	server, err := b.l.Server(t.Context())
	require.NoError(t, err)
	require.Equal(t, server, b.one(`select known_by from dedup_position`))
	before := b.one(`select updated_at::text from dedup_position`)
	require.Empty(t, s.vouch())
	require.Equal(t, before, b.one(`select updated_at::text from dedup_position`), "said before")

	s.doubt()
	b.exec(`update dedup_position set retired_at = clock_timestamp()`)
	require.Equal(t, []string{"SEEN 2"}, call("2"), "dedup topics retire")
	b.exec(`update dedup_position set retired_at = null`)
	require.Equal(t, no, call("3"))
	again := b.session(9, 0)
	b.exec(`update dedup_position set topic = 'raw-1'`)
	require.Empty(t, again.vouch())
	require.Equal(t, no, call("3"), "deleted and made again, but not yet recovered")
	b.exec(`update dedup_position set removed_claim = claim where known_by = ''`)
	require.Equal(t, []string{"SEEN 3"}, call("3"), "a filter has recovered it")
	again.doubt()
	require.Equal(t, no, call("4"))
	b.l = b.open(cold.Config{NoStatementCache: true}) // behind a pooler
	require.Equal(t, no, call("4"))
	_, err = b.l.Withdraw(t.Context(), ledger.Withdrawal{Key: ledger.Key{Scope: "t1:as2", Key: "k"}, Client: "gw", Attempt: "4", AllowedIngress: "both"})
	require.ErrorIs(t, err, ledger.ErrBehind)
	require.Empty(t, again.vouch())
	require.Equal(t, []string{"SEEN 4"}, call("4"))
}

func TestPositionsInSync(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s, other := b.session(1, 0), b.session(1, 1)
	this, err := b.l.Server(b.Context())
	require.NoError(t, err)
	inSync := func() bool {
		server, all, err := b.l.PositionsInSync(b.Context())
		require.NoError(t, err)
		require.Equal(t, this, server)
		require.Len(t, all, 2)
		require.True(t, all[s.key.Partition])
		return all[other.key.Partition]
	}
	other.doubt()
	require.False(t, inSync(), "it recovers")
	require.Empty(t, other.vouch())
	require.True(t, inSync())
	b.exec(`update dedup_position set known_by = 'another server' where partition = 1`)
	require.False(t, inSync())
	b.exec(`update dedup_position set retired_at = now() where partition = 1`)
	require.True(t, inSync())

	a, err := b.l.Register(b.Context(), s.chunk(rec{key: "k", payload: "a"}))
	require.NoError(t, err)
	require.Equal(t, this, a.Server)
}
