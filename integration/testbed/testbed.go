// Package testbed gives tests of outbox and inbox their own schemas and topics on real services.
package testbed

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/integration/leaks"
	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/dev/devservices/docker"
	"dedupledger/internal/dev/hung"
	"dedupledger/internal/dev/testtopic"
)

// Bed is the services and the database of one test package.
type Bed struct {
	*devservices.Services
	database  *devservices.Database
	migrating sync.Mutex // goose would poll for its lock once a second
}

// Main starts the services, runs the tests and checks for leaked goroutines.
func (b *Bed) Main(m *testing.M) (code int) {
	ctx := context.Background()
	var err error
	if b.Services, err = devservices.Start(ctx, devservices.Options{Connect: docker.Connect}); err == nil {
		if b.database, err = b.CreateDatabase(ctx, Name()); err == nil {
			code = m.Run()
			err = b.database.Drop(ctx)
		}
		err = errors.Join(err, b.Close(), leaks.Find())
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return code
}

// Name returns a name that no other test uses.
func Name() string { return "ends" + uuid.NewString()[:8] }

// Pool connects to an empty schema and applies the migrations.
func (b *Bed) Pool(t *testing.T, migrations ...func(context.Context, *pgxpool.Pool) error) *pgxpool.Pool {
	t.Helper()
	u, err := url.Parse(b.database.OwnerURL)
	require.NoError(t, err)
	schema, query := Name(), u.Query()
	query.Set("search_path", schema)
	query.Set("pool_max_conns", "4")
	u.RawQuery = query.Encode()
	pool, err := pgxpool.New(t.Context(), u.String())
	require.NoError(t, err)
	t.Cleanup(pool.Close)
	Exec(t, pool, "create schema "+schema)
	b.migrating.Lock()
	defer b.migrating.Unlock()
	for _, migrate := range migrations {
		require.NoError(t, migrate(t.Context(), pool))
	}
	return pool
}

// Kafka returns a client that is closed with the test.
func (b *Bed) Kafka(t *testing.T, opts ...kgo.Opt) *kgo.Client {
	t.Helper()
	cl, err := kgo.NewClient(append(opts, kgo.SeedBrokers(b.KafkaBrokers...), kgo.MetadataMinAge(100*time.Millisecond))...)
	require.NoError(t, err)
	t.Cleanup(cl.Close)
	return cl
}

// Topic creates a topic with two partitions.
func (b *Bed) Topic(t *testing.T, settings map[string]*string) string {
	t.Helper()
	name, admin := Name(), kadm.NewClient(b.Kafka(t))
	_, err := testtopic.Create(t.Context(), admin, 2, 1, settings, name)
	require.NoError(t, err)
	t.Cleanup(func() { _, _ = admin.DeleteTopic(context.WithoutCancel(t.Context()), name) })
	return name
}

// Records reads a whole topic that has no transactions.
func (b *Bed) Records(t *testing.T, topic string) (records []*kgo.Record) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), hung.Limit)
	defer cancel()
	cl := b.Kafka(t, kgo.ConsumeTopics(topic))
	ends, err := kadm.NewClient(cl).ListEndOffsets(ctx, topic)
	require.NoError(t, errors.Join(err, ends.Error()))
	total := 0
	ends.Each(func(o kadm.ListedOffset) { total += int(o.Offset) })
	for len(records) < total {
		fetches := cl.PollFetches(ctx)
		require.NoError(t, fetches.Err())
		records = append(records, fetches.Records()...)
	}
	return records
}

// Exec runs SQL.
func Exec(t *testing.T, pool *pgxpool.Pool, sql string, args ...any) {
	t.Helper()
	_, err := pool.Exec(t.Context(), sql, args...)
	require.NoError(t, err)
}

// Value returns the single result of a query.
func Value[T any](t *testing.T, pool *pgxpool.Pool, sql string, args ...any) (value T) {
	t.Helper()
	require.NoError(t, pool.QueryRow(t.Context(), sql, args...).Scan(&value))
	return value
}

// Until polls until done returns true.
func Until(t *testing.T, what string, done func() bool) {
	t.Helper()
	for deadline, tick := time.Now().Add(hung.Limit), time.Tick(20*time.Millisecond); !done(); <-tick {
		require.True(t, time.Now().Before(deadline), "timed out waiting until %s", what)
	}
}

// UntilSQL polls until a query returns true.
func UntilSQL(t *testing.T, pool *pgxpool.Pool, sql string, args ...any) {
	t.Helper()
	Until(t, sql, func() bool { return Value[bool](t, pool, sql, args...) })
}

// Background calls run until stop is called or the test ends. run must return nil.
func Background(t *testing.T, run func(context.Context) error) (stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() {
		done <- run(ctx)
		close(done)
	}()
	stop = func() {
		cancel()
		require.NoError(t, <-done)
	}
	t.Cleanup(stop)
	return stop
}

// Metrics returns counters and gauges by name and label values, separated by spaces.
func Metrics(t *testing.T, g prometheus.Gatherer) map[string]int {
	t.Helper()
	families, err := g.Gather()
	require.NoError(t, err)
	values := map[string]int{}
	for _, family := range families {
		for _, m := range family.GetMetric() {
			name := []string{family.GetName()}
			for _, label := range m.GetLabel() {
				name = append(name, label.GetValue())
			}
			values[strings.Join(name, " ")] = int(m.GetCounter().GetValue() + m.GetGauge().GetValue())
		}
	}
	return values
}

// Flaky returns a copy of pool that fails as many calls as refusals is set to. It uses no
// prepared statements, like an application behind a connection pooler.
func Flaky(t *testing.T, pool *pgxpool.Pool) (flaky *pgxpool.Pool, refusals *atomic.Int32) {
	t.Helper()
	refusals = new(atomic.Int32)
	c := pool.Config()
	c.ConnConfig.DefaultQueryExecMode = pgx.QueryExecModeExec
	c.PrepareConn = func(context.Context, *pgx.Conn) (bool, error) {
		if refusals.Add(-1) >= 0 {
			return false, errors.New("injected outage")
		}
		return true, nil
	}
	flaky, err := pgxpool.NewWithConfig(t.Context(), c)
	require.NoError(t, err)
	t.Cleanup(flaky.Close)
	return flaky, refusals
}

// URL is the address of the database, for examples.
func (b *Bed) URL() string { return b.database.OwnerURL }

// AdminURL is the address of the database for its server's administrator.
func (b *Bed) AdminURL() string { return b.database.AdminURL }
