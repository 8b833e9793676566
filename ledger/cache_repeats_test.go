package ledger_test

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"math"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/hung"
	"dedupledger/ledger"
)

// counter is a PostgreSQL that counts flushes, and answers when it is let.
type counter struct {
	mu      sync.Mutex
	flushes []ledger.DuplicateFlush
	last    int64
	counts  map[string]int64
	lines   int
	fail    error         // what the next ones say
	hold    chan struct{} // nil: they do not wait
}

func (c *counter) CountDuplicates(ctx context.Context, f *ledger.DuplicateFlush) (*ledger.DuplicateAnswer, error) {
	if c.hold != nil {
		select {
		case <-c.hold:
		case <-ctx.Done():
			return nil, ledger.ErrUnavailable
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.flushes = append(c.flushes, *f)
	if c.fail != nil {
		return nil, c.fail
	}
	a := &ledger.DuplicateAnswer{Now: firstSeen.Add(time.Minute)}
	if a.Again = f.Number <= c.last; a.Again {
		return a, nil
	}
	c.last = f.Number
	for _, r := range f.Rows {
		for _, l := range r.Lines {
			c.counts[r.Key.Key] += l.Count
			c.lines++
		}
		a.Retry = append(a.Retry, c.counts[r.Key.Key])
	}
	return a, nil
}

func (c *counter) failWith(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.fail = err
}

func (c *counter) count(key string) int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.counts[key]
}

// repeats are ones that flush when they are told to, unless change says otherwise.
func repeats(t *testing.T, change func(*ledger.DuplicateBufferConfig)) (*ledger.DuplicateBuffer, *counter) {
	t.Helper()
	c := &counter{counts: map[string]int64{}}
	cfg := ledger.DuplicateBufferConfig{Cold: c, Every: time.Hour}
	if change != nil {
		change(&cfg)
	}
	r := ledger.NewDuplicateBuffer(cfg)
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(t.Context()), time.Millisecond)
		defer cancel()
		_ = r.Close(ctx)
	})
	return r, c
}

var firstSeen = time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)

func apiFact(key string) ledger.CacheEntry {
	return ledger.CacheEntry{
		Scope: "t1:api", Key: key, Origin: ledger.Origin{Ingress: ledger.IngressAPI, Attempt: "00"}, HashMode: ledger.HashRaw,
		PayloadSHA256: sha256.Sum256([]byte("a")), FirstSeenAt: firstSeen, ExpiresAt: firstSeen.Add(24 * time.Hour),
	}
}

func apiCall(key string) ledger.Request {
	return ledger.Request{
		Origin: ledger.Origin{Ingress: ledger.IngressAPI, Client: "gw", Attempt: "1"}, TenantFlow: "t1:api", Bytes: 10,
		Keys: []ledger.Key{{Scope: "t1:api", Key: key}}, PayloadSHA256: sha256.Sum256([]byte("a")), HashMode: ledger.HashRaw,
	}
}

// take holds one repeat, as its number, 0 where there was no room.
func take(r *ledger.DuplicateBuffer, key string, at time.Time) int64 {
	f, c := apiFact(key), apiCall(key)
	n, _ := r.Take(&f, &c, at)
	return n
}

// Above the bound nothing is held, whatever happens to flushes meanwhile, and what is
// left at the end is told.
func TestRepeatsBound(t *testing.T) {
	t.Parallel()
	r, _ := repeats(t, func(c *ledger.DuplicateBufferConfig) {
		c.Lines = 4
		c.Cold = &counter{fail: ledger.ErrUnavailable}
	})
	for n := range int64(4) {
		require.Equal(t, n+1, take(r, "k", firstSeen))
	}
	for range 3 {
		require.Zero(t, take(r, "k", firstSeen))
		require.Zero(t, take(r, "n", firstSeen))
	}
	require.Equal(t, 4, r.Stats().Lines)
	require.Equal(t, int64(6), r.Stats().Full)

	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
	defer cancel()
	require.ErrorContains(t, r.Close(ctx), "4 are left")
	require.Equal(t, int64(4), r.Stats().Lost)
	require.Zero(t, take(r, "n", firstSeen))
}

// Repeats behind the bound of sightings are one line per account and hour.
func TestRepeatsAreCountedTogether(t *testing.T) {
	t.Parallel()
	r, c := repeats(t, func(c *ledger.DuplicateBufferConfig) { c.Keep = 3 })
	f := apiFact("k")
	f.RetryCount = 2
	for i, account := range []string{"t1:api", "t1:api", "t1:other", "t1:api", "t1:api"} {
		call := apiCall("k")
		call.TenantFlow = account
		at := firstSeen.Add(time.Duration(i) * time.Second)
		if i == 4 {
			at = firstSeen.Add(time.Hour)
		}
		n, ok := r.Take(&f, &call, at)
		require.True(t, ok)
		require.Equal(t, int64(i+3), n, "behind the fact's")
	}
	require.NoError(t, r.Close(t.Context()))
	lines := c.flushes[0].Rows[0].Lines
	require.Len(t, lines, 4)
	got := make([]string, len(lines))
	for i, l := range lines {
		got[i] = fmt.Sprintf("%s %s %d %d %s", l.At.Format(time.TimeOnly), l.TenantFlow, l.Count, l.Bytes, l.Attempt)
	}
	require.Equal(t, []string{
		"12:00:00 t1:api 1 10 1", "12:00:01 t1:api 2 20 ", "12:00:02 t1:other 1 10 ", "13:00:00 t1:api 1 10 ",
	}, got)
}

// Numbers rise whatever Redis has been told: over a flush, and over what PostgreSQL
// answers meanwhile. A row that is idle for two flushes is forgotten.
func TestRepeatsNumbers(t *testing.T) {
	t.Parallel()
	var told []ledger.CacheEntry
	r, c := repeats(t, func(c *ledger.DuplicateBufferConfig) {
		c.Confirm = func(f []ledger.CacheEntry, _ ledger.Clock) { told = append(told, f...) }
	})
	require.Equal(t, int64(1), take(r, "k", firstSeen))
	require.Equal(t, int64(2), take(r, "k", firstSeen))
	require.NoError(t, r.Before(t.Context(), apiCall("n").Keys))
	require.Zero(t, c.count("k"), "another key waits for nothing")
	require.NoError(t, r.Before(t.Context(), apiCall("k").Keys))
	require.Equal(t, int64(2), c.count("k"))
	require.Len(t, told, 1)
	require.Equal(t, int64(2), told[0].RetryCount)
	require.Equal(t, int64(3), take(r, "k", firstSeen))
	f := apiFact("k")
	f.RetryCount = 9
	r.Know(&f)
	require.Equal(t, int64(10), take(r, "k", firstSeen))
	f.FirstSeenAt = firstSeen.Add(time.Hour) // the key's next row
	f.RetryCount = 0
	call := apiCall("k")
	n, ok := r.Take(&f, &call, firstSeen)
	require.True(t, ok)
	require.Equal(t, int64(1), n)
	require.NoError(t, r.Close(t.Context()))
	require.Len(t, c.flushes[len(c.flushes)-1].Rows, 2)
}

// A flush that got no answer comes again as it was, under its number, before anything
// else; what was answered meanwhile has the next one.
func TestRepeatsTryAgain(t *testing.T) {
	t.Parallel()
	r, c := repeats(t, nil)
	c.failWith(ledger.ErrUnavailable)
	take(r, "k", firstSeen)
	keys := apiCall("k").Keys
	for range 3 {
		require.ErrorIs(t, r.Before(t.Context(), keys), ledger.ErrUnavailable)
		take(r, "k", firstSeen)
	}
	c.failWith(nil)
	require.NoError(t, r.Before(t.Context(), keys))
	require.Equal(t, int64(4), c.count("k"))
	for _, f := range c.flushes[:4] {
		require.Equal(t, int64(1), f.Number)
		require.Equal(t, c.flushes[0].Rows, f.Rows)
		require.Equal(t, c.flushes[0].Process, f.Process)
	}
	require.Equal(t, int64(2), c.flushes[4].Number)
	require.Zero(t, r.Stats().Lines)
}

// A key that is in flight is waited for, and not longer than the caller may.
func TestRepeatsBeforeWaits(t *testing.T) {
	t.Parallel()
	r, c := repeats(t, func(c *ledger.DuplicateBufferConfig) { c.Wait = 10 * time.Millisecond })
	c.hold = make(chan struct{})
	take(r, "k", firstSeen)
	require.ErrorIs(t, r.Before(t.Context(), apiCall("k").Keys), ledger.ErrUnavailable)
	close(c.hold)
	require.NoError(t, r.Close(t.Context()))
	require.Equal(t, int64(1), c.count("k"))
}

// The worker flushes by itself: when time has come, and when it is half full.
func TestRepeatsFlushBy(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*ledger.DuplicateBufferConfig){
		"time":   func(c *ledger.DuplicateBufferConfig) { c.Every = time.Millisecond },
		"number": func(c *ledger.DuplicateBufferConfig) { c.Lines = 8 },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r, c := repeats(t, change)
			for range 4 {
				require.NotZero(t, take(r, "k", firstSeen))
			}
			require.Eventually(t, func() bool { return c.count("k") == 4 }, hung.Limit, time.Millisecond)
		})
	}
}

// Data that PostgreSQL refuses is found by halving, and harms no other row.
func TestRepeatsRefused(t *testing.T) {
	t.Parallel()
	bad := &picky{counter: &counter{counts: map[string]int64{}}}
	r, _ := repeats(t, func(c *ledger.DuplicateBufferConfig) { c.Cold = bad })
	for i := range 9 {
		take(r, fmt.Sprint("k", i), firstSeen)
	}
	require.NoError(t, r.Close(t.Context()))
	require.Equal(t, int64(8), r.Stats().Flushed)
	require.Equal(t, int64(1), r.Stats().Lost)
	require.Zero(t, bad.count("k3"))
	require.Equal(t, int64(1), bad.count("k4"))
}

// picky does not take key k3.
type picky struct{ *counter }

func (p *picky) CountDuplicates(ctx context.Context, f *ledger.DuplicateFlush) (*ledger.DuplicateAnswer, error) {
	for i := range f.Rows {
		if f.Rows[i].Key.Key == "k3" {
			return nil, fmt.Errorf("no: %w", ledger.ErrRejected)
		}
	}
	return p.counter.CountDuplicates(ctx, f)
}

// Many answer at once while it flushes: each is counted, once.
func TestRepeatsAtOnce(t *testing.T) {
	t.Parallel()
	r, c := repeats(t, func(c *ledger.DuplicateBufferConfig) {
		c.Every = time.Millisecond
		c.Keep = 10
		c.Lines = 1000
	})
	var wg sync.WaitGroup
	for i := range 8 {
		wg.Go(func() {
			for n := range 500 {
				key := fmt.Sprint("k", (i+n)%7)
				for take(r, key, firstSeen) == 0 {
					_ = r.Before(t.Context(), apiCall(key).Keys)
				}
				if n%50 == 0 {
					_ = r.Before(t.Context(), apiCall(key).Keys)
				}
			}
		})
	}
	wg.Wait()
	require.NoError(t, r.Close(t.Context()))
	var sum int64
	for i := range 7 {
		sum += c.count(fmt.Sprint("k", i))
	}
	require.Equal(t, int64(4000), sum)
	require.Zero(t, r.Stats().Lines)
}

// memory is a Redis of the facts of some keys.
type memory struct {
	ledger.CacheReader // only GetEntries is called
	facts              map[string]ledger.CacheEntry
	err                error
}

func (m *memory) GetEntries(_ context.Context, keys []ledger.Key) ([]ledger.CacheEntry, error) {
	if m.err != nil {
		return nil, m.err
	}
	facts := make([]ledger.CacheEntry, len(keys))
	for i := range keys {
		facts[i] = m.facts[keys[i].Key]
	}
	return facts, nil
}

// answering is a PostgreSQL that says NEW, or an error.
type answering struct {
	asked [][]string
	err   error
}

func (a *answering) RegisterRequests(_ context.Context, calls []ledger.Request) (*ledger.Response, error) {
	a.asked = append(a.asked, keysOf(calls))
	if a.err != nil {
		return nil, a.err
	}
	out := &ledger.Response{Now: firstSeen.Add(time.Minute), Results: make([]ledger.RequestResult, len(calls))}
	for i := range out.Results {
		out.Results[i].Verdict = ledger.New
	}
	return out, nil
}

func verdicts(a *ledger.Response) (all []string) {
	for i := range a.Results {
		v := a.Results[i].Verdict.String()
		if a.Results[i].Hot {
			v += " hot"
		}
		all = append(all, v)
	}
	return all
}

// HotCaller by itself: who is asked, and what is counted, when one of both fails.
func TestHotCaller(t *testing.T) {
	t.Parallel()
	r, c := repeats(t, func(c *ledger.DuplicateBufferConfig) { c.Lines = 2 })
	redis, postgres := &memory{facts: map[string]ledger.CacheEntry{"k": apiFact("k")}}, &answering{}
	h := ledger.NewHotCaller(ledger.HotCallerConfig{Next: postgres, Hot: redis, Duplicates: r})
	ask := func(keys ...string) (*ledger.Response, error) {
		calls := make([]ledger.Request, len(keys))
		for i, key := range keys {
			calls[i] = apiCall(key)
		}
		return h.RegisterRequests(t.Context(), calls)
	}

	a, err := ask("k")
	require.NoError(t, err)
	require.Equal(t, []string{"NEW"}, verdicts(a), "without a clock nobody knows what lives")
	a, err = ask("n", "k")
	require.NoError(t, err)
	require.Equal(t, []string{"NEW", "SEEN hot"}, verdicts(a))
	require.Equal(t, [][]string{{"k"}, {"n"}}, postgres.asked)

	postgres.err = ledger.ErrRejected // its caller halves, and asks again
	a, err = ask("n", "k")
	require.ErrorIs(t, err, ledger.ErrRejected)
	require.Nil(t, a)
	require.Equal(t, int64(1), r.Stats().Answered)

	postgres.err = ledger.ErrUnavailable
	a, err = ask("n", "k")
	require.ErrorIs(t, err, ledger.ErrUnavailable)
	require.Equal(t, []string{"NONE", "SEEN hot"}, verdicts(a))
	_, err = ask("n")
	require.ErrorIs(t, err, ledger.ErrUnavailable)

	c.failWith(ledger.ErrUnavailable)
	for r.Stats().Lines < 2 {
		_, err = ask("k")
		require.NoError(t, err)
	}
	_, err = ask("k")
	require.ErrorIs(t, err, ledger.ErrUnavailable, "at the bound PostgreSQL is asked")
	postgres.err, redis.err = nil, errors.New("down")
	a, err = ask("k")
	require.NoError(t, err)
	require.Equal(t, []string{"NEW"}, verdicts(a))
}

func TestRepeatsFlushEarlyOnlyForKeysInQuickSuccession(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r, _ := repeats(t, func(c *ledger.DuplicateBufferConfig) {
			c.EarlyKeys = 2
			c.EarlyWithin = time.Second
		})
		flushedAfter := func(key string, at time.Duration) int64 {
			take(r, key, firstSeen.Add(at))
			synctest.Wait()
			return r.Stats().Flushed
		}

		require.Zero(t, flushedAfter("a", 0))
		require.Zero(t, flushedAfter("b", 2*time.Second))
		require.Zero(t, flushedAfter("c", 4*time.Second))
		require.Zero(t, flushedAfter("c", 4*time.Second), "a loop counts as one key")
		require.EqualValues(t, 5, flushedAfter("d", 4*time.Second))

		require.EqualValues(t, 5, flushedAfter("e", 6*time.Second))
		require.EqualValues(t, 5, flushedAfter("f", 8*time.Second))
		<-time.After(time.Hour)
		synctest.Wait()
		require.EqualValues(t, 7, r.Stats().Flushed, "by the periodic flush")
	})
}

// What was counted is forgotten after seconds, and the oldest at the bound; what waits never
// is. A forgotten row is numbered by its fact again, which says 0 here.
func TestRepeatsForget(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		// No early flush: one could count "a" and "b" before the outage begins.
		r, c := repeats(t, func(c *ledger.DuplicateBufferConfig) {
			c.Lines = 2
			c.Early = math.MaxInt
			c.Every = time.Second
		})
		for _, key := range []string{"a", "b", "c", "d", "e"} {
			take(r, key, firstSeen)
			require.NoError(t, r.Before(t.Context(), apiCall(key).Keys))
		}
		require.Equal(t, []int64{2, 1}, []int64{take(r, "b", firstSeen), take(r, "a", firstSeen)})
		c.failWith(ledger.ErrUnavailable)
		<-time.After(time.Minute + time.Second/2) // between two periodic flushes
		c.failWith(nil)
		require.NoError(t, r.Before(t.Context(), apiCall("b").Keys))
		require.Equal(t, []int64{3, 1}, []int64{take(r, "b", firstSeen), take(r, "e", firstSeen)})
	})
}
