package ledgertest_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/hung"
	"dedupledger/ledger"
)

// fastDesk has had its first call, which is PostgreSQL's and stands in the accounts. Its
// rows wait for Close or for a call of their key, unless change says otherwise.
func (s *stores) fastDesk(t *testing.T, change func(*ledger.DrainConfig)) *desk {
	t.Helper()
	d := s.deskWith(t, nil, func(c *ledger.DrainConfig) {
		if c.Every = time.Hour; change != nil {
			change(c)
		}
	})
	require.Regexp(t, `^NEW 0( again)?$`, d.fast("first", "a", "first"))
	return d
}

func sweeping(c *ledger.DrainConfig) { c.Every = 5 * time.Millisecond }

func fastQuestion(key, payload, attempt string) ledger.Request {
	c := question(key, payload, attempt)
	c.AllowedIngress = "api"
	c.Reserved = true
	c.Fast = true
	return c
}

func (d *desk) fast(key, payload, attempt string) string {
	d.t.Helper()
	return asks(d.t, d, fastQuestion(key, payload, attempt))
}

// drained waits until the queue in Redis is empty.
func (d *desk) drained() {
	d.t.Helper()
	require.Eventually(d.t, func() bool {
		_, queued, err := d.hot.Take(d.t.Context(), 0)
		return err == nil && queued == 0
	}, hung.Limit, 5*time.Millisecond)
}

// Redis answers by itself, in any process, and PostgreSQL ends with what was told.
func TestFast(t *testing.T) {
	t.Parallel()
	s := openStores(t)
	d, other := s.fastDesk(t, nil), s.fastDesk(t, nil)
	told, err := d.RegisterRequests(t.Context(), []ledger.Request{fastQuestion("k", "a", "1")})
	require.NoError(t, err)
	require.Equal(t, "NEW 0 hot", said(&told.Results[0]))
	require.Equal(t, "NEW 0 again hot", other.fast("k", "a", "1"))
	require.Equal(t, "SEEN 1 hot", other.fast("k", "a", ""))
	require.Equal(t, "0; NEW 1", d.books("k"), "PostgreSQL knows nothing of it")

	require.NoError(t, other.close())
	require.Equal(t, "1/0; 1; NEW 2, SEEN 1", d.books("k"), "who counts a repeat enters its row first")
	require.NoError(t, d.close())
	require.Equal(t, "1/0; 1; NEW 2, SEEN 1", d.books("k"), "and it is entered once")
	d.drained()

	kept, err := d.cold.RegisterRequests(t.Context(), []ledger.Request{question("k", "a", "1")})
	require.NoError(t, err)
	kept.Results[0].Entry.RetryCount = 0
	require.Equal(t, told.Results[0].Entry, kept.Results[0].Entry)
}

// What only PostgreSQL answers finds the row that another process has not drained yet.
func TestFastRowComesFirst(t *testing.T) {
	t.Parallel()
	s := openStores(t)
	d, other := s.fastDesk(t, nil), s.fastDesk(t, nil)
	for key, c := range map[string]struct {
		change func(*ledger.Request)
		want   string
	}{
		"drift":   {func(c *ledger.Request) { c.PayloadSHA256[0]++ }, "DRIFT 1"},
		"fresh":   {func(c *ledger.Request) { c.Fresh = true }, "SEEN 1"},
		"attempt": {func(c *ledger.Request) { c.Named = true }, "SEEN 1"},
		"strict":  {func(c *ledger.Request) { c.Fast, c.Named, c.Origin.Attempt = false, true, "1" }, "NEW 0 again"},
	} {
		require.Equal(t, "NEW 0 hot", d.fast(key, "a", "1"))
		call := fastQuestion(key, "a", "")
		c.change(&call)
		require.Equal(t, c.want, asks(t, other, call), key)
	}
}

func TestFastWithdrawn(t *testing.T) {
	t.Parallel()
	s := openStores(t)
	d, other := s.fastDesk(t, nil), s.fastDesk(t, nil)
	require.Equal(t, "NEW 0 hot", d.fast("k", "a", "1"))
	_, err := other.Withdraw(t.Context(), ledger.Withdrawal{
		Key: ledger.Key{Scope: "t1:api", Key: "k"}, Client: "gw", Attempt: "1", AllowedIngress: "api", Reserved: true,
	})
	require.NoError(t, err)
	require.NoError(t, d.close()) // its copy of the row comes behind the withdrawal
	require.Equal(t, "NEW 0", other.fast("k", "a", ""))
	require.Equal(t, "0/0 0/0; 0; NEW 3", d.books("k"))
}

func TestFastBatchInOrder(t *testing.T) {
	t.Parallel()
	d := openStores(t).fastDesk(t, nil)
	a, err := d.RegisterRequests(t.Context(), []ledger.Request{
		fastQuestion("k", "a", ""), fastQuestion("l", "a", ""), question("m", "a", ""),
		fastQuestion("k", "a", ""), fastQuestion("l", "a", ""), fastQuestion("k", "b", ""),
	})
	require.NoError(t, err)
	for i, want := range []string{"NEW 0 hot", "NEW 0 hot", "NEW 0", "SEEN 1", "SEEN 1 hot", "DRIFT 2"} {
		require.Equal(t, want, said(&a.Results[i]), "item %d", i)
	}
}

// Without a fault no key is NEW twice, however fast and strict calls meet.
func TestFastBesideStrict(t *testing.T) {
	t.Parallel()
	s := openStores(t)
	desks := []*desk{s.fastDesk(t, sweeping), s.fastDesk(t, sweeping)}
	const keys, callers = 100, 6
	for k := range keys {
		var all sync.WaitGroup
		answers, errs := make([]string, callers), make([]error, callers)
		for i := range callers {
			all.Go(func() {
				c := fastQuestion(fmt.Sprint("k", k), "a", "")
				c.Fast = (i+k)%3 > 0
				var a *ledger.Response
				if a, errs[i] = desks[i%2].RegisterRequests(t.Context(), []ledger.Request{c}); errs[i] == nil {
					answers[i] = said(&a.Results[0])
				}
			})
		}
		all.Wait()
		require.NoError(t, errors.Join(errs...))
		require.Equal(t, 1, strings.Count(strings.Join(answers, ","), "NEW"), "one NEW per key: %v", answers)
	}
	require.NoError(t, errors.Join(desks[0].close(), desks[1].close()))
	require.Equal(t, "5/0; 5; NEW 101, SEEN 500", desks[0].books("k7"))
}

// Redis forgets: a key is NEW again, once, and PostgreSQL has all that was told.
func TestFastRedisEmptied(t *testing.T) {
	t.Parallel()
	s := openStores(t)
	d, other := s.fastDesk(t, nil), s.fastDesk(t, nil)
	require.Equal(t, "NEW 0 hot", d.fast("k", "a", "1"))
	require.NoError(t, s.raw.FlushAll(t.Context()).Err())
	require.Equal(t, "NEW 0 hot", other.fast("k", "b", "2"))
	require.NoError(t, d.close())
	require.NoError(t, other.close())
	require.Equal(t, "0/0 0/0; 0; NEW 3", d.books("k"), "every NEW has its row")
	require.Equal(t, int64(1), other.drain.Stats().Doubled)
	require.Equal(t, "SEEN 1 hot", s.fastDesk(t, nil).fast("k", "a", ""), "Redis knows the first one again")
}

// Rows of a process that does nothing any more, also those that it had no room for.
func TestFastDrainedByAnother(t *testing.T) {
	t.Parallel()
	s := openStores(t)
	d := s.fastDesk(t, func(c *ledger.DrainConfig) { c.Buffered = 2 })
	for i := range 2*ledger.MaxChunk + 1 {
		require.Equal(t, "NEW 0 hot", d.fast(fmt.Sprint("k", i), "a", ""))
	}
	require.Equal(t, "SEEN 1", d.fast("k7", "a", ""), "without room for its row PostgreSQL counts the repeat")
	require.Equal(t, "NEW 0 hot", d.fast(strings.Repeat("refused", 100), "a", ""))
	other := s.fastDesk(t, sweeping)
	other.drained()
	require.Equal(t, "1/0; 1; NEW 1002, SEEN 1", d.books("k7"))
	require.Equal(t, int64(1), other.drain.Stats().Rejected, "and it has harmed no neighbour")
}

// deaf loses the answers to bids that Redis has taken.
type deaf struct {
	ledger.Queue
	meanwhile func()
}

func (q deaf) Reserve(ctx context.Context, bids []ledger.Reservation) []ledger.ReservationResult {
	awards := q.Queue.Reserve(ctx, bids)
	q.meanwhile()
	for i := range awards {
		awards[i] = ledger.ReservationResult{Err: context.DeadlineExceeded}
	}
	return awards
}

// The call is answered as strict, and its claim is nobody else's: drained before or after.
func TestFastAnswerOfRedisLost(t *testing.T) {
	t.Parallel()
	s := openStores(t)
	late := s.fastDesk(t, func(c *ledger.DrainConfig) { c.Queue = deaf{c.Queue, func() {}} })
	require.Equal(t, "NEW 0", late.fast("k", "a", ""))
	other := s.fastDesk(t, sweeping)
	early := s.fastDesk(t, func(c *ledger.DrainConfig) { c.Queue = deaf{c.Queue, other.drained} })
	require.Equal(t, "NEW 0", early.fast("l", "a", ""))
	require.Equal(t, "0/0; 0; NEW 3", late.books("k"))
	require.Equal(t, "0/0; 0; NEW 3", late.books("l"))
}

// What PostgreSQL answered while Redis was away is not NEW again when it is back.
func TestFastRedisBack(t *testing.T) {
	t.Parallel()
	s := openStores(t)
	d := s.fastDesk(t, sweeping)
	d.known("first", 0)
	require.NoError(t, s.raw.ConfigSet(t.Context(), "maxmemory", "1").Err())
	require.Equal(t, "NEW 0", d.fast("k", "a", ""))
	require.Eventually(t, func() bool { return d.tiers.Stats().Failed > 0 }, hung.Limit, 5*time.Millisecond, "its fact is lost")
	require.NoError(t, s.raw.ConfigSet(t.Context(), "maxmemory", "0").Err())
	require.Eventually(t, func() bool { return s.raw.DBSize(t.Context()).Val() == 2 }, hung.Limit, 5*time.Millisecond, "its key is reserved")
	require.Equal(t, "SEEN 1", d.fast("k", "a", ""))
}
