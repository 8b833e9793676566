package cold_test

import (
	"slices"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

// queued is the row of an attempt that was told NEW so long ago, for an hour.
func (b *bundle) queued(key, attempt string, ago time.Duration) ledger.Queued {
	b.Helper()
	now, err := b.l.Clock(b.Context())
	require.NoError(b, err)
	c, first := ask{key: key, payload: "a", attempt: attempt}.call(), now.Postgres.Add(-ago)
	return ledger.Queued{
		TenantFlow: c.TenantFlow, Source: c.SourceService,
		Scope: c.TenantFlow, Key: key, Origin: c.Origin, PayloadSHA256: c.PayloadSHA256, HashMode: c.HashMode,
		FirstSeenAt: first, ExpiresAt: first.Add(time.Hour),
	}
}

// drains requires a state, and that the row changes nothing when it comes again.
func (b *bundle) drains(row ledger.Queued, want ledger.Drained) ledger.CacheEntry {
	b.Helper()
	const books = `select (select count(*) from dedup_ledger) || ' ' || (select sum(count) from dedup_hour)`
	a, err := b.l.Drain(b.Context(), []ledger.Queued{row})
	require.NoError(b, err)
	require.Equal(b, want, a.States[0])
	before := b.one(books)
	again, err := b.l.Drain(b.Context(), []ledger.Queued{row})
	require.NoError(b, err)
	require.Equal(b, ledger.DrainKnown, again.States[0])
	require.Equal(b, before, b.one(books))
	return a.Entries[0]
}

func TestDrain(t *testing.T) {
	t.Parallel()
	b := setup(t)
	row := b.queued("k", "1", time.Minute)
	require.Equal(t, row.CacheEntry, b.drains(row, ledger.DrainEntered))
	require.Equal(t, "2 3600", b.one(`select gate || ' ' || max_window from dedup_scope`))
	require.Equal(t, row.CacheEntry, b.drains(b.queued("k", "1", 0), ledger.DrainKnown), "the same attempt, claimed anew")
	require.Equal(t, row.CacheEntry, b.drains(b.queued("k", "2", 0), ledger.DrainDoubled))
	require.Equal(t, "2", b.one(`select origin_attempt from dedup_ledger where closed_by = $1 and closed_at = first_seen_at`, ledger.ClosedDoubled))
	require.Equal(t, []string{"NEW 0 again", "SEEN 1"}, b.asked(ask{key: "k", payload: "a", attempt: "1"}, ask{key: "k", payload: "a", attempt: "3"}))
}

// A row that waited is judged by its own time, and overlaps no other.
func TestDrainLate(t *testing.T) {
	t.Parallel()
	b := setup(t)
	ended := b.queued("k", "1", 70*time.Minute)
	b.drains(ended, ledger.DrainEntered)
	require.Equal(t, ended.ExpiresAt, b.drains(b.queued("k", "2", 20*time.Minute), ledger.DrainEntered).FirstSeenAt)
	b.drains(b.queued("k", "3", 70*24*time.Hour), ledger.DrainEntered) // in a month that is not there
	b.drains(b.queued("k", "4", 80*time.Minute), ledger.DrainDoubled)
}

// Who was told SEEN by PostgreSQL gets no row by a claim of which it never heard: the next
// copy would be SEEN of a message that nobody has.
func TestDrainOfARepeat(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.asked(ask{key: "k", payload: "a", attempt: "1"})
	claim := b.queued("k", "2", 0)
	require.Equal(t, []string{"SEEN 1"}, b.asked(ask{key: "k", payload: "a", attempt: "2"}))
	_, err := b.l.Withdraw(t.Context(), ledger.Withdrawal{Key: ledger.Key{Scope: "t1:api", Key: "k"}, Client: "gw", Attempt: "1"})
	require.NoError(t, err)
	require.True(t, b.drains(claim, ledger.DrainKnown).Closed)
	require.Equal(t, []string{"NEW 0"}, b.asked(ask{key: "k", payload: "a", attempt: "3"}))
}

// BenchmarkDrain: a chunk of new rows, and a flush of one repeat of each.
func BenchmarkDrain(b *testing.B) {
	bundle := setup(b)
	rows := slices.Repeat([]ledger.Queued{bundle.queued("", "1", 0)}, ledger.MaxChunk)
	b.Run("rows", func(b *testing.B) {
		for b.Loop() {
			for i := range rows {
				rows[i].Key = uuid.NewString()
			}
			_, err := bundle.l.Drain(b.Context(), rows)
			require.NoError(b, err)
		}
	})
	flush := ledger.DuplicateFlush{Process: uuid.New()}
	for i := range rows {
		r := &rows[i]
		flush.Rows = append(flush.Rows, ledger.DuplicatedRow{
			Key: ledger.Key{Scope: r.Scope, Key: r.Key}, FirstSeenAt: r.FirstSeenAt, PayloadSHA256: r.PayloadSHA256,
			Lines: []ledger.DuplicateLine{{At: r.FirstSeenAt, TenantFlow: r.TenantFlow, Client: "gw", Attempt: "2", Count: 1}},
		})
	}
	b.Run("repeats", func(b *testing.B) {
		for b.Loop() {
			flush.Number++
			_, err := bundle.l.CountDuplicates(b.Context(), &flush)
			require.NoError(b, err)
		}
	})
}
