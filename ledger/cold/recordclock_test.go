package cold_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
)

// stamped makes records of the key k under window_clock: record, with a window of an hour and
// timestamps in minutes after base.
func stamped(base time.Time, offset int64, minutes ...int) (all []rec) {
	for i, m := range minutes {
		all = append(all, rec{offset: offset + int64(i), key: "k", payload: "a", timed: true, time: base.Add(time.Duration(m) * time.Minute)})
	}
	return all
}

func lastWeek() time.Time { return time.Now().Add(-7 * 24 * time.Hour).Truncate(time.Millisecond) }

// originalOf is the model: it returns the accepted record that r is a duplicate of, or r. Of several
// matching keys the first decides, unless only a later one's record has the payload of r.
func originalOf(accepted []*ledger.Registration, r *ledger.Registration) *ledger.Registration {
	original := r
	for _, key := range r.Keys {
		var first *ledger.Registration
		for _, a := range accepted {
			if slices.Contains(a.Keys, key) && r.RecordTime.Sub(a.RecordTime) < key.Window && (first == nil || a.RecordTime.Before(first.RecordTime)) {
				first = a
			}
		}
		if first != nil && first.RecordTime.Sub(r.RecordTime) < key.Window {
			if first.PayloadSHA256 == r.PayloadSHA256 {
				return first
			}
			if original == r {
				original = first
			}
		}
	}
	return original
}

// Random records of three partitions, out of order and in chunks of any size, get the model's
// original. So do rules.Window, a redelivery, and a ledger that was recovered from the outputs.
func TestRecordClockFollowsTheModel(t *testing.T) {
	t.Parallel()
	for seed := range uint64(4) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			b, rng, base := setup(t), rand.New(rand.NewPCG(seed, 55)), lastWeek()
			sessions := []*session{b.session(1, 0), b.session(1, 1), b.session(1, 2)}
			var accepted []*ledger.Registration
			outputs, windows, minute := make([][]ledger.RecoveredOutput, 3), map[string][]rules.Window{}, make([]int, 3)
			for range 40 {
				records := make([][]rec, 3)
				for p, s := range sessions {
					for i := range rng.IntN(12) {
						minute[p] += rng.IntN(4 + 4*p)
						r := stamped(base, s.d.Offset+int64(i), minute[p]-rng.IntN(3)*rng.IntN(70))[0]
						r.key, r.payload = fmt.Sprint("k", rng.IntN(4)), fmt.Sprint(rng.IntN(2))
						if seed%2 == 1 && rng.IntN(2) == 0 {
							r.aliases = []string{fmt.Sprint("a", rng.IntN(3))}
						}
						records[p] = append(records[p], r)
					}
				}
				regs, first := chunkOf(sessions, records...).Registrations, b.registerAll(sessions, records...)
				for i := range regs {
					r, e := &regs[i], &first.Results[i].Entry
					want := originalOf(accepted, r)
					require.Equal(t, want.Origin, e.Origin, "%+v", r)
					if w := rules.WindowOf(r, first.Now); seed%2 == 0 {
						at, duplicate := w.Original(windows[e.Key])
						if require.Equal(t, want != r, duplicate); !duplicate {
							windows[e.Key] = slices.Insert(windows[e.Key], at, w)
						}
					}
					if want == r {
						accepted = append(accepted, r)
						outputs[r.Origin.Partition] = append(outputs[r.Origin.Partition], outputOf(r, e))
					}
				}
				if rng.IntN(3) == 0 {
					for i, again := range b.registerAll(sessions, records...).Results {
						requireSameVerdict(t, &regs[i], &first.Results[i], &again)
					}
				}
			}
			require.Greater(t, len(accepted), 40)
			require.Equal(t, b.one(`select sum(count) from dedup_hour where status <> 'NEW'`), b.one(`select sum(retry_count) from dedup_ledger`))
			const rows = `select string_agg(concat_ws(' ', key, first_seen_at, expires_at, window_end, record_time, origin_offset, closed_by), e'\n'
				order by key, first_seen_at) from dedup_ledger`
			restored := setup(t)
			for p := range sessions {
				restored.session(1, int32(p)).learn(sessions[p].d.Offset, 1, outputs[p]...)
			}
			require.Equal(t, b.one(rows), restored.one(rows))
		})
	}
}

func requireSameVerdict(t *testing.T, r *ledger.Registration, first, again *ledger.Result) {
	t.Helper()
	require.Equal(t, first.Entry.Origin, again.Entry.Origin, "%+v", r)
	require.Equal(t, first.Entry.WindowEnd, again.Entry.WindowEnd)
	require.Equal(t, first.Entry.FirstSeenAt, again.Entry.FirstSeenAt)
	require.Equal(t, first.Entry.ExpiresAt, again.Entry.ExpiresAt)
}

func outputOf(r *ledger.Registration, e *ledger.Entry) ledger.RecoveredOutput {
	o := ledger.RecoveredOutput{
		Verdict: ledger.New, Origin: r.Origin, TenantFlow: r.TenantFlow, Key: r.Keys[0], PayloadSHA256: r.PayloadSHA256,
		FirstSeenAt: e.FirstSeenAt, ExpiresAt: e.ExpiresAt, WindowEnd: e.WindowEnd, RecordTime: r.RecordTime,
	}
	for _, alias := range r.Keys[1:] {
		o.Aliases = append(o.Aliases, alias.Key)
	}
	return o
}

func TestARedeliveryKeepsItsVerdictAfterTheNextWindowHasBegun(t *testing.T) {
	t.Parallel()
	b, base := setup(t), lastWeek()
	s, records := b.session(1, 0), stamped(base, 0, 0, 59, 60, 61)
	records[2].payload, records[3].payload = "b", "b"
	want := []string{"NEW", "SEEN", "NEW", "SEEN"}
	require.Equal(t, want, s.run(records...))
	require.Equal(t, []string{"NEW"}, b.session(1, 1).run(stamped(base, 0, 120)...))
	require.Equal(t, want, s.take().run(records...))
	require.Equal(t, "1/0 1/0 0/0", b.counters("k"))

	// Another partition's window now lies between a duplicate and its original.
	s, early := s.take(), stamped(base, 4, -50)
	require.Equal(t, []string{"SEEN"}, s.run(early...))
	require.Equal(t, []string{"NEW"}, b.session(1, 2).run(stamped(base, 0, -70)...))
	require.Equal(t, []string{"SEEN"}, s.run(early...))
}

func TestUnusableTimestampsCountAsTheTimeOfFiltering(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s, now := b.session(1, 0), time.Now()
	var records []rec
	for i, at := range []time.Time{{}, time.UnixMilli(0), time.UnixMilli(-1), time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC), now.Add(48 * time.Hour)} {
		r := rec{offset: int64(2 * i), key: fmt.Sprint(i), payload: "a", timed: true, time: at}
		records = append(records, r)
		r.offset++
		records = append(records, r)
	}
	want := slices.Repeat([]string{"NEW", "SEEN"}, 5)
	b.setClock(now)
	require.Equal(t, want, s.run(records...))
	require.Equal(t, "5", b.one(`select count(*) from dedup_ledger where window_end = first_seen_at + interval '1h' and expires_at = window_end`))

	b.setClock(now.Add(2 * time.Hour))
	require.Equal(t, want, s.run(records...), "redelivered after the window")
	for i := range records {
		records[i].offset += 10
	}
	require.Equal(t, want, s.run(records...), "no key is held for ever")
}

func TestRowsOfTheLedgersClockMoveToTheRecords(t *testing.T) {
	t.Parallel()
	b, base := setup(t), lastWeek()
	s := b.session(1, 0)
	onLedgerClock := func(offset int64, minute int) []string {
		r := stamped(base, offset, minute)[0]
		r.timed = false
		return s.run(r)
	}
	require.Equal(t, []string{"NEW"}, onLedgerClock(0, 0))
	a := s.register(stamped(base, 1, 59, 60)...)
	require.Equal(t, []string{"SEEN", "NEW"}, s.verdicts(a, stamped(base, 1, 59, 60)...))
	require.True(t, a.Results[1].Succeeds)

	// During a rolling restart, another process is still on the ledger's clock.
	b.exec(`update dedup_scope set ledger_until = '-infinity'`)
	require.Equal(t, []string{"NEW"}, onLedgerClock(3, 200))
	require.Equal(t, []string{"SEEN", "NEW"}, s.run(stamped(base, 4, 259, 260)...))
}

func TestTheRecordThatReplacesAnOrphanStartsItsOwnWindow(t *testing.T) {
	t.Parallel()
	b, base := setup(t), lastWeek()
	s := b.session(1, 0)
	s.run(stamped(base, 0, 0, 200)...)
	s.gap(ledger.GapLogStart, 0, 2)
	records := stamped(base, 0, 50, 70, 110, 210)
	other := b.session(1, 1)
	a := other.register(records...)
	require.Equal(t, []string{"NEW", "SEEN", "NEW", "NEW"}, other.verdicts(a, records...))
	require.True(t, a.Results[0].Orphan)
}

func TestRecoveryClosesOnlyTheWindowThatOverlaps(t *testing.T) {
	t.Parallel()
	b, base := setup(t), lastWeek()
	s, lost := b.session(1, 0), b.session(1, 1)
	records := stamped(base, 0, 0, 70, 200)
	require.Equal(t, []string{"NEW", "NEW", "NEW"}, s.run(records...))
	r := lost.registration(stamped(base, 0, 60)[0])
	first := ago(time.Minute)
	lost.learn(1, 1, outputOf(&r, &ledger.Entry{FirstSeenAt: first, ExpiresAt: first.Add(time.Microsecond), WindowEnd: r.RecordTime.Add(time.Hour)}))
	require.Equal(t, []string{"NEW", "SEEN", "NEW"}, s.take().run(records...))
}

func TestCorrectionsAreCountedPerWindow(t *testing.T) {
	t.Parallel()
	s, records := setup(t).session(1, 0), stamped(lastWeek(), 0, 0, 1, 2, 60, 61, 62)
	for i := range records {
		records[i].payload, records[i].onDrift = []string{"a", "b", "b"}[i%3], ledger.DriftPass
	}
	for range 2 {
		require.Equal(t, slices.Repeat([]string{"NEW", "DRIFT correction", "DRIFT drift.repeated"}, 2), s.run(records...))
	}
}

func TestRequestsAndReopenUnderTheRecordClock(t *testing.T) {
	t.Parallel()
	b, now := setup(t), time.Now()
	s := b.session(1, 0)
	register := func(attempt string, r rec) []string {
		c := s.chunk(r)
		c.Registrations[0].Both, c.Registrations[0].Attempt = true, attempt
		a, err := b.l.Register(t.Context(), c)
		require.NoError(t, err)
		s.seq, s.d = a.Seqs[0], c.Advances[0].NewD
		return s.verdicts(a, r)
	}
	request := func(attempt string) []string {
		return b.asked(ask{scope: "t1:as2", key: "k", payload: "a", attempt: attempt, entry: "both"})
	}
	require.Equal(t, []string{"NEW"}, register("", stamped(now, 0, -500)[0]))
	require.Equal(t, []string{"NEW 0"}, request("one"), "the record's window is long over")

	// Three hours later the filter reaches a copy, and then the client's own record.
	b.setClock(now.Add(3 * time.Hour))
	require.Equal(t, []string{"SEEN"}, register("", stamped(now, 1, 1)[0]))
	require.Equal(t, []string{"NEW"}, register("gw/one", stamped(now, 2, 2)[0]))

	b.setClock(now.Add(4 * time.Hour))
	require.Equal(t, []string{"NEW"}, register("", stamped(now, 3, 210)[0]))
	require.Equal(t, []string{"SEEN 1"}, request("two"))
	b.exec(`update dedup_position set w_offset = d_offset`)
	require.Equal(t, "reopened", b.one(`select state from dedup_reopen(false, 'ann', 'sent in error', 't1:as2', 'k')`))
	b.setClock(now.Add(241 * time.Minute))
	require.Equal(t, []string{"NEW"}, register("", stamped(now, 4, 211)[0]))
}

func TestARecurringKeyReadsNoOldRows(t *testing.T) {
	t.Parallel()
	b, base := setup(t), time.Now().Add(-30*24*time.Hour)
	s, minutes := b.session(1, 0), make([]int, 500)
	for i := range minutes {
		minutes[i] = 60 * i
	}
	require.Equal(t, slices.Repeat([]string{"NEW"}, 500), s.run(stamped(base, 0, minutes...)...))
	require.Less(t, b.rowsRead(func() {
		require.Equal(t, []string{"SEEN", "NEW"}, s.run(stamped(base, 500, 60*500-1, 60*500)...))
	}), 10)
}
