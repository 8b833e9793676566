package main

import (
	"context"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/integration/invariants"
	"dedupledger/internal/dev/devservices"
)

// The counts of the table are checked: what is lost, doubled or left open in
// made-up observations is counted and ends the campaign with an error.

// seenOnce is an observation of two raw records of one key, in two partitions, the
// second a repeat of the first.
func seenOnce() *invariants.Observation {
	o := invariants.NewObservation()
	now := time.Now().UTC()
	o.Taken = now
	o.TopicIDs["raw"], o.CleanOf["raw"] = uuid.UUID{1}, "clean"
	for p, kind := range []invariants.Kind{invariants.Clean, invariants.Duplicates} {
		at := invariants.Place{Topic: "raw", Partition: int32(p)}
		o.Sent[at] = &invariants.Sent{Place: at, Message: invariants.Keyed("t:rest", "k", []byte("v")), Raw: now, At: now}
		o.Outputs = append(o.Outputs, outputOf(o.Sent[at], kind, now))
	}
	return o
}

func outputOf(s *invariants.Sent, kind invariants.Kind, first time.Time) *invariants.Output {
	r := &kgo.Record{Topic: string(kind), Partition: s.Place.Partition, Key: []byte(s.Key), Value: s.Value, Timestamp: s.Raw}
	for name, value := range map[string]string{
		"dedup-origin": s.Place.String(), "dedup-first-seen-at": first.Format(time.RFC3339Nano),
		"dedup-expires-at": first.Add(s.Window()).Format(time.RFC3339Nano),
	} {
		r.Headers = append(r.Headers, kgo.RecordHeader{Key: name, Value: []byte(value)})
	}
	return &invariants.Output{Kind: kind, Record: r, Origin: s.Place}
}

func counted(c *campaign, o *invariants.Observation) *verdict {
	v := &verdict{byStatus: map[string]int{}}
	c.lawOne(o, v)
	c.lawTwo(o, v)
	return v
}

func TestVerdictCounts(t *testing.T) {
	t.Parallel()
	v := counted(&campaign{}, seenOnce())
	require.NoError(t, v.err())
	require.Zero(t, v.lost+v.doubled)

	lost := seenOnce()
	lost.Outputs = lost.Outputs[:1]
	v = counted(&campaign{}, lost)
	require.Equal(t, 1, v.lost)
	require.ErrorContains(t, v.err(), "has 0 outputs")
	lost.Gone[invariants.Place{Topic: "raw", Partition: 1}] = true
	require.NoError(t, counted(&campaign{}, lost).err(), "in a recorded gap")

	twice := seenOnce()
	twice.Outputs = append(twice.Outputs, twice.Outputs[1])
	v = counted(&campaign{}, twice)
	require.Equal(t, 1, v.doubled)
	require.ErrorContains(t, v.err(), "has 2 outputs")

	both := seenOnce()
	s := both.Sent[invariants.Place{Topic: "raw", Partition: 1}]
	both.Outputs[1] = outputOf(s, invariants.Clean, s.At)
	v = counted(&campaign{}, both)
	require.Equal(t, 1, v.doubled)
	require.ErrorContains(t, v.err(), "within one window")
	require.Equal(t, 1, counted(&campaign{losses: 1}, both).doubled, "lost commits are no excuse")
}

// TestOpenTransactionIsFound: one that somebody has left open ends the campaign
// with an error; none does not.
func TestOpenTransactionIsFound(t *testing.T) {
	t.Parallel()
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "clean"))
	require.NoError(t, err)
	defer cluster.Close()
	cl, err := kgo.NewClient(kgo.SeedBrokers(cluster.ListenAddrs()...), kgo.TransactionalID("dedup-0-0"), kgo.DefaultProduceTopic("clean"))
	require.NoError(t, err)
	defer cl.Close()
	c := &campaign{s: &stage{admin: kadm.NewClient(cl)}}
	ask := func() *verdict {
		v := &verdict{}
		require.NoError(t, c.askTransactions(t.Context(), v))
		return v
	}
	require.NoError(t, ask().err())
	require.NoError(t, cl.BeginTransaction())
	require.NoError(t, cl.ProduceSync(t.Context(), kgo.StringRecord("v")).FirstErr())
	v := ask()
	require.Equal(t, 1, v.open)
	require.ErrorContains(t, v.err(), "dedup-0-0 is Ongoing")
	require.NoError(t, cl.EndTransaction(t.Context(), kgo.TryAbort))
	require.NoError(t, ask().err())
}

func TestTwoLiveRowsFailEvenAfterLostCommits(t *testing.T) {
	t.Parallel()
	services, err := devservices.Start(t.Context(), devservices.Options{})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, services.Close()) })
	db, err := pgx.Connect(t.Context(), services.PostgresURL)
	require.NoError(t, err)
	defer db.Close(t.Context())

	// The second row starts an hour after the first, which lives for a day unless it ends sooner.
	const rows = `drop table if exists pg_temp.dedup_ledger; create temp table dedup_ledger as
		select 1 h, 's' scope, 'k' key, 't' origin_topic, n origin_partition, 0 origin_offset, now() - interval '3 h' + n * interval '1 h' first_seen_at,
		       now() + interval '1 day' expires_at, null::timestamptz closed_at, null closed_by from generate_series(0, 1) n;
		update pg_temp.dedup_ledger set `
	for _, c := range []struct {
		change                        string
		losses, overlapping, replaced int
		fails                         bool
	}{
		{"closed_at = null", 1, 1, 0, true},
		{"closed_at = now(), closed_by = 'learned' where origin_partition = 1", 1, 1, 1, false},
		{"closed_at = now(), closed_by = 'learned' where origin_partition = 1", 0, 1, 1, true},
		{"expires_at = now() - interval '1 h' where origin_partition = 0", 1, 1, 0, false},
		{"expires_at = now() - interval '150 min' where origin_partition = 0", 0, 0, 0, false},
	} {
		_, err := db.Exec(t.Context(), rows+c.change)
		require.NoError(t, err)
		v := &verdict{}
		require.NoError(t, (&campaign{losses: c.losses}).judgeOverlaps(t.Context(), db, v))
		require.Equal(t, []any{c.overlapping, c.replaced, c.fails}, []any{v.overlapping, v.replaced, v.err() != nil}, "%+v", c)
	}
}

// TestWordIsTheTruth: what an operator says of a partition whose outputs are gone
// is what the reader has seen, with an offset if only a part was delivered.
func TestWordIsTheTruth(t *testing.T) {
	t.Parallel()
	at := func(offset int64) invariants.Place { return invariants.Place{Topic: "raw", Offset: offset} }
	c := &campaign{tail: &tail{gens: &generations{}, done: map[invariants.Place]int{at(0): 1, at(1): 1}}}
	for offset := range int64(4) {
		c.tail.kept = append(c.tail.kept, rawRecord{place: at(offset), epoch: 2})
	}
	for d, want := range map[int64]string{1: "committed", 2: "committed"} {
		word, err := c.word("raw", 0, spot{2, 0}, spot{2, d})
		require.NoError(t, err)
		require.Equal(t, []string{want}, word)
	}
	word, err := c.word("raw", 0, spot{2, 2}, spot{2, 4})
	require.NoError(t, err)
	require.Equal(t, []string{"aborted"}, word)
	word, err = c.word("raw", 0, spot{2, 1}, spot{2, 4})
	require.NoError(t, err)
	require.Equal(t, []string{"committed", "--resume-at", "2"}, word)
	c.tail.done[at(3)] = 1
	_, err = c.word("raw", 0, spot{2, 1}, spot{2, 4})
	require.ErrorContains(t, err, "record 3 has an output although the earlier 2 has none")
}

// TestAilments: what the doctor finds must not be, but what PostgreSQL's loss
// explains.
func TestAilments(t *testing.T) {
	t.Parallel()
	const said = "ok    kafka      3 brokers\nwarn  gaps       x\nFAIL  deep       t:f k was accepted twice within its window\n" +
		"FAIL  deep       and 2 more that were accepted twice\nFAIL  positions  raw/1: held\n                 repair: x\n2 failures, 0 warnings\n"
	require.Len(t, ailments(said, false), 3)
	require.Equal(t, []string{"FAIL  positions  raw/1: held"}, ailments(said, true))
}

// TestRecoveryTellsRawApart: what is waited for first is a record in raw behind the
// mark, then its output; only the latter is the filters' own time.
func TestRecoveryTellsRawApart(t *testing.T) {
	t.Parallel()
	at := invariants.Place{Topic: "raw"}
	recovery := func(ends, reached int64) (bool, error) {
		over, cancel := context.WithCancel(t.Context())
		cancel()
		c := &campaign{tail: &tail{ends: places{at: ends}, reached: places{at: reached}, waiting: map[chan struct{}]struct{}{}}}
		raw, err := c.recover(over, places{at: 5})
		return !raw.IsZero(), err
	}
	raw, err := recovery(5, 5)
	require.ErrorContains(t, err, "raw/0 is at 5, wanted behind 5")
	require.False(t, raw)
	raw, err = recovery(6, 5)
	require.ErrorContains(t, err, "raw/0 is at 5, wanted behind 5")
	require.True(t, raw)
	raw, err = recovery(6, 6)
	require.NoError(t, err)
	require.True(t, raw)
}
