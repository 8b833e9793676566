package ledgertest_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"dedupledger/integration/leaks"
	"dedupledger/integration/ledgerdb"
	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/dev/devservices/docker"
	"dedupledger/internal/dev/hung"
	"dedupledger/internal/dev/ledgertest"
	"dedupledger/ledger"
	"dedupledger/ledger/cold"
	"dedupledger/ledger/hot"
	"dedupledger/migrations"
)

const prefix = "dedup:"

var (
	server   *devservices.Services // where this run's databases are made
	template *ledgerdb.Template
)

func TestMain(m *testing.M) {
	hot.RouteLibraryLog(slog.New(slog.DiscardHandler))
	if fixedSeed && os.Getenv(ledgertest.EnvSeed) == "" {
		_ = os.Setenv(ledgertest.EnvSeed, "1") // fails only for an invalid name
	}
	code := run(m)
	if code == 0 {
		if err := leaks.Find(); err != nil {
			fmt.Fprintln(os.Stderr, err)
			code = 1
		}
	}
	os.Exit(code)
}

func run(m *testing.M) int {
	s, err := devservices.New(context.Background(), devservices.Options{Connect: docker.Connect})
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	server = s
	if server.PostgresURL = os.Getenv(devservices.EnvPostgres); server.PostgresURL == "" {
		// Nothing here tests what survives a crash of the machine.
		p, err := server.StartPostgres(context.Background(), "fsync=off")
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
			return 1
		}
		server.PostgresURL = p.URL()
	}
	code := 1
	migrate := func(ctx context.Context, url string) error { return migrations.Up(ctx, url, migrations.Options{}) }
	if template, err = ledgerdb.NewTemplate(context.Background(), server, migrate); err == nil {
		code = m.Run()
		err = template.Drop(context.Background())
	}
	if err := errors.Join(err, server.Close()); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return code
}

var databases atomic.Int64

// database is a migrated one of this test alone.
func database(t *testing.T) *devservices.Database {
	t.Helper()
	d, err := template.Copy(t.Context(), fmt.Sprintf("ledgertest_%d_%d", os.Getpid(), databases.Add(1)))
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, d.Drop(context.WithoutCancel(t.Context()))) })
	return d
}

// twoTiers is the ledger under test: real PostgreSQL, and what a variant makes of
// Redis.
type twoTiers struct {
	*ledger.Tiers
	cold *cold.Ledger
	pool *pgxpool.Pool // the owner's: to read accounts, and to play a Postgres that forgets
}

func (l *twoTiers) Fence(ctx context.Context, k ledger.PositionKey, c ledger.FencingToken) (ledger.PositionRow, bool, error) {
	return l.cold.Fence(ctx, k, c)
}

func (l *twoTiers) OpenPosition(ctx context.Context, k ledger.PositionKey, c ledger.FencingToken, start ledger.Position, out ledger.Outputs) (bool, error) {
	return l.cold.OpenPosition(ctx, k, c, start, out)
}

func (l *twoTiers) Counts(ctx context.Context) (ledgertest.Counts, error) {
	rows, err := l.pool.Query(ctx, "select scope, status, sum(count)::bigint from dedup_hour group by 1, 2")
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	verdicts := map[string]ledger.Verdict{}
	for _, v := range []ledger.Verdict{ledger.New, ledger.Seen, ledger.Drift, ledger.Invalid} {
		verdicts[v.String()] = v
	}
	out := ledgertest.Counts{}
	for rows.Next() {
		var scope, status string
		var n int64
		if err := rows.Scan(&scope, &status, &n); err != nil {
			return nil, err
		}
		if out[scope] == nil {
			out[scope] = map[ledger.Verdict]int64{}
		}
		out[scope][verdicts[status]] += n
	}
	return out, rows.Err()
}

func openCold(t *testing.T) (*cold.Ledger, *pgxpool.Pool) {
	t.Helper()
	d := database(t)
	connection := cold.Config{
		URL: d.AppURL, MaxConns: 6,
		ConnectTimeout: hung.Limit, StatementTimeout: hung.Limit, SearchTimeout: hung.Limit,
	}
	c, err := cold.Open(t.Context(), connection)
	require.NoError(t, err)
	t.Cleanup(c.Close)
	pool, err := pgxpool.New(t.Context(), d.OwnerURL)
	require.NoError(t, err)
	t.Cleanup(pool.Close)
	return c, pool
}

// memory is a variant's Redis: how to reach it, and its own client for mischief;
// raw is nil where there is no server.
type memory struct {
	hot *hot.Hot
	raw *redis.Client
}

func openHot(t *testing.T, c *cold.Ledger, addr string, timeout time.Duration) *hot.Hot {
	t.Helper()
	h, err := hot.Open(hot.Config{
		Addrs: []string{addr}, Prefix: prefix, LedgerID: c.ID().String(), Timeout: timeout, FastQueue: 10_000,
		Circuit: hot.Circuit{Open: 100 * time.Millisecond},
	})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, h.Close()) })
	return h
}

func startRedis(t *testing.T) (addr string, raw *redis.Client) {
	t.Helper()
	s, err := devservices.New(t.Context(), devservices.Options{Connect: docker.Connect})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, s.Close()) })
	r, err := s.StartRedis(t.Context())
	require.NoError(t, err)
	raw = redis.NewClient(&redis.Options{Addr: r.Addr(), Protocol: 2, DisableIdentity: true})
	t.Cleanup(func() { require.NoError(t, raw.Close()) })
	return r.Addr(), raw
}

func openTiers(t *testing.T, open func(*testing.T, *cold.Ledger) memory) (*twoTiers, memory) {
	t.Helper()
	c, pool := openCold(t)
	m := open(t, c)
	// A nil *hot.Hot in the interface would not be nil.
	cfg := ledger.TiersConfig{Cold: c, Mismatches: c}
	if m.hot != nil {
		cfg.Hot = m.hot
	}
	l := &twoTiers{Tiers: ledger.NewTiers(cfg), cold: c, pool: pool}
	t.Cleanup(func() { _ = l.Close(context.WithoutCancel(t.Context())) })
	return l, m
}

// healthy is a Redis that works, with a timeout no busy machine reaches.
func healthy(t *testing.T, c *cold.Ledger) memory {
	t.Helper()
	addr, raw := startRedis(t)
	return memory{openHot(t, c, addr, 5*time.Second), raw}
}

// The load of each variant: with the build tag long, together more than a million registrations.
func load() ledgertest.Load {
	l := ledgertest.DefaultLoad()
	l.Sequential, l.Racing = 30_000/shrink, 120_000/shrink
	return l
}

// Law 4: whatever Redis says or does not say, every answer is the same.
func TestTwoTiersRedisUp(t *testing.T) {
	t.Parallel()
	var l *twoTiers
	load().Exercise(t, func(t *testing.T) ledgertest.Ledger {
		l, _ = openTiers(t, healthy)
		return l
	})
	require.NoError(t, l.Close(t.Context()))
	stats := l.Stats()
	require.Empty(t, stats.Mismatches, "a Redis that is never wrong was taken for a witness")
	require.Zero(t, stats.Failed)
	require.Positive(t, stats.Written)
}

func TestTwoTiersRedisDown(t *testing.T) {
	t.Parallel()
	var l *twoTiers
	load().Exercise(t, func(t *testing.T) ledgertest.Ledger {
		l, _ = openTiers(t, func(t *testing.T, c *cold.Ledger) memory {
			// Not one of devservices.FreePort: a server of another test could take it meanwhile.
			return memory{hot: openHot(t, c, "127.0.0.1:1", 50*time.Millisecond)}
		})
		return l
	})
	require.NoError(t, l.Close(t.Context()))
	// Remembered and over are two: on a slow machine the windows of a whole batch
	// end before it is told of.
	require.Zero(t, l.Stats().Written)
	require.Positive(t, l.Stats().Failed)
}

func TestTwoTiersRedisEmptied(t *testing.T) {
	t.Parallel()
	var l *twoTiers
	load().Exercise(t, func(t *testing.T) ledgertest.Ledger {
		var m memory
		l, m = openTiers(t, healthy)
		disturb(t, m.raw, empty)
		return l
	})
	require.Empty(t, l.Stats().Mismatches)
}

func TestTwoTiersRedisStale(t *testing.T) {
	t.Parallel()
	load().Exercise(t, func(t *testing.T) ledgertest.Ledger {
		l, m := openTiers(t, healthy)
		disturb(t, m.raw, stale())
		return l
	})
}

func TestTwoTiersRedisLying(t *testing.T) {
	t.Parallel()
	var l *twoTiers
	load().Exercise(t, func(t *testing.T) ledgertest.Ledger {
		var m memory
		l, m = openTiers(t, healthy)
		disturb(t, m.raw, lie)
		return l
	})
	require.NoError(t, l.Close(t.Context()))
	require.Zero(t, l.Stats().Failed, "a value of another type or format is no error")
}

func TestTwoTiersRedisSlow(t *testing.T) {
	t.Parallel()
	var l *twoTiers
	load().Exercise(t, func(t *testing.T) ledgertest.Ledger {
		l, _ = openTiers(t, func(t *testing.T, c *cold.Ledger) memory {
			addr, raw := startRedis(t)
			return memory{openHot(t, c, delay(t, addr, 600*time.Millisecond), 50*time.Millisecond), raw}
		})
		return l
	})
	require.Positive(t, l.Stats().Failed)
}

func TestColdAlone(t *testing.T) {
	t.Parallel()
	load().Exercise(t, func(t *testing.T) ledgertest.Ledger {
		l, _ := openTiers(t, func(*testing.T, *cold.Ledger) memory { return memory{} })
		return l
	})
}

// PostgreSQL loses a row whose fact lives: the next copy is NEW, as it says, and
// Redis's word is counted as a witness, in the process and in dedup_meta.
func TestWitnessOfARowPostgresForgot(t *testing.T) {
	t.Parallel()
	l, m := openTiers(t, healthy)
	key := ledger.PositionKey{Partition: ledger.Partition{Topic: ledger.TopicID{1}}, Topic: "raw-ingest.as2", Group: "dedup"}
	claim := ledger.NewFencingToken()
	_, err := l.OpenPosition(t.Context(), key, claim, ledger.Position{}, nil)
	require.NoError(t, err)
	register := func(offset int64) ledger.Result {
		r := ledger.Registration{
			Origin:        ledger.Origin{Ingress: ledger.IngressKafka, Topic: key.Partition.Topic, Offset: offset},
			TenantFlow:    "tenant1:as2",
			Keys:          []ledger.Key{{Scope: "tenant1:as2", Key: "hdr:1", Window: time.Hour}},
			PayloadSHA256: [32]byte{1}, HashMode: ledger.HashRaw,
		}
		local := time.Now()
		a, err := l.Register(t.Context(), &ledger.Chunk{
			Ingress: ledger.IngressKafka, Registrations: []ledger.Registration{r},
			Advances: []ledger.Advance{{
				Partition: key.Partition, Token: claim, Seq: offset,
				Decided: ledger.Position{Offset: offset}, NewD: ledger.Position{Offset: offset + 1},
			}},
		})
		require.NoError(t, err)
		l.Confirm(ledger.CacheEntriesOf([]ledger.Registration{r}, a.Results), ledger.Clock{Postgres: a.Now, Local: local})
		return a.Results[0]
	}
	require.True(t, register(0).Inserted)
	require.Eventually(t, func() bool {
		_, known, err := m.hot.Get(t.Context(), "tenant1:as2", "hdr:1")
		return err == nil && known
	}, hung.Limit, 5*time.Millisecond)
	require.Equal(t, int64(1), register(1).DuplicateNumber)
	_, err = l.pool.Exec(t.Context(), "delete from dedup_ledger")
	require.NoError(t, err)

	again := register(2)
	require.True(t, again.Inserted, "PostgreSQL decides")
	require.Equal(t, int64(2), again.Entry.Origin.Offset)
	require.NoError(t, l.Close(t.Context()))
	require.Equal(t, map[ledger.Ingress]int64{ledger.IngressKafka: 1}, l.Stats().Mismatches)
	var kept int64
	require.NoError(t, l.pool.QueryRow(t.Context(), "select witness_kafka from dedup_meta").Scan(&kept))
	require.Equal(t, int64(1), kept)
	f, known, err := m.hot.Get(t.Context(), "tenant1:as2", "hdr:1")
	require.NoError(t, err)
	require.True(t, known)
	require.Equal(t, int64(2), f.Origin.Offset, "the fact is the present row's")
}
