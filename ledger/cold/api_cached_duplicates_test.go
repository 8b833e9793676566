package cold_test

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
	"dedupledger/ledger/cold"
)

// firstSeen is that of the latest row of a key.
func (b *bundle) firstSeen(key string) (first time.Time) {
	b.Helper()
	require.NoError(b, b.admin.QueryRow(b.Context(), `select max(first_seen_at) from dedup_ledger where key = $1`, key).Scan(&first))
	return first.UTC()
}

// repeated are n repeats of the latest row of a key, of which more were only counted.
func (b *bundle) repeated(key string, n, more int) ledger.DuplicatedRow {
	r := ledger.DuplicatedRow{
		Key: ledger.Key{Scope: "t1:api", Key: key}, FirstSeenAt: b.firstSeen(key), PayloadSHA256: sha256.Sum256([]byte("a")),
	}
	for i := range n {
		r.Lines = append(r.Lines, ledger.DuplicateLine{
			At: r.FirstSeenAt.Add(time.Duration(i) * time.Microsecond), TenantFlow: "t1:api",
			Client: "gw", Attempt: fmt.Sprintf("hot-%s-%d", key, i), Source: "as4-gw", Count: 1, Bytes: 10,
		})
	}
	if more > 0 {
		r.Lines = append(r.Lines, ledger.DuplicateLine{At: r.FirstSeenAt, TenantFlow: "t1:other", Count: int64(more), Bytes: int64(10 * more)})
	}
	return r
}

// books are what a flush moves: counters of the key, sightings and accounts.
func (b *bundle) books(key string) string {
	b.Helper()
	return b.counters(key) + "; " + b.one(`select count(*) from dedup_event where key = $1`, key) + "; " + b.hours()
}

// TestRepeat: repeats that Redis answered are counted, once however often their flush
// comes, and PostgreSQL goes on counting behind them.
func TestRepeat(t *testing.T) {
	t.Parallel()
	b := setup(t)
	require.Equal(t, []string{"NEW 0", "NEW 0"}, b.asked(ask{key: "k", payload: "a", attempt: "1"}, ask{key: "n", payload: "a", attempt: "1"}))
	f := &ledger.DuplicateFlush{Process: uuid.New(), Number: 1, Rows: []ledger.DuplicatedRow{b.repeated("k", 3, 4), b.repeated("n", 1, 0)}}
	a, err := b.l.CountDuplicates(t.Context(), f)
	require.NoError(t, err)
	require.Equal(t, []int64{7, 1}, a.Retry)
	require.False(t, a.Again)
	require.WithinDuration(t, b.firstSeen("k"), a.Now, time.Minute)
	want := "7/0; 3; t1:api NEW 2, t1:api SEEN 4, t1:other SEEN 4"
	require.Equal(t, want, b.books("k"))
	require.Equal(t, "hot-k-0 as4-gw api SEEN null", b.one(`select concat_ws(' ', origin_attempt, source_service, flow, status, coalesce(state, 'null'))
		from dedup_sighting where key = 'k' order by seen_at limit 1`))
	require.Equal(t, "40", b.one(`select bytes from dedup_hour where scope = 't1:other'`))

	for range 2 { // its answer was lost
		a, err = b.l.CountDuplicates(t.Context(), f)
		require.NoError(t, err)
		require.True(t, a.Again)
		require.Equal(t, want, b.books("k"))
	}
	require.Equal(t, []string{"DRIFT 8"}, b.asked(ask{key: "k", payload: "b", attempt: "-2"}))
}

// Without the number of the flush, it would count twice: the negative control.
func TestRepeatNumbered(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.asked(ask{key: "k", payload: "a", attempt: "1"})
	f := &ledger.DuplicateFlush{Process: uuid.New(), Number: 1, Rows: []ledger.DuplicatedRow{b.repeated("k", 1, 0)}}
	for want := 1; want <= 3; want++ {
		f.Number = int64(want)
		a, err := b.l.CountDuplicates(t.Context(), f)
		require.NoError(t, err)
		require.Equal(t, []int64{int64(want)}, a.Retry)
	}
	f.Number = 2 // one that its sender gave up, late
	a, err := b.l.CountDuplicates(t.Context(), f)
	require.NoError(t, err)
	require.True(t, a.Again)
	require.Equal(t, "3/0", b.counters("k"))
}

// One flush sent by several at once, as after a lost connection, counts once.
func TestRepeatAtOnce(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.asked(ask{key: "k", payload: "a", attempt: "1"})
	f := &ledger.DuplicateFlush{Process: uuid.New(), Number: 1, Rows: []ledger.DuplicatedRow{b.repeated("k", 2, 0)}}
	var wg sync.WaitGroup
	for range 8 {
		wg.Go(func() {
			_, err := b.l.CountDuplicates(t.Context(), f)
			require.NoError(t, err)
		})
	}
	wg.Wait()
	require.Equal(t, "2/0; 2; t1:api NEW 1, t1:api SEEN 2", b.books("k"))
}

// A row that was withdrawn meanwhile, one that is gone and a key that got another row:
// the accounts and sightings are kept, no counter moves and no row is made.
func TestRepeatOfWhatIsGone(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for _, key := range []string{"closed", "gone", "again"} {
		b.asked(ask{key: key, payload: "a", attempt: "1"})
	}
	rows := []ledger.DuplicatedRow{b.repeated("closed", 1, 0), b.repeated("gone", 1, 0), b.repeated("again", 1, 0)}
	_, err := b.l.Withdraw(t.Context(), ledger.Withdrawal{Key: rows[0].Key, Client: "gw", Attempt: "1"})
	require.NoError(t, err)
	b.exec(`delete from dedup_ledger where key = 'gone'`)
	_, err = b.l.Withdraw(t.Context(), ledger.Withdrawal{Key: rows[2].Key, Client: "gw", Attempt: "1"})
	require.NoError(t, err)
	require.Equal(t, []string{"NEW 0"}, b.asked(ask{key: "again", payload: "a", attempt: "2"}))

	a, err := b.l.CountDuplicates(t.Context(), &ledger.DuplicateFlush{Process: uuid.New(), Number: 1, Rows: rows})
	require.NoError(t, err)
	require.Equal(t, []int64{0, 0, 0}, a.Retry)
	require.Equal(t, "0/0 0/0; 1; t1:api NEW 4, t1:api SEEN 3", b.books("again"))
	require.Equal(t, "0/0; 1; t1:api NEW 4, t1:api SEEN 3", b.books("closed"))
	require.Equal(t, "0", b.one(`select count(*) from dedup_ledger where key = 'gone'`))
	require.Equal(t, []string{"NEW 0"}, b.asked(ask{key: "closed", payload: "a", attempt: "-3"}))
}

// Repeats by an alias count at the row of the primary key, with those of that.
func TestRepeatOfAnAlias(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.asked(ask{key: "k", payload: "a", attempt: "1"}, ask{key: "alias", payload: "a", attempt: "1"})
	b.exec(`update dedup_ledger set alias_of = 'k', first_seen_at = (select first_seen_at from dedup_ledger where key = 'k') where key = 'alias'`)
	a, err := b.l.CountDuplicates(t.Context(), &ledger.DuplicateFlush{
		Process: uuid.New(), Number: 1,
		Rows: []ledger.DuplicatedRow{b.repeated("k", 1, 0), b.repeated("alias", 2, 0)},
	})
	require.NoError(t, err)
	require.Equal(t, []int64{3, 3}, a.Retry)
	require.Equal(t, "3/0", b.counters("k"))
	require.Equal(t, "0/0", b.counters("alias"))
	require.Equal(t, "k alias alias", b.one(`select distinct row_key || ' ' || matched || ' ' || reason from dedup_sighting where key = 'alias'`))
}

// Sightings end at the bound, over flushes and what PostgreSQL answered itself.
func TestRepeatKeeps(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.l = b.open(cold.Config{KeepPerKey: 4})
	require.Equal(t, []string{"NEW 0", "SEEN 1"}, b.asked(ask{key: "k", payload: "a", attempt: "1"}, ask{key: "k", payload: "a", attempt: "-2"}))
	f := &ledger.DuplicateFlush{Process: uuid.New(), Number: 1, Rows: []ledger.DuplicatedRow{b.repeated("k", 2, 0)}}
	for range 3 {
		_, err := b.l.CountDuplicates(t.Context(), f)
		require.NoError(t, err)
		f.Number++
	}
	require.Equal(t, "7/0; 4; t1:api NEW 1, t1:api SEEN 7", b.books("k"))
}

// What the tables do not take is refused whole, and has written nothing.
func TestRepeatRejected(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.asked(ask{key: "k", payload: "a", attempt: "1"})
	row := b.repeated("k", 2, 0)
	row.Lines[1].Source = strings.Repeat("x", 41)
	f := &ledger.DuplicateFlush{Process: uuid.New(), Number: 1, Rows: []ledger.DuplicatedRow{row}}
	_, err := b.l.CountDuplicates(t.Context(), f)
	require.ErrorIs(t, err, ledger.ErrRejected)
	require.Equal(t, "0/0; 0; t1:api NEW 1", b.books("k"))
	row.Lines[1].Source = ""
	a, err := b.l.CountDuplicates(t.Context(), f)
	require.NoError(t, err)
	require.Equal(t, []int64{2}, a.Retry)
}

// Numbers of processes that ended long ago go when a process begins.
func TestRepeatForgetsProcesses(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.asked(ask{key: "k", payload: "a", attempt: "1"})
	flush := func() {
		_, err := b.l.CountDuplicates(t.Context(), &ledger.DuplicateFlush{Process: uuid.New(), Number: 1, Rows: []ledger.DuplicatedRow{b.repeated("k", 1, 0)}})
		require.NoError(t, err)
	}
	flush()
	b.exec(`update dedup_flush set flushed_at = flushed_at - interval '31 days'`)
	flush()
	require.Equal(t, "1", b.one(`select count(*) from dedup_flush`))
}
