package ledgertest_test

import (
	"context"
	"crypto/sha256"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/dev/devservices/docker"
	"dedupledger/internal/dev/hung"
	"dedupledger/ledger"
	"dedupledger/ledger/cold"
	"dedupledger/ledger/hot"
	"dedupledger/migrations"
)

// desk is a process that answers callers of the API: real PostgreSQL and Redis, which
// several desks may share.
type desk struct {
	*ledger.HotCaller
	t       *testing.T
	cold    *cold.Ledger
	pool    *pgxpool.Pool
	hot     *hot.Hot
	tiers   *ledger.Tiers
	repeats *ledger.DuplicateBuffer
	drain   *ledger.Drain // nil: no call is fast
	close   func() error
}

// stores are what desks share.
type stores struct {
	postgres *devservices.Postgres // of this test alone, or nil: the run's
	redis    *devservices.Redis
	raw      *redis.Client
	url      string
	pool     *pgxpool.Pool
}

func openStores(t *testing.T) *stores {
	t.Helper()
	d := database(t)
	return fill(t, &stores{url: d.AppURL}, d)
}

// ownStores may be stopped, PostgreSQL as well.
func ownStores(t *testing.T) *stores {
	t.Helper()
	s, err := devservices.New(t.Context(), devservices.Options{Connect: docker.Connect})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, s.Close()) })
	p, err := s.StartPostgres(t.Context(), "fsync=off")
	require.NoError(t, err)
	d, err := p.CreateDatabase(t.Context(), "hotcaller")
	require.NoError(t, err)
	require.NoError(t, migrations.Up(t.Context(), d.OwnerURL, migrations.Options{}))
	return fill(t, &stores{postgres: p, url: d.AppURL}, d)
}

func fill(t *testing.T, s *stores, d *devservices.Database) *stores {
	t.Helper()
	var err error
	s.pool, err = pgxpool.New(t.Context(), d.OwnerURL)
	require.NoError(t, err)
	t.Cleanup(s.pool.Close)
	services, err := devservices.New(t.Context(), devservices.Options{Connect: docker.Connect})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, services.Close()) })
	s.redis, err = services.StartRedis(t.Context())
	require.NoError(t, err)
	s.raw = redis.NewClient(&redis.Options{Addr: s.redis.Addr(), Protocol: 2, DisableIdentity: true})
	t.Cleanup(func() { require.NoError(t, s.raw.Close()) })
	return s
}

// desk opens one. Repeats wait for Close or for a call of their key, unless every
// says otherwise.
func (s *stores) desk(t *testing.T, change func(*ledger.DuplicateBufferConfig)) *desk {
	t.Helper()
	return s.deskWith(t, change, nil)
}

// deskWith takes calls of durability: fast too, unless fast is nil.
func (s *stores) deskWith(t *testing.T, change func(*ledger.DuplicateBufferConfig), fast func(*ledger.DrainConfig)) *desk {
	t.Helper()
	connection := cold.Config{
		URL: s.url, MaxConns: 6,
		ConnectTimeout: hung.Limit, StatementTimeout: hung.Limit, SearchTimeout: hung.Limit,
	}
	c, err := cold.Open(t.Context(), connection)
	require.NoError(t, err)
	t.Cleanup(c.Close)
	d := &desk{t: t, cold: c, pool: s.pool, hot: openHot(t, c, s.redis.Addr(), 10*time.Second)}
	d.tiers = ledger.NewTiers(ledger.TiersConfig{Cold: c, Hot: d.hot, Mismatches: c, Queue: 1024})
	cfg := ledger.DuplicateBufferConfig{Cold: c, Confirm: d.tiers.Confirm, Every: time.Hour, Wait: 30 * time.Second}
	if change != nil {
		change(&cfg)
	}
	if fast != nil {
		drain := ledger.DrainConfig{Queue: d.hot, Cold: c, Confirm: d.tiers.Confirm}
		fast(&drain)
		d.drain = ledger.NewDrain(drain)
		cfg.Cold = d.drain.Ahead(c)
	}
	d.repeats = ledger.NewDuplicateBuffer(cfg)
	d.HotCaller = ledger.NewHotCaller(ledger.HotCallerConfig{
		Next: ledger.NewBatcher(ledger.BatcherConfig{Next: c, Timeout: 30 * time.Second}), Hot: d.hot, Duplicates: d.repeats,
		Drain: d.drain, Withdraw: c, Tombs: d.hot, Confirm: d.tiers.Confirm,
	})
	d.close = sync.OnceValue(func() error {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(t.Context()), hung.Limit)
		defer cancel()
		err := d.repeats.Close(ctx)
		if d.drain != nil {
			d.drain.Close(ctx)
		}
		_ = d.HotCaller.Close(ctx)
		_ = d.tiers.Close(ctx)
		return err
	})
	t.Cleanup(func() { _ = d.close() })
	return d
}

var attempts atomic.Int64

// question is a call; without an attempt one is made for it.
func question(key, payload, attempt string) ledger.Request {
	c := ledger.Request{
		Origin:     ledger.Origin{Ingress: ledger.IngressAPI, Client: "gw", Attempt: attempt},
		TenantFlow: "t1:api", Keys: []ledger.Key{{Scope: "t1:api", Key: key, Window: time.Hour}},
		PayloadSHA256: sha256.Sum256([]byte(payload)), HashMode: ledger.HashRaw, SourceService: "as4-gw", Bytes: 10,
		Named: attempt != "",
	}
	if attempt == "" {
		c.Origin.Attempt = fmt.Sprintf("made-%d", attempts.Add(1))
	}
	return c
}

// said is an answer as "SEEN 2 hot".
func said(c *ledger.RequestResult) string {
	s := fmt.Sprintf("%s %d", c.Verdict, c.DuplicateNumber)
	if c.SameAttempt {
		s += " again"
	}
	if c.Hot {
		s += " hot"
	}
	return s
}

// asks is one call's answer.
func asks(t *testing.T, caller ledger.Caller, c ledger.Request) string {
	t.Helper()
	a, err := caller.RegisterRequests(t.Context(), []ledger.Request{c})
	require.NoError(t, err)
	require.WithinDuration(t, time.Now(), a.Now, time.Minute)
	return said(&a.Results[0])
}

func (d *desk) ask(key, payload, attempt string) string {
	d.t.Helper()
	return asks(d.t, d, question(key, payload, attempt))
}

// known waits until Redis has been told of a key by so many repeats.
func (d *desk) known(key string, repeats int64) {
	d.t.Helper()
	require.Eventually(d.t, func() bool {
		f, known, err := d.hot.Get(d.t.Context(), "t1:api", key)
		return err == nil && known && f.RetryCount >= repeats
	}, hung.Limit, 5*time.Millisecond)
}

// books are PostgreSQL's: repeats and drifts of a key's rows, sightings, accounts.
func (d *desk) books(key string) string { return booksOf(d.t, d.pool, key) }

func booksOf(t *testing.T, pool *pgxpool.Pool, key string) (s string) {
	t.Helper()
	require.NoError(t, pool.QueryRow(t.Context(), `select concat_ws('; ',
		(select string_agg(retry_count || '/' || drift_count, ' ' order by first_seen_at) from dedup_ledger where key = $1),
		(select count(*) from dedup_event where key = $1),
		(select string_agg(status || ' ' || n, ', ' order by status) from (select status, sum(count) n from dedup_hour group by 1) x))`, key).Scan(&s))
	return s
}

// The plain way: NEW and DRIFT by PostgreSQL, SEEN by Redis, all of it in PostgreSQL
// at the end, and the same identity by both.
func TestHotSeen(t *testing.T) {
	t.Parallel()
	d := openStores(t).desk(t, nil)
	first, err := d.RegisterRequests(t.Context(), []ledger.Request{question("k", "a", "1")})
	require.NoError(t, err)
	require.Equal(t, "NEW 0", said(&first.Results[0]))
	d.known("k", 0)
	for i := range 3 {
		a, err := d.RegisterRequests(t.Context(), []ledger.Request{question("k", "a", "")})
		require.NoError(t, err)
		c := &a.Results[0]
		require.Equal(t, fmt.Sprintf("SEEN %d hot", i+1), said(c))
		require.Equal(t, first.Results[0].Entry.ID(d.cold.ID()), c.Entry.ID(d.cold.ID()))
		require.Equal(t, first.Results[0].Entry.FirstSeenAt, c.Entry.FirstSeenAt)
		require.Equal(t, first.Results[0].Entry.ExpiresAt, c.Entry.ExpiresAt)
		require.Equal(t, first.Results[0].Entry.PayloadSHA256, c.Entry.PayloadSHA256)
	}
	require.Equal(t, "0/0; 0; NEW 1", d.books("k"), "they wait")

	require.Equal(t, "DRIFT 4", d.ask("k", "b", ""), "behind what was answered before")
	require.Equal(t, "4/1; 4; DRIFT 1, NEW 1, SEEN 3", d.books("k"))
	require.Equal(t, "SEEN 5 hot", d.ask("k", "a", ""))
	require.Equal(t, "NEW 0 again", d.ask("k", "a", "1"))
	require.Equal(t, "SEEN 6", d.ask("k", "a", "2"), "Redis has not listed the earlier duplicates")
	fresh := question("k", "a", "")
	fresh.Fresh = true
	require.Equal(t, "SEEN 7", asks(t, d, fresh))
	require.Equal(t, "SEEN 8 hot", d.ask("k", "a", ""))
	require.NoError(t, d.close())
	require.Equal(t, "8/1; 8; DRIFT 1, NEW 1, SEEN 7", d.books("k"))
	require.Equal(t, int64(5), d.repeats.Stats().Flushed)
	require.Equal(t, "SEEN 9", d.ask("k", "a", ""), "closed, it takes nothing in")
}

// A batch: what Redis knows is answered by it, the rest by PostgreSQL, calls of one
// key in their order.
func TestHotBatch(t *testing.T) {
	t.Parallel()
	d := openStores(t).desk(t, nil)
	for _, key := range []string{"a", "b", "c"} {
		require.Equal(t, "NEW 0", d.ask(key, "a", ""))
		d.known(key, 0)
	}
	a, err := d.RegisterRequests(t.Context(), []ledger.Request{
		question("a", "a", ""), question("b", "a", ""), question("n", "a", ""), question("b", "x", ""), question("a", "a", ""),
		question("c", "a", "named"), question("c", "a", ""), question("b", "a", ""),
	})
	require.NoError(t, err)
	var got []string
	for i := range a.Results {
		got = append(got, said(&a.Results[i]))
	}
	require.Equal(t, []string{"SEEN 1 hot", "SEEN 1", "NEW 0", "DRIFT 2", "SEEN 2 hot", "SEEN 1", "SEEN 2", "SEEN 3"}, got)
	require.NoError(t, d.close())
	require.Equal(t, "2/0; 2; DRIFT 1, NEW 4, SEEN 6", d.books("a"))
}

// FLUSHALL: PostgreSQL answers, and Redis is told anew.
func TestHotEmptied(t *testing.T) {
	t.Parallel()
	s := openStores(t)
	d := s.desk(t, nil)
	require.Equal(t, "NEW 0", d.ask("k", "a", ""))
	d.known("k", 0)
	require.Equal(t, "SEEN 1 hot", d.ask("k", "a", ""))
	require.NoError(t, s.raw.FlushAll(t.Context()).Err())
	require.Equal(t, "SEEN 2", d.ask("k", "a", ""))
	d.known("k", 2)
	require.Equal(t, "SEEN 3 hot", d.ask("k", "a", ""))
	require.NoError(t, d.close())
	require.Equal(t, "3/0; 3; NEW 1, SEEN 3", d.books("k"))
}

// Withdrawn: no process answers SEEN behind it, and late repeats make no row.
func TestHotWithdrawn(t *testing.T) {
	t.Parallel()
	s := openStores(t)
	d, other := s.desk(t, nil), s.desk(t, nil)
	require.Equal(t, "NEW 0", d.ask("k", "a", "1"))
	d.known("k", 0)
	require.Equal(t, "NEW 0", other.ask("clock", "a", ""))
	require.Equal(t, "SEEN 1 hot", d.ask("k", "a", ""))
	require.Equal(t, "SEEN 1 hot", other.ask("k", "a", ""))
	for range 2 {
		_, err := d.Withdraw(t.Context(), ledger.Withdrawal{Key: question("k", "a", "1").Keys[0], Client: "gw", Attempt: "1"})
		require.NoError(t, err)
	}
	require.Equal(t, "NEW 0", other.ask("k", "a", ""))
	require.NoError(t, other.close())
	require.NoError(t, d.close())
	require.Equal(t, "1/0 0/0; 2; NEW 3, SEEN 2", d.books("k"))
}

// Redis that does not take the tombstone gets it when it is back.
func TestHotWithdrawnWhileRedisIsAway(t *testing.T) {
	t.Parallel()
	s := openStores(t)
	d := s.desk(t, nil)
	require.Equal(t, "NEW 0", d.ask("k", "a", "1"))
	d.known("k", 0)
	require.NoError(t, s.redis.Stop(t.Context()))
	_, err := d.Withdraw(t.Context(), ledger.Withdrawal{Key: question("k", "a", "1").Keys[0], Client: "gw", Attempt: "1"})
	require.ErrorIs(t, err, ledger.ErrStaleCache)
	require.Equal(t, 1, d.PendingTombstones())
	require.Equal(t, "NEW 0", d.ask("k", "a", "2"))
	require.NoError(t, d.tiers.Close(t.Context())) // its fact is lost by now
	require.NoError(t, s.redis.Start(t.Context()))
	require.Eventually(t, func() bool { return d.PendingTombstones() == 0 }, hung.Limit, 5*time.Millisecond)
	require.Equal(t, "SEEN 1", d.ask("k", "a", ""))
}

// Two processes answer the same keys with all their callers while a third one's
// PostgreSQL counts: in the end each repeat is counted once.
func TestHotRace(t *testing.T) {
	t.Parallel()
	s := openStores(t)
	change := func(c *ledger.DuplicateBufferConfig) {
		c.Every = 10 * time.Millisecond
		c.Lines = 60
		c.Keep = 20
	}
	desks := []*desk{s.desk(t, change), s.desk(t, change)}
	const keys, rounds, callers = 5, 120, 6
	var hots, news, drifts atomic.Int64
	var all sync.WaitGroup
	for i := range callers {
		all.Go(func() {
			d := desks[i%len(desks)]
			for n := range rounds {
				payload := "a"
				if n%40 == 39 {
					payload = fmt.Sprintf("changed-%d-%d", i, n)
				}
				a, err := d.RegisterRequests(t.Context(), []ledger.Request{question(fmt.Sprint("k", (i+n)%keys), payload, "")})
				if err != nil {
					t.Error(err)
					return
				}
				c := &a.Results[0]
				switch {
				case c.Hot:
					hots.Add(1)
				case c.Verdict == ledger.New:
					news.Add(1)
				case c.Verdict == ledger.Drift:
					drifts.Add(1)
				}
			}
		})
	}
	all.Wait()
	for _, d := range desks {
		require.NoError(t, d.close())
		require.Zero(t, d.repeats.Stats().Lines)
	}
	require.Equal(t, int64(keys), news.Load())
	require.Positive(t, hots.Load())
	var retry, drift, accounts, sighted int64
	require.NoError(t, s.pool.QueryRow(t.Context(), `select sum(retry_count)::bigint, sum(drift_count)::bigint,
		(select sum(count)::bigint from dedup_hour), (select count(*) from dedup_event) from dedup_ledger`).Scan(&retry, &drift, &accounts, &sighted))
	require.Equal(t, int64(callers*rounds-keys), retry)
	require.Equal(t, drifts.Load(), drift)
	require.Equal(t, int64(callers*rounds), accounts)
	t.Logf("%d of %d by Redis, %d sightings", hots.Load(), callers*rounds, sighted)
}

// Redis stopped: PostgreSQL answers all, and Redis again when it is back.
func TestHotRedisStopped(t *testing.T) {
	t.Parallel()
	s := openStores(t)
	d := s.desk(t, nil)
	require.Equal(t, "NEW 0", d.ask("k", "a", ""))
	d.known("k", 0)
	require.Equal(t, "SEEN 1 hot", d.ask("k", "a", ""))
	require.NoError(t, s.redis.Stop(t.Context()))
	for i := range 10 {
		require.Equal(t, fmt.Sprintf("SEEN %d", i+2), d.ask("k", "a", ""))
	}
	require.NoError(t, s.redis.Start(t.Context()))
	require.Eventually(t, func() bool {
		a, err := d.RegisterRequests(t.Context(), []ledger.Request{question("k", "a", "")})
		return err == nil && a.Results[0].Verdict == ledger.Seen && a.Results[0].Hot
	}, hung.Limit, 20*time.Millisecond)
	require.NoError(t, d.close())
	var retry, seen int64
	require.NoError(t, d.pool.QueryRow(t.Context(), `select sum(retry_count)::bigint, (select sum(count)::bigint from dedup_hour where status = 'SEEN') from dedup_ledger`).Scan(&retry, &seen))
	require.Equal(t, retry, seen)
	require.GreaterOrEqual(t, seen, int64(12))
}

// PostgreSQL stopped: SEEN is still said by Redis, up to the bound of what may wait;
// nothing else is said, and what waited is counted when it is back.
func TestHotPostgresStopped(t *testing.T) {
	t.Parallel()
	s := ownStores(t)
	d := s.desk(t, func(c *ledger.DuplicateBufferConfig) {
		c.Every, c.Lines, c.Wait = 20*time.Millisecond, 30, 100*time.Millisecond
	})
	require.Equal(t, "NEW 0", d.ask("k", "a", "1"))
	d.known("k", 0)
	require.NoError(t, s.postgres.Stop(t.Context()))
	for i := range 30 {
		require.Equal(t, fmt.Sprintf("SEEN %d hot", i+1), d.ask("k", "a", ""))
	}
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
	defer cancel()
	for _, c := range []ledger.Request{question("k", "a", ""), question("n", "a", ""), question("k", "b", "")} {
		_, err := d.RegisterRequests(ctx, []ledger.Request{c})
		require.ErrorIs(t, err, ledger.ErrUnavailable)
	}
	require.NoError(t, s.postgres.Start(t.Context()))
	require.NoError(t, d.close())
	require.Equal(t, "30/0; 30; NEW 1, SEEN 30", d.books("k"))
}

// PostgreSQL stopped and a batch: what Redis says is there, beside the error.
func TestHotBatchPostgresStopped(t *testing.T) {
	t.Parallel()
	s := ownStores(t)
	d := s.desk(t, func(c *ledger.DuplicateBufferConfig) { c.Wait = 100 * time.Millisecond })
	require.Equal(t, "NEW 0", d.ask("k", "a", "1"))
	d.known("k", 0)
	require.NoError(t, s.postgres.Stop(t.Context()))
	a, err := d.RegisterRequests(t.Context(), []ledger.Request{question("n", "a", ""), question("k", "a", "")})
	require.ErrorIs(t, err, ledger.ErrUnavailable)
	require.NotNil(t, a)
	require.Equal(t, ledger.Verdict(0), a.Results[0].Verdict)
	require.Equal(t, "SEEN 1 hot", said(&a.Results[1]))
	require.NoError(t, s.postgres.Start(t.Context()))
}

// renamed gives calls their names back, before PostgreSQL sees them.
type renamed struct{ ledger.Caller }

func (r renamed) RegisterRequests(ctx context.Context, calls []ledger.Request) (*ledger.Response, error) {
	for i := range calls {
		calls[i].Named = true
	}
	return r.Caller.RegisterRequests(ctx, calls)
}

// unnamed is a HotCaller that lets facts answer attempts which the client named.
type unnamed struct{ *ledger.HotCaller }

func (u unnamed) RegisterRequests(ctx context.Context, calls []ledger.Request) (*ledger.Response, error) {
	for i := range calls {
		calls[i].Named = false
	}
	return u.HotCaller.RegisterRequests(ctx, calls)
}

// A named attempt of a reused key goes to PostgreSQL. Attempt 1 is NEW and its
// answer is lost; its window ends; attempt 2 makes the next row; attempt 1 comes again
// and is NEW: nobody went on with it. The control answers it by the fact of attempt 2,
// and the message is lost.
func TestHotNamed(t *testing.T) {
	t.Parallel()
	for name, control := range map[string]bool{"as it is": false, "control": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := openStores(t).desk(t, nil)
			var caller ledger.Caller = d
			want := "NEW 0 again"
			if control {
				caller = unnamed{ledger.NewHotCaller(ledger.HotCallerConfig{
					Next: renamed{d.cold}, Hot: d.hot, Duplicates: d.repeats, Confirm: d.tiers.Confirm,
				})}
				want = "SEEN 1 hot"
			}
			require.Equal(t, "NEW 0", asks(t, caller, question("k", "a", "1")))
			d.known("k", 0)
			_, err := d.pool.Exec(t.Context(), `select dedup_month(first_seen_at - interval '2 hours') from dedup_ledger`)
			require.NoError(t, err)
			_, err = d.pool.Exec(t.Context(), `update dedup_ledger set first_seen_at = first_seen_at - interval '2 hours', expires_at = clock_timestamp()`)
			require.NoError(t, err)
			second := question("k", "a", "2")
			second.Fresh = true // the test has ended the window, and not the fact
			require.Equal(t, "NEW 0", asks(t, caller, second))
			require.Eventually(t, func() bool {
				f, known, err := d.hot.Get(t.Context(), "t1:api", "k")
				return err == nil && known && f.Origin == hot.Short(second.Origin)
			}, hung.Limit, 5*time.Millisecond)
			require.Equal(t, want, asks(t, caller, question("k", "a", "1")))
		})
	}
}

// A flush whose answer was lost comes again under its number.
type forgetful struct {
	ledger.DuplicateCounter
	lose atomic.Int64
}

func (f *forgetful) CountDuplicates(ctx context.Context, r *ledger.DuplicateFlush) (*ledger.DuplicateAnswer, error) {
	a, err := f.DuplicateCounter.CountDuplicates(ctx, r)
	if err == nil && f.lose.Add(-1) >= 0 {
		return nil, fmt.Errorf("lost: %w", ledger.ErrUnavailable)
	}
	return a, err
}

func TestHotFlushAnswerLost(t *testing.T) {
	t.Parallel()
	d := openStores(t).desk(t, func(c *ledger.DuplicateBufferConfig) {
		f := &forgetful{DuplicateCounter: c.Cold}
		f.lose.Store(3)
		c.Cold = f
	})
	require.Equal(t, "NEW 0", d.ask("k", "a", ""))
	d.known("k", 0)
	require.Equal(t, "SEEN 1 hot", d.ask("k", "a", ""))
	require.ErrorIs(t, d.repeats.Before(t.Context(), question("k", "a", "").Keys), ledger.ErrUnavailable)
	require.Equal(t, "SEEN 2 hot", d.ask("k", "a", ""))
	require.NoError(t, d.close())
	require.Equal(t, "2/0; 2; NEW 1, SEEN 2", d.books("k"))
	require.Equal(t, int64(2), d.repeats.Stats().Flushed)
	require.Equal(t, int64(3), d.repeats.Stats().Failed)
}

// What PostgreSQL refuses is given up row by row, and harms no other.
func TestHotFlushRefused(t *testing.T) {
	t.Parallel()
	d := openStores(t).desk(t, nil)
	for i := range 5 {
		require.Equal(t, "NEW 0", d.ask(fmt.Sprint("k", i), "a", ""))
		d.known(fmt.Sprint("k", i), 0)
		c := question(fmt.Sprint("k", i), "a", "")
		if i == 2 {
			c.Origin.Attempt = uuid.NewString() + "\x00"
		}
		require.Equal(t, "SEEN 1 hot", asks(t, d, c))
	}
	require.NoError(t, d.close())
	require.Equal(t, int64(1), d.repeats.Stats().Lost)
	require.Equal(t, int64(4), d.repeats.Stats().Flushed)
	require.Equal(t, "0/0; 0; NEW 5, SEEN 4", d.books("k2"))
}
