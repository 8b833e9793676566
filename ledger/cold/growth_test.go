package cold_test

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/feature/audit/explain"
	"dedupledger/ledger"
	"dedupledger/ledger/cold"
)

// The paths work on this many windows of a key.
const growthWindows = 10

// recurring is a ledger in which a key and its alias come back every hour.
type recurring struct {
	*session
	base time.Time
	hour int
}

// next returns the records of n more windows. Each has an original, a copy, a copy by the alias
// and a changed payload.
func (r *recurring) next(n int, onDrift ledger.OnDrift) (all []rec) {
	for ; n > 0; n, r.hour = n-1, r.hour+1 {
		m := 60 * r.hour
		w := stamped(r.base, r.d.Offset+int64(len(all)), m, m+1, m+2, m+3)
		w[2].key, w[3].payload = "other", "b"
		for i := range w {
			w[i].aliases, w[i].onDrift, w[i].mode, w[i].canon = []string{"document:a"}, onDrift, "body", w[i].payload
		}
		all = append(all, w...)
	}
	return all
}

// tuplesRead counts the rows, events and index entries that do reads.
func (b *bundle) tuplesRead(do func()) int {
	b.Helper()
	read := func() int {
		n, err := strconv.Atoi(b.one(`select sum(pg_stat_get_tuples_returned(oid)) from pg_class where relname ~ '^dedup_(ledger|sighting|pack|waiting)'`))
		require.NoError(b, err)
		return n
	}
	var before int
	b.rowsRead(func() { // which waits for the servers' counts
		before = read()
		do()
	})
	return read() - before
}

// readsByPath runs each path on a key that has had a number of windows.
func readsByPath(t *testing.T, history int) map[string]int {
	t.Helper()
	b := setup(t)
	b.unvacuumedMonth() // a vacuum's scans would be counted
	r := &recurring{session: b.session(1, 0), base: time.Now().Add(-60 * 24 * time.Hour).Truncate(time.Second)}
	for records := range slices.Chunk(r.next(history, ledger.DriftPass), 400) {
		b.setClock(time.Now().Add(-3 * time.Hour))
		r.run(records...)
	}
	b.setClock(time.Now())
	b.exec(`analyze dedup_ledger, dedup_sighting, dedup_pack`) // at a fixed point, and not whenever autovacuum comes by
	r.session = b.session(1, 1)
	records, reads := r.next(growthWindows, ledger.DriftReview), map[string]int{}
	want := slices.Repeat([]string{"NEW", "SEEN", "SEEN alias", "DRIFT hash.body"}, growthWindows)
	var answer *ledger.Answer
	for _, path := range []string{"register", "redeliver"} {
		reads[path] = b.tuplesRead(func() { answer = r.register(records...) })
		require.Equal(t, want, r.verdicts(answer, records...))
	}
	reads["explain"] = b.tuplesRead(func() {
		r.explain(t.Context(), 1, 0, ledger.New)
		r.explain(t.Context(), 1, 3, ledger.Drift)
		r.explain(t.Context(), 1, 6, ledger.Seen)
	})
	release := r.releaseOf(records[3], "")
	release.FirstSeenAt, release.Document.Keys = answer.Results[3].Entry.FirstSeenAt, []string{"k", "document:a"}
	reads["release"] = b.tuplesRead(func() { require.Empty(t, b.release(release)) })
	b.setClock(time.Now())
	reads["register after a release"] = b.tuplesRead(func() { require.Equal(t, want, r.run(r.next(growthWindows, ledger.DriftReview)...)) })
	reads["recover"] = b.tuplesRead(r.recoverNext)
	b.exec(`update dedup_position set w_offset = d_offset`)
	reads["replay"] = b.tuplesRead(func() { r.replay(t.Context(), records) })
	var purged int64
	reads["purge"] = b.tuplesRead(func() { purged = r.purgeFirstPages(t.Context()) })
	require.GreaterOrEqual(t, purged, int64(5*growthWindows))
	reads["purge"] = reads["purge"] * 5 * growthWindows / int(purged)
	return reads
}

func (r *recurring) explain(ctx context.Context, partition int32, offset int64, want ledger.Verdict) {
	in := explain.Inspector{Ledger: r.b.l}
	at := ledger.RecordAddress{Topic: r.key.Topic, Partition: partition, Offset: offset}
	report, err := in.Inspect(ctx, tenants{"*"}, at, ledger.Span{})
	require.NoError(r.b, err)
	got, _ := report.Verdict()
	require.Equal(r.b, want, got)
	require.NotEmpty(r.b, report.Events)
	byKey, err := r.b.l.At(ctx, &ledger.AtQuery{Tenants: tenants{"*"}, Address: at, Keys: []ledger.Key{{Scope: report.Scope, Key: "k"}, {Scope: report.Scope, Key: "other"}}})
	require.NoError(r.b, err)
	require.Equal(r.b, 1, len(byKey.Rows)+len(byKey.Events))
}

func (r *recurring) replay(ctx context.Context, records []rec) {
	verdicts, err := cold.ActionStore{Ledger: r.b.l}.Verdicts(ctx, r.chunk(records...).Registrations, r.base)
	require.NoError(r.b, err)
	for i, v := range verdicts {
		require.Equal(r.b, []ledger.Verdict{ledger.New, ledger.Seen, ledger.Seen, ledger.Drift}[i%4], v.Verdict)
	}
}

// recoverNext restores further windows. One copy in each lies in a partition that is recovered first.
func (r *recurring) recoverNext() {
	early, first := r.b.session(1, 2), ago(time.Minute)
	outputs, records := map[*session][]ledger.RecoveredOutput{}, r.next(growthWindows, ledger.DriftReview)
	for i, record := range records {
		s := []*session{r.session, early, r.session, r.session}[i%4]
		reg, at := s.registration(record), first.Add(time.Duration(i/4)*time.Microsecond)
		o := outputOf(&reg, &ledger.Entry{FirstSeenAt: at, ExpiresAt: at.Add(time.Microsecond)})
		o.Verdict, o.Matched = []ledger.Verdict{ledger.New, ledger.Seen, ledger.Seen, ledger.Drift}[i%4], []string{2: "document:a", 3: ""}[i%4]
		if o.Verdict == ledger.New {
			o.WindowEnd = record.time.Add(time.Hour)
		}
		outputs[s] = append(outputs[s], o)
	}
	for _, s := range []*session{early, r.session} {
		s.learn(records[len(records)-1].offset+1, 0, outputs[s]...)
	}
}

// purgeFirstPages takes one step in each table, and returns how much it has deleted.
func (r *recurring) purgeFirstPages(ctx context.Context) (deleted int64) {
	store := cold.PurgeStore{Ledger: r.b.l}
	require.NoError(r.b, store.CaughtUp(ctx, "dedup", time.Now()))
	tables, err := store.Tables(ctx)
	require.NoError(r.b, err)
	for _, table := range tables {
		step, err := store.Purge(ctx, table, 0, 1, map[string]int64{"t1:as2": 3600})
		require.NoError(r.b, err)
		deleted += step.Rows + step.Events
	}
	return deleted
}

// Whoever adds a path that looks up a key adds it to readsByPath.
//
//suite:full
func TestNoPathReadsAKeysHistory(t *testing.T) {
	t.Parallel()
	short, long := readsByPath(t, growthWindows), readsByPath(t, 100*growthWindows)
	for path := range short {
		t.Run(path, func(t *testing.T) {
			t.Parallel()
			reads := fmt.Sprintf("%d tuples read, and %d with 100 times the history", short[path], long[path])
			t.Log(reads)
			require.Positive(t, short[path])
			require.LessOrEqual(t, long[path], 3*short[path], reads)
		})
	}
}
