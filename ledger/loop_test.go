package ledger_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

var noon = time.Date(2026, 11, 30, 12, 0, 0, 0, time.UTC)

func minutes(n int) time.Time { return noon.Add(time.Duration(n) * time.Minute) }

// resent is a key whose row was made days ago.
func resent(change func(*ledger.Resent)) ledger.Resent {
	r := ledger.Resent{Scope: "acme:as2", Key: "k", Flow: "as2", First: minutes(-9999), Last: noon, Count: 500}
	change(&r)
	return r
}

// TestJudgeLoops: of one look at noon, for a threshold of 20.
func TestJudgeLoops(t *testing.T) {
	t.Parallel()
	first := minutes(-9999)
	told := func(marks ...ledger.Mark) *ledger.Watched {
		return &ledger.Watched{Scope: "acme:as2", Key: "k", Flow: "as2", First: first, Since: minutes(-90), Marks: marks}
	}
	untold := func(marks ...ledger.Mark) *ledger.Watched {
		w := told(marks...)
		w.Since = time.Time{}
		return w
	}
	for _, c := range []struct {
		what     string
		before   *ledger.Watched
		now      ledger.Resent
		loop     bool
		repeats  int64
		interval time.Duration
		fresh    bool
		watched  bool
	}{
		{"one sighting short", nil, resent(func(r *ledger.Resent) { r.Events = 19 }), false, 0, 0, false, true},
		{
			"enough sightings", nil, resent(func(r *ledger.Resent) {
				r.Events = 20
				r.Oldest = minutes(-38)
				r.Newest = noon
			}),
			true, 20, 2 * time.Minute, true, true,
		},
		{
			"told before", told(), resent(func(r *ledger.Resent) {
				r.Events = 20
				r.Oldest = minutes(-38)
				r.Newest = noon
			}),
			true, 20, 2 * time.Minute, false, true,
		},
		{"half as often is told on", told(), resent(func(r *ledger.Resent) {
			r.Events = 10
			r.Oldest = minutes(-54)
			r.Newest = noon
		}), true, 10, 6 * time.Minute, false, true},
		{"half as often was no loop", nil, resent(func(r *ledger.Resent) { r.Events = 10 }), false, 0, 0, false, true},
		{"less than half ends it", told(), resent(func(r *ledger.Resent) { r.Events = 9 }), false, 0, 0, false, true},
		{"a row of this hour counts whole", nil, resent(func(r *ledger.Resent) { r.First, r.Count = minutes(-40), 20 }), true, 20, 2 * time.Minute, true, true},
		{"many repeats, all of long ago", nil, resent(func(r *ledger.Resent) { r.Last = minutes(-61) }), false, 0, 0, false, false},
		{"only counted, by a count of an hour ago", untold(ledger.Mark{At: minutes(-60), Count: 460}), resent(func(*ledger.Resent) {}), true, 40, 90 * time.Second, true, true},
		{"counted before the hour", untold(ledger.Mark{At: minutes(-120), Count: 10}, ledger.Mark{At: minutes(-60), Count: 485}), resent(func(*ledger.Resent) {}), false, 0, 0, false, true},
		{"the oldest count is younger than an hour", untold(ledger.Mark{At: minutes(-10), Count: 480}, ledger.Mark{At: minutes(-5), Count: 490}), resent(func(*ledger.Resent) {}), true, 20, 30 * time.Second, true, true},
		{"another row of the key", told(ledger.Mark{At: minutes(-60), Count: 0}), resent(func(r *ledger.Resent) { r.First, r.Count = minutes(-600), 30 }), false, 0, 0, false, true},
		{"the count fell, as the ledger was put back", told(ledger.Mark{At: minutes(-60), Count: 900}), resent(func(*ledger.Resent) {}), false, 0, 0, false, true},
	} {
		t.Run(c.what, func(t *testing.T) {
			t.Parallel()
			var before []ledger.Watched
			if c.before != nil {
				before = append(before, *c.before)
			}
			loops, watch := ledger.JudgeLoops(noon, 20, before, []ledger.Resent{c.now})
			require.Equal(t, c.loop, len(loops) == 1)
			require.Equal(t, c.watched, len(watch) == 1)
			if !c.loop {
				return
			}
			require.Equal(t, c.repeats, loops[0].Duplicates)
			require.Equal(t, c.interval, loops[0].Interval)
			require.Equal(t, c.fresh, loops[0].Fresh)
			since := noon
			if !c.fresh {
				since = minutes(-90)
			}
			require.Equal(t, since, watch[0].Since)
		})
	}
}

// TestALoopThatOutlivesItsSightings: a copy every 2 minutes for 6 hours, of which
// the first 100 are kept. It is told once, and ends within the hour after.
func TestALoopThatOutlivesItsSightings(t *testing.T) {
	t.Parallel()
	var watch []ledger.Watched
	var told, began, ended int
	for minute := range 600 {
		now := minutes(minute)
		r := resent(func(r *ledger.Resent) {
			r.First, r.Count, r.Last = minutes(-10), int64(min(minute, 360)/2), minutes(min(minute, 360)/2*2)
		})
		kept := min(r.Count, 100)
		r.Events = max(0, kept-int64(max(0, minute-60)/2))
		r.Oldest, r.Newest = now.Add(-time.Hour), now
		loops, after := ledger.JudgeLoops(now, 20, watch, []ledger.Resent{r})
		watch = after
		for _, l := range loops {
			if l.Fresh {
				told, began = told+1, minute
			}
			ended = minute
		}
		for _, w := range watch {
			require.LessOrEqual(t, len(w.Marks), 14)
		}
	}
	require.Equal(t, 1, told)
	require.InDelta(t, 40, began, 1)
	require.InDelta(t, 405, ended, 10, "the last copy came at 360; half as often is a loop still")
	require.Empty(t, watch)
}

// TestWatchedAreBounded: those that are told are kept rather than others.
func TestWatchedAreBounded(t *testing.T) {
	t.Parallel()
	var seen []ledger.Resent
	for i := range 3 * ledger.MaxWatched {
		seen = append(seen, resent(func(r *ledger.Resent) {
			r.Key = minutes(i).Format(time.RFC3339)
			r.Events = int64(19 + i%3)
			r.Oldest = noon
			r.Newest = noon
		}))
	}
	loops, watch := ledger.JudgeLoops(noon, 20, nil, seen)
	require.Len(t, loops, 2*ledger.MaxWatched)
	require.Len(t, watch, ledger.MaxWatched)
	for _, w := range watch {
		require.False(t, w.Since.IsZero())
	}
}

// TestJudgeStorms: five times the share of its own week, from 100 repeats on.
func TestJudgeStorms(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		what  string
		h     ledger.FlowHours
		told  bool
		storm bool
	}{
		{"five times", ledger.FlowHours{Duplicates: 100, All: 1000, EarlierDuplicates: 2000, Were: 100_000}, false, true},
		{"just below", ledger.FlowHours{Duplicates: 100, All: 1001, EarlierDuplicates: 2000, Were: 100_000}, false, false},
		{"few repeats", ledger.FlowHours{Duplicates: 99, All: 99, EarlierDuplicates: 0, Were: 100_000}, false, false},
		{"none before", ledger.FlowHours{Duplicates: 100, All: 100_000, EarlierDuplicates: 0, Were: 100_000}, false, true},
		{"no week before", ledger.FlowHours{Duplicates: 5000, All: 5000}, false, false},
		{"many repeats are usual", ledger.FlowHours{Duplicates: 900, All: 1000, EarlierDuplicates: 90_000, Were: 100_000}, false, false},
		{"half of it, told before", ledger.FlowHours{Duplicates: 50, All: 1000, EarlierDuplicates: 2000, Were: 100_000}, true, true},
		{"half of it", ledger.FlowHours{Duplicates: 50, All: 1000, EarlierDuplicates: 2000, Were: 100_000}, false, false},
		{"less than half of it, told before", ledger.FlowHours{Duplicates: 49, All: 1000, EarlierDuplicates: 2000, Were: 100_000}, true, false},
	} {
		t.Run(c.what, func(t *testing.T) {
			t.Parallel()
			c.h.TenantFlow = "acme:as2"
			var told []string
			if c.told {
				told = []string{"acme:as2"}
			}
			storms, fresh := ledger.JudgeStorms(told, []ledger.FlowHours{c.h})
			require.Equal(t, c.storm, len(storms) == 1)
			require.Equal(t, c.storm && !c.told, len(fresh) == 1)
		})
	}
}
