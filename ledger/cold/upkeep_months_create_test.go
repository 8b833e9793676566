package cold_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/hung"
	"dedupledger/ledger"
	"dedupledger/ledger/cold"
)

func (b *bundle) closedMonth(name string) {
	b.Helper()
	b.exec(`select dedup_month($1::text::timestamptz)`, name+"-15")
}

// ensuring is a run of Ensure beside the test.
type ensuring struct {
	ended sync.WaitGroup
	said  sync.Map
	done  *ledger.Ensured
	err   error
}

func (b *bundle) startEnsure(ctx context.Context, u cold.Upkeep) *ensuring {
	e, c := &ensuring{}, cold.Config{URL: b.url("dedup_owner")}
	u.Say = func(format string, args ...any) { e.said.Store(fmt.Sprintf(format, args...), true) }
	e.ended.Go(func() { e.done, e.err = cold.Ensure(ctx, c, u) })
	return e
}

func (e *ensuring) awaitLine(t testing.TB, line string) {
	t.Helper()
	require.Eventually(t, func() bool { _, said := e.said.Load(line); return said }, hung.Limit, 5*time.Millisecond, line)
}

func (e *ensuring) result(t testing.TB) *ledger.Ensured {
	t.Helper()
	e.ended.Wait()
	require.NoError(t, e.err)
	return e.done
}

func (b *bundle) ensure(u cold.Upkeep) *ledger.Ensured {
	b.Helper()
	return b.startEnsure(b.Context(), u).result(b)
}

// heldUpBuild starts Ensure and returns when its build of 2001-01 waits for a writer.
func (b *bundle) heldUpBuild(ctx context.Context) (e *ensuring, release func()) {
	b.Helper()
	writer := b.held("lock table dedup_ledger_2001_01 in row exclusive mode")
	e = b.startEnsure(ctx, cold.Upkeep{Every: 20 * time.Millisecond})
	e.awaitLine(b, fmt.Sprint("2001-01: waiting for writers before build, held up by the transaction of server process ", writer.Conn().PgConn().PID()))
	return e, func() { require.NoError(b, writer.Rollback(b.Context())) }
}

// listing is state and index of each month, as the role that may only read sees them.
func (b *bundle) listing() string {
	b.Helper()
	all, err := cold.ListMonths(b.Context(), cold.Config{URL: b.url("dedup_read")})
	require.NoError(b, err)
	states := make([]string, len(all))
	for i, m := range all {
		states[i] = fmt.Sprint(m.State, " ", m.PrefixIndex)
	}
	return strings.Join(states, ", ")
}

// Closed months get an index, unless somebody has made one or they are leaving; the
// others only on demand.
func TestEnsureIndexes(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for _, m := range []string{"2001-01", "2001-02", "2001-03"} {
		b.closedMonth(m)
	}
	b.interruptDetach("dedup_ledger_2001_01")
	b.exec("create index on dedup_ledger_2001_02 (scope, key, first_seen_at)")
	done := b.ensure(cold.Upkeep{Ahead: 4})
	require.Equal(t, []string{"2001-03", "2001-02"}, done.Indexed)
	require.Equal(t, "null", b.one("select to_regclass('dedup_ledger_2001_02_prefix')"))
	require.Len(t, done.Made, 1)
	require.Equal(t, "detaching no, closed yes, closed yes, current no"+strings.Repeat(", ready no", 4), b.listing())
	require.Len(t, b.ensure(cold.Upkeep{IndexAll: true}).Indexed, 5)
	require.Empty(t, b.ensure(cold.Upkeep{}).Indexed)
	require.Equal(t, "detaching no, closed yes, closed yes, current yes"+strings.Repeat(", ready yes", 4), b.listing())
}

// In the middle of a build keys are registered, the month's counters move and months
// are made; a second run waits, and leaves the unfinished index alone.
func TestEnsureBesideOthers(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.closedMonth("2001-01")
	first, release := b.heldUpBuild(t.Context())
	second := b.startEnsure(t.Context(), cold.Upkeep{})
	second.awaitLine(t, "another `dedup months ensure` is running: waiting for it to end")

	require.Equal(t, []string{"NEW", "SEEN"}, b.session(1, 0).run(rec{offset: 0, key: "k"}, rec{offset: 1, key: "k"}))
	b.exec("update dedup_ledger_2001_01 set retry_count = retry_count + 1")
	_, err := b.l.EnsureMonths(t.Context(), 6)
	require.NoError(t, err)

	release()
	require.Equal(t, []string{"2001-01"}, first.result(t).Indexed)
	require.Empty(t, second.result(t).Indexed)
	require.Empty(t, second.result(t).Dropped)
}

func TestEnsureRepairsAnInterruptedBuild(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.closedMonth("2001-01")
	ctx, interrupt := context.WithCancel(t.Context())
	e, release := b.heldUpBuild(ctx)
	interrupt()
	e.ended.Wait()
	require.ErrorIs(t, e.err, context.Canceled)
	require.ErrorContains(t, e.err, "run `dedup months ensure` again")
	require.Eventually(t, func() bool {
		return b.one("select count(*) from pg_stat_progress_create_index where datname = current_database()") == "0"
	}, hung.Limit, 5*time.Millisecond, "the server gives the build up")
	release()
	require.Regexp(t, "^closed unfinished,", b.listing())

	done := b.ensure(cold.Upkeep{})
	require.Equal(t, [][]string{{"2001-01"}, {"2001-01"}}, [][]string{done.Dropped, done.Indexed})
	require.Regexp(t, "^closed yes,", b.listing())
	require.Equal(t, "0", b.one("select count(*) from pg_index where not indisvalid"))
}

// The registration keeps its plans, and may make them while a month is empty. With a
// prefix index to choose it must still probe for keys, and never walk a scope.
func TestAPrefixIndexIsNotWalkedByRegistrations(t *testing.T) {
	t.Parallel()
	const rounds, chunk = 30, 100
	for _, statistics := range []string{"select", "analyze dedup_ledger"} {
		b := setup(t)
		b.ensure(cold.Upkeep{IndexAll: true})
		b.exec(statistics)
		b.l.Close()
		b.l = b.open(cold.Config{MaxConns: 1})
		s := b.session(1, 0)
		for round := range rounds {
			records := make([]rec, chunk)
			for i := range records {
				records[i] = rec{offset: int64(round*chunk + i), key: fmt.Sprint(round, "/", i)}
			}
			records[0].key = "repeated"
			if round%2 == 1 {
				records[1].aliases = []string{"alias"}
			}
			s.run(records...)
			b.asked(ask{key: fmt.Sprint(round), attempt: "a"})
			b.asked(ask{key: fmt.Sprint(round), attempt: "b"})
		}
		b.l.Close() // a server process reports its counts when it ends
		require.Eventually(t, func() bool {
			return b.one("select count(*) from pg_stat_activity where datname = current_database() and usename = 'dedup_app'") == "0"
		}, hung.Limit, 5*time.Millisecond)
		const read = "select sum(idx_tup_read) from pg_stat_user_indexes where relname like 'dedup_ledger%'"
		require.Equal(t, "true", b.one("select ("+read+") between 1 and $1", rounds*chunk), "%s index entries read after %q", b.one(read), statistics)
	}
}
