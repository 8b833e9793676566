package cold_test

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

// unvacuumedMonth returns the current month's table, which autovacuum leaves alone.
func (b *bundle) unvacuumedMonth() string {
	month := b.one("select 'dedup_ledger' || to_char(now() at time zone 'UTC', '_YYYY_MM')")
	b.exec("alter table " + month + " set (autovacuum_enabled = off)")
	b.exec("alter index " + month + "_payload_bloom set (autosummarize = off)")
	return month
}

func TestSummarizerAddsFullRanges(t *testing.T) {
	t.Parallel()
	const rows, step = 20_000, 128
	b := setup(t)
	month := b.unvacuumedMonth()
	index := month + "_payload_bloom"
	summarize := b.l.Summarizer(step)
	// It also summarizes them, and takes back the last range.
	missingRanges := func() int {
		n, err := strconv.Atoi(b.one("select brin_summarize_new_values($1::text::regclass)", index))
		require.NoError(t, err)
		b.exec("select brin_desummarize_range($1::text::regclass, pg_relation_size($2::text::regclass) / 8192 - 1)", index, month)
		return n
	}
	keepsUp := func(why string) {
		b.exec(fillMonthSQL, rows)
		require.NoError(t, summarize(t.Context()), why)
		require.Contains(t, []int{1, 2, 3}, missingRanges(), why)
	}
	keepsUp("a new month")
	keepsUp("more rows")

	b.exec(fillMonthSQL, rows)
	vacuum := b.held("lock table " + month + " in share update exclusive mode")
	require.NoError(t, summarize(t.Context()), "it does not wait")
	require.NoError(t, vacuum.Rollback(t.Context()))
	keepsUp("what the lock held up")

	b.exec("delete from " + month)
	b.exec("vacuum " + month)
	b.exec("select brin_desummarize_range($1::text::regclass, page) from generate_series(0, 10000, 64) page", index)
	keepsUp("a month that has shrunk, as after a restore")

	b.exec("vacuum " + month)
	summarize = b.l.Summarizer(step)
	keepsUp("a new process after a vacuum")

	b.exec("drop index " + index)
	b.exec(fillMonthSQL, rows)
	require.NoError(t, summarize(t.Context()), "a month with a B-tree")
}

func TestSummarizeLocksOnlyMonths(t *testing.T) {
	t.Parallel()
	b := setup(t)
	_, err := b.held("select").Exec(t.Context(), "select dedup_summarize_1('dedup_position', 0, 64)")
	require.ErrorContains(t, err, "42809")
}
