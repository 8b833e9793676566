package cold_test

import (
	"context"
	"crypto/sha256"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
	"dedupledger/ledger/cold"
)

// ask is one call: an attempt that begins with "-" is made for it alone.
type ask struct {
	scope, key, payload, attempt string
	window                       time.Duration
	entry                        string
	shared                       bool
}

func (a ask) call() ledger.Request {
	if a.scope == "" {
		a.scope = "t1:api"
	}
	if a.window == 0 {
		a.window = time.Hour
	}
	return ledger.Request{
		Origin:     ledger.Origin{Ingress: ledger.IngressAPI, Client: "gw", Attempt: a.attempt},
		TenantFlow: a.scope, Keys: []ledger.Key{{Scope: a.scope, Key: a.key, Window: a.window}},
		PayloadSHA256: sha256.Sum256([]byte(a.payload)), HashMode: ledger.HashRaw, SourceService: "as4-gw",
		Named: !strings.HasPrefix(a.attempt, "-"), AllowedIngress: a.entry, Shared: a.shared,
	}
}

// asked are the answers, as "SEEN 2", with "again" where an attempt came again.
func (b *bundle) asked(asks ...ask) []string {
	b.Helper()
	calls := make([]ledger.Request, len(asks))
	for i := range asks {
		calls[i] = asks[i].call()
	}
	a, err := b.l.RegisterRequests(b.Context(), calls)
	require.NoError(b, err)
	require.Len(b, a.Results, len(asks))
	out := make([]string, len(asks))
	for i, ask := range asks {
		c := &a.Results[i]
		out[i] = c.Refused
		if c.Refused == "" {
			out[i] = fmt.Sprintf("%s %d", c.Verdict, c.DuplicateNumber)
			require.Equal(b, ask.key, c.Entry.Key)
			require.False(b, c.Entry.FirstSeenAt.IsZero())
			require.True(b, c.Entry.ExpiresAt.After(c.Entry.FirstSeenAt))
		}
		if c.SameAttempt {
			out[i] += " again"
		}
	}
	return out
}

// TestCalls: the first call, a second one, another payload, and each attempt once
// more: the same answers, and nothing is counted again.
func TestCalls(t *testing.T) {
	t.Parallel()
	b := setup(t)
	all := []ask{{key: "k", payload: "a", attempt: "1"}, {key: "k", payload: "a", attempt: "2"}, {key: "k", payload: "b", attempt: "3"}, {key: "k", payload: "a", attempt: "-4"}}
	for i, want := range []string{"NEW 0", "SEEN 1", "DRIFT 2", "SEEN 3"} {
		require.Equal(t, []string{want}, b.asked(all[i]))
	}
	accounts := "t1:api DRIFT 1, t1:api NEW 1, t1:api SEEN 2"
	for range 2 {
		require.Equal(t, []string{"DRIFT 2 again", "NEW 0 again", "SEEN 1 again"}, b.asked(all[2], all[0], all[1]))
		require.Equal(t, accounts, b.hours())
		require.Equal(t, "3/1", b.counters("k"))
	}
	// Some known and some not, in one statement's worth of calls.
	require.Equal(t, []string{"NEW 0 again", "SEEN 4", "NEW 0"}, b.asked(all[0], ask{key: "k", payload: "a", attempt: "5"}, ask{key: "l", payload: "a", attempt: "5"}))
	require.Equal(t, "api:gw/1", b.one(`select origin from dedup_ledger_v where key = 'k'`))
}

// TestCallsOfOneKey: several in one statement get their verdicts in order, and keep
// their numbers when they come again in another one.
func TestCallsOfOneKey(t *testing.T) {
	t.Parallel()
	b := setup(t)
	all := []ask{{key: "k", payload: "a", attempt: "z"}, {key: "k", payload: "a", attempt: "y"}, {key: "k", payload: "b", attempt: "x"}, {key: "k", payload: "a", attempt: "y"}, {key: "k", payload: "a", attempt: "-w"}}
	require.Equal(t, []string{"NEW 0", "SEEN 1", "DRIFT 2", "SEEN 1 again", "SEEN 3"}, b.asked(all...))
	require.Equal(t, "3/1", b.counters("k"))
	require.Equal(t, []string{"DRIFT 2 again", "SEEN 1 again", "NEW 0 again"}, b.asked(all[2], all[1], all[0]))
}

// TestAttemptBehindTheEndOfItsWindow: an attempt's own row answers for it, also when
// another attempt has made the next one since.
func TestAttemptBehindTheEndOfItsWindow(t *testing.T) {
	t.Parallel()
	b := setup(t)
	first, second := ask{key: "k", payload: "a", attempt: "1"}, ask{key: "k", payload: "a", attempt: "2"}
	require.Equal(t, []string{"NEW 0", "SEEN 1"}, b.asked(first, second))
	b.older("2 hours", "clock_timestamp()", "")
	b.exec(`update dedup_sighting set row_first_seen_at = (select first_seen_at from dedup_ledger)`)
	require.Equal(t, []string{"NEW 0"}, b.asked(ask{key: "k", payload: "b", attempt: "3"}))
	require.Equal(t, []string{"NEW 0 again", "SEEN 1 again", "NEW 0 again"}, b.asked(first, second, ask{key: "k", attempt: "3"}))
	require.Equal(t, "2", b.one(`select count(*) from dedup_ledger`))
	// A long row that lives answers its attempt whatever its age.
	old := ask{key: "old", payload: "a", attempt: "1", window: 300 * 24 * time.Hour}
	require.Equal(t, []string{"NEW 0"}, b.asked(old))
	b.older("200 days", "expires_at - interval '200 days'", "key = 'old'")
	require.Equal(t, []string{"NEW 0 again", "SEEN 1"}, b.asked(old, ask{key: "old", payload: "a", attempt: "2"}))
}

// TestWithdraw: the next copy is NEW, whoever sends it; what was SEEN of the row is
// no answer any more.
func TestWithdraw(t *testing.T) {
	t.Parallel()
	b := setup(t)
	withdraw := func(key, attempt string) error {
		_, err := b.l.Withdraw(t.Context(), ledger.Withdrawal{Key: ledger.Key{Scope: "t1:api", Key: key}, Client: "gw", Attempt: attempt})
		return err
	}
	require.ErrorIs(t, withdraw("k", "1"), ledger.ErrNotFound, "no scope yet")
	require.Equal(t, []string{"NEW 0", "SEEN 1"}, b.asked(ask{key: "k", payload: "a", attempt: "1"}, ask{key: "k", payload: "a", attempt: "2"}))
	require.ErrorIs(t, withdraw("k", "2"), ledger.ErrNotYours)
	require.ErrorIs(t, withdraw("other", "1"), ledger.ErrNotFound)
	for range 2 { // and once more: harmless
		require.NoError(t, withdraw("k", "1"))
		require.Equal(t, "withdrawn", b.one(`select closed_by from dedup_ledger`))
	}
	require.Equal(t, []string{"NEW 0"}, b.asked(ask{key: "k", payload: "a", attempt: "2"}))
	require.NoError(t, withdraw("k", "1"), "its own row is closed since, whoever came then")
	require.Equal(t, []string{"SEEN 1"}, b.asked(ask{key: "k", payload: "a", attempt: "1"}))
	require.NoError(t, withdraw("k", "2"))
	require.Equal(t, []string{"NEW 0"}, b.asked(ask{key: "k", payload: "a", attempt: "1"}))
	require.Equal(t, "3", b.one(`select count(*) from dedup_ledger`))
	b.exec(`update dedup_ledger set expires_at = clock_timestamp()`)
	require.ErrorIs(t, withdraw("k", "9"), ledger.ErrNotFound, "its window is over")
}

// TestOneGate: a ledger scope is fed by Kafka or by the API, and by both only where
// the rules of the record or call say so.
func TestOneGate(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s := b.session(1, 0)
	require.Equal(t, []string{"NEW"}, s.run(rec{offset: 0, key: "k", payload: "a"}))
	kafka := ask{scope: "t1:as2", key: "k", payload: "a", attempt: "1"}
	require.Equal(t, []string{"scope.fed_by_kafka", "NEW 0"}, b.asked(kafka, ask{key: "k", attempt: "1"}))
	require.Equal(t, "t1:api NEW 1, t1:as2 NEW 1", b.hours(), "a call that is refused is no message")
	both := kafka
	both.attempt, both.entry = "2", "both"
	require.Equal(t, []string{"scope.fed_by_kafka", "SEEN 1"}, b.asked(kafka, both), "of one scope each by its own rule")
	require.Equal(t, []string{"SEEN 1 again"}, b.asked(both))

	a := s.register(rec{offset: 1, scope: "t1:api", key: "k"}, rec{offset: 2, key: "k", payload: "a"})
	require.Equal(t, "scope.fed_by_api", a.Results[0].Refused)
	require.Equal(t, []string{"INVALID scope.fed_by_api", "SEEN"}, s.verdicts(a, rec{offset: 1, scope: "t1:api", key: "k"}, rec{offset: 2, key: "k", payload: "a"}))
}

func (s *session) taking(attempt string, r rec) ledger.Registration {
	reg := s.registration(r)
	reg.Attempt, reg.Both = attempt, true
	return reg
}

// verdictsOf registers records of scopes with entry both.
func (s *session) verdictsOf(regs ...ledger.Registration) []string {
	s.b.Helper()
	c := s.chunk()
	c.Registrations = regs
	last := regs[len(regs)-1].Origin
	c.Advances[0].NewD = s.d.Max(last.Next())
	a, err := s.b.l.Register(s.b.Context(), c)
	require.NoError(s.b, err)
	s.seq, s.d = a.Seqs[0], s.d.Max(last.Next())
	out := make([]string, len(regs))
	for i := range regs {
		out[i] = a.Results[i].Refused
		if out[i] == "" {
			v, _ := ledger.JudgeResult(&regs[i], &a.Results[i])
			out[i] = v.String()
		}
	}
	return out
}

// TestTakeover: the record that the attempt produced is NEW once, and its row is
// the key's from then on; what the attempt was told stays.
func TestTakeover(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s := b.session(1, 0)
	in := ask{scope: "t1:as2", key: "k", payload: "a", attempt: "1/x", entry: "both"}
	require.Equal(t, []string{"NEW 0"}, b.asked(in))
	strange, own := s.taking("gw/2", rec{offset: 0, key: "k", payload: "a"}), s.taking("gw/1/x", rec{offset: 1, key: "k", payload: "a"})
	second := s.taking("gw/1/x", rec{offset: 2, key: "k", payload: "a"})
	_, err := b.l.Register(t.Context(), &ledger.Chunk{Ingress: ledger.IngressKafka, Advances: s.chunk().Advances, Registrations: []ledger.Registration{strange, own}})
	require.ErrorContains(t, err, "follows another record with the same key", "or the row would be closed for the first of them")
	require.Equal(t, []string{"SEEN"}, s.verdictsOf(strange))
	require.Equal(t, []string{"NEW"}, s.verdictsOf(own))
	require.Equal(t, []string{"SEEN"}, s.verdictsOf(second))
	require.Equal(t, "taken_over", b.one(`select closed_by from dedup_ledger where origin_gate = 2`))
	for range 2 {
		s = s.take()
		require.Equal(t, []string{"SEEN"}, s.verdictsOf(strange), "redelivered")
		require.Equal(t, []string{"NEW"}, s.verdictsOf(own))
		require.Equal(t, []string{"SEEN"}, s.verdictsOf(second))
		require.Equal(t, []string{"NEW 0 again"}, b.asked(in))
	}
	require.Equal(t, []string{"SEEN 3"}, b.asked(ask{scope: "t1:as2", key: "k", payload: "a", attempt: "3", entry: "both"}))
	require.Equal(t, "2", b.one(`select count(*) from dedup_ledger`))
}

// TestARefusedTakeoverClosesNothing: a record beside it is refused, so the chunk is
// sent again without that one, and only then is the row taken over.
func TestARefusedTakeoverClosesNothing(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s := b.session(1, 0)
	require.Equal(t, []string{"NEW 0", "NEW 0"}, b.asked(ask{scope: "t1:as2", key: "k", attempt: "1", entry: "both"}, ask{scope: "t1:api", key: "k", attempt: "1"}))
	p := `(select count(*) from dedup_ledger where closed_at is not null)`
	b.exec(`create table seen_closed (n bigint); grant all on seen_closed to dedup_app;
		create function note() returns trigger language plpgsql as $$ begin insert into seen_closed select ` + p + `; return null; end $$;
		create trigger note after insert on dedup_sighting for each statement execute function note()`)
	refused := s.registration(rec{offset: 0, scope: "t1:api", key: "k"})
	require.Equal(t, []string{"scope.fed_by_api", "NEW"}, s.verdictsOf(refused, s.taking("gw/1", rec{offset: 1, key: "k"})))
	require.Equal(t, "1", b.one(p))
}

// TestTheSameAttemptAtOnce: a client that gives up waiting and asks another process
// gets one NEW, twice.
func TestTheSameAttemptAtOnce(t *testing.T) {
	t.Parallel()
	b := setup(t)
	ledgers := []*cold.Ledger{b.open(cold.Config{}), b.open(cold.Config{})}
	const callers, keys = 8, 12
	answers := make([]*ledger.Response, callers)
	errs := make([]error, callers)
	var all sync.WaitGroup
	for n := range callers {
		all.Go(func() {
			calls := make([]ledger.Request, keys)
			for k := range calls {
				calls[k] = ask{key: fmt.Sprint("k", k), payload: "a", attempt: fmt.Sprint("of", n%2)}.call()
			}
			answers[n], errs[n] = ledgers[n%2].RegisterRequests(t.Context(), calls)
		})
	}
	all.Wait()
	for k := range keys {
		byAttempt := map[int]map[string]bool{0: {}, 1: {}}
		for n := range callers {
			require.NoError(t, errs[n])
			byAttempt[n%2][answers[n].Results[k].Verdict.String()] = true
		}
		require.Len(t, byAttempt[0], 1)
		require.Len(t, byAttempt[1], 1)
		require.NotEqual(t, byAttempt[0], byAttempt[1], "one of them is NEW")
	}
	require.Equal(t, fmt.Sprintf("t1:api NEW %d, t1:api SEEN %d", keys, keys), b.hours())
}

// The named attempts add the check for reused keys, and the entry "both" that for lost commits.
func TestLateCallsWriteNothing(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.asked(ask{key: "first", attempt: "-1"})
	_, err := b.l.Clock(t.Context())
	require.NoError(t, err)
	for name, asks := range map[string][]ask{
		"one key":     {{key: "a", attempt: "-2"}},
		"a batch":     {{key: "a", attempt: "-2"}, {key: "b", attempt: "-3"}},
		"every check": {{key: "a", attempt: "-2", entry: "both"}, {key: "b", attempt: "3", entry: "both"}},
	} {
		var calls []ledger.Request
		for _, a := range asks {
			calls = append(calls, a.call())
		}
		_, err := b.l.RegisterRequests(overdue{t.Context()}, calls)
		require.ErrorIs(t, err, ledger.ErrNotWritten, name)
		require.ErrorContains(t, err, "timed out before its registration ended", name)
		require.Equal(t, "1", b.one("select count(*) from dedup_ledger"), name)
	}
}

// overdue is a context whose deadline has passed, but which nothing has cancelled yet.
type overdue struct{ context.Context } //nolint:containedctx // it is one

func (overdue) Deadline() (time.Time, bool) { return time.Now().Add(-time.Minute), true }

func TestNamedCallsLearnWhetherTheirKeyWasReused(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.asked(ask{key: "reused", attempt: "1"})
	b.older("2 hours", "clock_timestamp()", "")
	a, err := b.l.RegisterRequests(t.Context(), []ledger.Request{
		ask{key: "reused", attempt: "2"}.call(), ask{key: "new", attempt: "3"}.call(), ask{key: "unnamed", attempt: "-4"}.call(),
	})
	require.NoError(t, err)
	require.Equal(t, []bool{false, true, false}, []bool{a.Results[0].Sole, a.Results[1].Sole, a.Results[2].Sole})
}

// TestCallsControl: without the look at what an attempt was told before, its answer
// changes. The tests above go by that.
func TestCallsControl(t *testing.T) {
	t.Parallel()
	b := setup(t)
	text := b.one(`select pg_get_functiondef('dedup_call'::regproc)`)
	require.Equal(t, 1, strings.Count(text, "if true = any(l_named) then"))
	b.exec(strings.Replace(text, "if true = any(l_named) then", "if false then", 1))
	require.Equal(t, []string{"NEW 0", "SEEN 1"}, b.asked(ask{key: "k", payload: "a", attempt: "1"}, ask{key: "k", payload: "a", attempt: "2"}))
	b.older("2 hours", "clock_timestamp()", "")
	require.Equal(t, []string{"NEW 0"}, b.asked(ask{key: "k", payload: "a", attempt: "3"}))
	require.Equal(t, []string{"SEEN 1"}, b.asked(ask{key: "k", payload: "a", attempt: "1"}), "it was NEW, and would be lost now")
}
