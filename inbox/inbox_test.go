package inbox_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sync/errgroup"

	"dedupledger/inbox"
	"dedupledger/integration/testbed"
	"dedupledger/outbox"
)

var (
	bed        testbed.Bed
	errHandler = errors.New("secret from the payload")
)

func TestMain(m *testing.M) { os.Exit(bed.Main(m)) }

func setup(t *testing.T) *pgxpool.Pool {
	t.Helper()
	pool := bed.Pool(t, inbox.Migrate)
	testbed.Exec(t, pool, "create table effect (n serial, value text)")
	return pool
}

func effects(t *testing.T, pool *pgxpool.Pool) []string {
	t.Helper()
	return testbed.Value[[]string](t, pool, "select array_agg(value order by n) from effect")
}

// apply writes an effect and then fails in the way that value names.
func apply(ctx context.Context, tx pgx.Tx, value string) error {
	_, err := tx.Exec(ctx, "insert into effect (value) values ($1)", value)
	switch value {
	case "fail":
		return errHandler
	case "unreadable":
		return inbox.Unreadable(errHandler)
	case "swallow":
		_, _ = tx.Exec(ctx, "select 1/0")
	case "panic":
		panic(errHandler) //nolint:forbidigo // the fault under test
	}
	return err
}

func TestMarkEffectAndOutboxCommitTogether(t *testing.T) {
	t.Parallel()
	pool := setup(t)
	require.NoError(t, outbox.Migrate(t.Context(), pool))
	require.NoError(t, outbox.SetAgreement(t.Context(), pool, outbox.Agreement{Partner: "p"}))
	handle := func(consumer, id, value string) error {
		_, err := inbox.New(pool).Handle(t.Context(), consumer, id, func(ctx context.Context, tx pgx.Tx) error {
			_, err := outbox.Put(ctx, tx, outbox.Message{Partner: "p", Intention: value, Payload: []byte("reply")})
			return errors.Join(err, apply(ctx, tx, value))
		})
		return err
	}
	require.ErrorIs(t, handle("a", "1", "fail"), errHandler)
	require.ErrorAs(t, handle("a", "1", "panic"), new(*inbox.PanicError))
	require.ErrorIs(t, handle("a", "1", "swallow"), pgx.ErrTxCommitRollback)
	require.ErrorIs(t, handle("a", "", "x"), inbox.ErrNoID)
	require.ErrorIs(t, handle("a", strings.Repeat("x", 256), "x"), inbox.ErrMalformedID)
	require.ErrorIs(t, handle("", "1", "x"), inbox.ErrInvalid)
	var copies errgroup.Group
	for range 8 {
		copies.Go(func() error { return handle("a", "1", "first") })
	}
	require.NoError(t, copies.Wait())
	require.NoError(t, handle("b", "1", "second"))
	require.Equal(t, []string{"first", "second"}, effects(t, pool))
	require.Equal(t, effects(t, pool), testbed.Value[[]string](t, pool, "select array_agg(intention order by id) from dedup_outbox"))
}

func TestUpsertIfNewerAgreesWithIsNewer(t *testing.T) {
	t.Parallel()
	pool := setup(t)
	testbed.Exec(t, pool, `create table "my slots" (id text primary key, "a""b" int, stamp_version bigint, stamp_id text)`)
	ascending := []inbox.Stamp{{Version: 1, ID: "z"}, {Version: 2, ID: "B"}, {Version: 2, ID: "a"}, {Version: 10}}
	upsert := func(key string, n int) (wrote bool) {
		require.NoError(t, pgx.BeginFunc(t.Context(), pool, func(tx pgx.Tx) (err error) {
			wrote, err = inbox.UpsertIfNewer(t.Context(), tx, inbox.Row{
				Table: pgx.Identifier{"my slots"}, Key: map[string]any{"id": key}, Values: map[string]any{`a"b`: n}, Stamp: ascending[n],
			})
			return err
		}))
		return wrote
	}
	for i, stored := range ascending {
		for j, incoming := range ascending {
			key := fmt.Sprint(i, j)
			require.True(t, upsert(key, i))
			require.Equal(t, j > i, upsert(key, j))
			require.Equal(t, j > i, inbox.IsNewer(incoming, stored))
			require.Equal(t, max(i, j), testbed.Value[int](t, pool, `select "a""b" from "my slots" where id = $1`, key))
		}
	}
}

func TestPurge(t *testing.T) {
	t.Parallel()
	const day = 24 * time.Hour
	pool, kafka := setup(t), bed.Kafka(t)
	testbed.Exec(t, pool, `insert into dedup_inbox select 'a', n, now() - interval '9 days' from generate_series(1, 5100) n;
		insert into dedup_inbox values ('a', 'new', now()), ('a', 'in the log', now() - interval '3 days'), ('b', 'other', now() - interval '9 days')`)
	purge := func(age time.Duration, topic string, want int64, wantErr error) {
		t.Helper()
		deleted, err := inbox.New(pool).Purge(t.Context(), inbox.PurgeConfig{Consumer: "a", Age: age, Topics: []string{topic}, Kafka: kafka})
		require.ErrorIs(t, err, wantErr)
		require.Equal(t, want, deleted)
	}
	topic := bed.Topic(t, map[string]*string{"retention.ms": new("86400000")})
	purge(day-time.Second, topic, 0, inbox.ErrAgeTooShort)
	purge(8*day, bed.Topic(t, map[string]*string{"retention.ms": new("-1")}), 0, inbox.ErrAgeTooShort)
	purge(8*day, bed.Topic(t, map[string]*string{"cleanup.policy": new("compact")}), 0, inbox.ErrAgeTooShort)
	purge(day, testbed.Name(), 0, kerr.UnknownTopicOrPartition)

	// The new record keeps the old one's segment alive.
	require.NoError(t, kafka.ProduceSync(t.Context(),
		&kgo.Record{Topic: topic, Key: []byte("k"), Timestamp: time.Now().Add(-4 * day)}, &kgo.Record{Topic: topic, Key: []byte("k")}).FirstErr())
	purge(day, topic, 5100, nil)
	require.ElementsMatch(t, []string{"new", "in the log", "other"}, testbed.Value[[]string](t, pool, "select array_agg(id) from dedup_inbox"))
}

func TestPurgeWithoutKafka(t *testing.T) {
	t.Parallel()
	pool := setup(t)
	testbed.Exec(t, pool, `insert into dedup_inbox values ('a', 'new', now()), ('a', 'old', now() - interval '2 hours'), ('b', 'other', now() - interval '2 hours')`)
	for _, c := range []inbox.PurgeConfig{{Consumer: "a"}, {Age: time.Hour}, {Consumer: "a", Age: time.Hour, Topics: []string{"unchecked"}}} {
		_, err := inbox.New(pool).Purge(t.Context(), c)
		require.ErrorIs(t, err, inbox.ErrInvalid)
	}
	deleted, err := inbox.New(pool).Purge(t.Context(), inbox.PurgeConfig{Consumer: "a", Age: time.Hour})
	require.NoError(t, err)
	require.EqualValues(t, 1, deleted)
	require.ElementsMatch(t, []string{"new", "other"}, testbed.Value[[]string](t, pool, "select array_agg(id) from dedup_inbox"))
}

func TestInboxOfTheLastReleaseKeepsItsMarks(t *testing.T) {
	t.Parallel()
	dump, err := os.ReadFile("testdata/inbox-0.2.0.sql")
	require.NoError(t, err)
	pool := bed.Pool(t)
	testbed.Exec(t, pool, string(dump))
	require.NoError(t, inbox.Migrate(t.Context(), pool))
	for id, isNew := range map[string]bool{"message-1": false, "Müller/2": false, "message-3": true} {
		handled, err := inbox.New(pool).Handle(t.Context(), "billing", id, func(context.Context, pgx.Tx) error { return nil })
		require.NoError(t, err)
		require.Equal(t, isNew, handled, id)
	}
}

func TestMigrateWithOneConnection(t *testing.T) {
	t.Parallel()
	c := bed.Pool(t).Config()
	c.MaxConns = 1
	pool, err := pgxpool.NewWithConfig(t.Context(), c)
	require.NoError(t, err)
	defer pool.Close()
	require.NoError(t, inbox.Migrate(t.Context(), pool))
	require.Zero(t, testbed.Value[int](t, pool, "select count(*) from dedup_inbox"))
}

func TestMemoryMarks(t *testing.T) {
	t.Parallel()
	marks, err := inbox.NewMemoryMarks(2)
	require.NoError(t, err)
	handle := func(consumer, id string) bool {
		handled, _ := marks.Handle(t.Context(), consumer, id, "", func(context.Context) error { return nil })
		return handled
	}
	rival := make(chan bool)
	_, err = marks.Handle(t.Context(), "a", "1", "", func(ctx context.Context) error {
		go func() { rival <- handle("a", "1") }()
		ctx, cancel := context.WithCancel(ctx)
		cancel()
		_, err := marks.Handle(ctx, "a", "1", "", nil)
		require.ErrorIs(t, err, context.Canceled, "a copy is not skipped while the outcome is open")
		return errHandler
	})
	require.ErrorIs(t, err, errHandler)
	require.True(t, <-rival, "withdrawn")
	require.True(t, handle("b", "1"))
	require.False(t, handle("a", "1"))
	require.True(t, handle("a", "2"))
	require.True(t, handle("a", "1"), "evicted")
}
