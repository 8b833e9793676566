package integration

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/integration/invariants"
)

const oneSession = "DEDUP_PROCESSOR_SESSIONS=1"

// distinctOrders returns n different messages for partition 0.
func distinctOrders(name string, n int) (messages []message) {
	for i := range n {
		messages = append(messages, in0(order("acme:edifact", fmt.Sprint(name, i), 5)))
	}
	return messages
}

func (b *bundle) committedIn(t *testing.T, topics ...string) []*kgo.Record {
	t.Helper()
	records, err := invariants.ReadCommitted(t.Context(), b.brokers, b.admin, topics...)
	require.NoError(t, err)
	return records
}

// recreate replaces topics with empty ones, which have new topic IDs.
func (b *bundle) recreate(t *testing.T, topics ...string) {
	t.Helper()
	for _, topic := range topics {
		b.deleteTopic(t, topic)
	}
	b.ensureTopics(t)
	b.connect(t) // clients cache topic IDs
}

// copyIn produces copies of records as a mirror does.
func (b *bundle) copyIn(t *testing.T, records []*kgo.Record, transactional bool) {
	t.Helper()
	opts := []kgo.Opt{kgo.SeedBrokers(b.brokers...), kgo.RecordPartitioner(kgo.ManualPartitioner())}
	if transactional {
		opts = append(opts, kgo.TransactionalID("mirror-"+b.id))
	}
	c, err := kgo.NewClient(opts...)
	require.NoError(t, err)
	defer c.Close()
	copies := make([]*kgo.Record, len(records))
	for i, r := range records {
		copies[i] = &kgo.Record{Topic: r.Topic, Partition: r.Partition, Key: r.Key, Value: r.Value, Headers: r.Headers, Timestamp: r.Timestamp}
	}
	if transactional {
		require.NoError(t, c.BeginTransaction())
	}
	require.NoError(t, c.ProduceSync(t.Context(), copies...).FirstErr())
	if transactional {
		require.NoError(t, c.EndTransaction(t.Context(), kgo.TryCommit))
	}
}

// withoutTopicID gives outputs the headers of release 0.1.0.
func withoutTopicID(records []*kgo.Record) []*kgo.Record {
	for _, r := range records {
		r.Headers = slices.DeleteFunc(r.Headers, func(h kgo.RecordHeader) bool { return h.Key == "dedup-topic-id" })
	}
	return records
}

// awaitDrained waits until the ledger's committed offsets reach the raw log's end.
func (b *bundle) awaitDrained(t *testing.T) {
	t.Helper()
	b.awaitParts(t)
	pool, err := pgxpool.New(t.Context(), b.db.AdminURL) // a connection costs more than a query
	require.NoError(t, err)
	defer pool.Close()
	until(t, "the raw topic is drained", func(ctx context.Context) (drained bool, err error) {
		topic, total, err := b.rawEnds(ctx)
		if err != nil {
			return false, err
		}
		err = pool.QueryRow(ctx, drainedSQL, topic, total).Scan(&drained)
		return drained, err
	})
}

const drainedSQL = `select coalesce(sum(w_offset), -1)::bigint = $2 from dedup_position where topic_id = $1`

func (b *bundle) isDrained(ctx context.Context, t *testing.T) (bool, error) {
	t.Helper()
	topic, total, err := b.rawEnds(ctx)
	return err == nil && ask[bool](t, b, drainedSQL, topic, total), err
}

// rawEnds returns the first raw topic's ID, and the sum of its end offsets.
func (b *bundle) rawEnds(ctx context.Context) (topic [16]byte, total int64, err error) {
	topics, err := b.admin.ListTopics(ctx, b.raw[0])
	if err != nil {
		return topic, 0, err
	}
	ends, err := b.admin.ListEndOffsets(ctx, b.raw[0])
	for _, end := range ends[b.raw[0]] {
		total += end.Offset
	}
	return topics[b.raw[0]].ID, total, err
}

func (b *bundle) requireClean(t *testing.T, want int) {
	t.Helper()
	got := len(b.committedIn(t, b.clean...))
	require.Equal(t, want, got, "records in clean")
}

// The backup predates the new topic's position, so recovery reads the outputs of
// both topics from their start.
//
//suite:full
func TestRestoreAfterRecreatedTopic(t *testing.T) {
	t.Parallel()
	for name, legacy := range map[string]bool{"with topic ID": false, "without": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b, pg := bundleOnOwnPostgres(t, setup{Hub: !legacy, Partitions: 1})
			b.submit(t, orders("acme:edifact", 0, 100)...)
			f := b.start(t, 0, oneSession)
			b.awaitDrained(t)
			f.term(t)
			backup := b.copyData(t, pg)
			b.recreate(t, b.raw[0])
			b.submit(t, append(distinctOrders("new", 10), distinctOrders("new", 200)...)...)
			f = b.start(t, 0, oneSession)
			b.awaitDrained(t)
			f.term(t)
			if legacy {
				old := withoutTopicID(b.committedIn(t, b.duplicates))
				b.recreate(t, b.duplicates)
				b.copyIn(t, old, true)
			}
			b.putBack(t, pg, backup)
			b.resendRaw(t, distinctOrders("new", 200)...)
			b.start(t, 0, oneSession)
			b.awaitDrained(t)
			b.requireClean(t, 100+200)
			require.Zero(t, b.sumOf(t, `select count(*) from dedup_gap`), "gaps")
			require.EqualValues(t, 100+10+200, b.sumOf(t, `select count(*) from dedup_event`), "duplicate events")
		})
	}
}

// Outputs of the previous topic arrive after the position was created and before
// the first commit, so recovery reads them.
//
//suite:full
func TestRecoveryIgnoresMirroredOutputs(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ legacy, sameRaw bool }{
		"with topic ID": {}, "without": {legacy: true}, "without, and raw is mirrored too": {legacy: true, sameRaw: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newBundle(t, setup{Hub: !c.legacy, Partitions: 1})
			b.submit(t, append(orders("acme:edifact", 0, 100), cutOrder("acme:edifact", "cut"))...)
			f := b.start(t, 0, oneSession)
			b.awaitDrained(t)
			f.term(t)
			raw, old := b.committedIn(t, b.raw...), b.committedIn(t, b.duplicates, b.deadLetter)
			b.recreate(t, b.raw[0])
			b.start(t, 0, oneSession).kill(t)
			if c.legacy {
				old = withoutTopicID(old)
			}
			b.copyIn(t, old, true)
			if c.sameRaw {
				b.copyIn(t, raw, false)
			}
			b.submit(t, distinctOrders("new", 300)...)
			b.start(t, 0, oneSession)
			b.awaitDrained(t)
			b.requireClean(t, 100+300)
			require.Zero(t, b.sumOf(t, `select count(*) from dedup_gap`), "gaps")
		})
	}
}
