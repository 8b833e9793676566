package cold_test

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger/cold"
)

// unvacuumedMonth returns the current month's table, which autovacuum leaves alone.
func (b *bundle) unvacuumedMonth() string {
	month := b.one("select 'dedup_ledger' || to_char(now() at time zone 'UTC', '_YYYY_MM')")
	b.exec("alter table " + month + " set (autovacuum_enabled = off)")
	return month
}

// pagesSearched returns how many of a month's pages a search for an absent value reads.
func (b *bundle) pagesSearched(month, indexed string) int {
	b.Helper()
	// A parallel scan reports only the pages that its leader read.
	tx := b.held("set local enable_seqscan = off; set local enable_bitmapscan = on; set local max_parallel_workers_per_gather = 0")
	var plan []struct {
		Plan struct {
			Pages *int `json:"Lossy Heap Blocks"`
		}
	}
	require.NoError(b, tx.QueryRow(b.Context(), "explain (analyze, format json) select from "+month+" where "+indexed+" = 'absent!'").Scan(&plan))
	require.NoError(b, tx.Rollback(b.Context()))
	require.NotNil(b, plan[0].Plan.Pages)
	return *plan[0].Plan.Pages
}

// Each fill adds about 600 pages, and a step takes two ranges of 64.
const (
	bloomFill   = 20_000
	bloomRanges = 2
	bloomLag    = (bloomRanges + 1) * 64
)

func TestSummarizeKeepsUp(t *testing.T) {
	t.Parallel()
	b := setup(t)
	month := b.unvacuumedMonth()
	searched := func() int { return b.pagesSearched(month, "substr(payload_sha256, 1, 7)") }
	keepsUp := func(why string) {
		b.exec(fillMonthSQL, bloomFill)
		require.Greater(t, searched(), 2*bloomLag, why)
		require.NoError(t, b.l.Summarize(t.Context(), bloomRanges), why)
		require.Less(t, searched(), bloomLag, why)
		require.GreaterOrEqual(t, searched(), 64, "the last range has no summary")
	}
	b.exec(fillMonthSQL, bloomFill)
	b.exec("analyze " + month)
	keepsUp("rows from before the first call")
	keepsUp("more rows")

	b.exec(fillMonthSQL, bloomFill)
	vacuum := b.held("lock table " + month + " in share update exclusive mode")
	require.NoError(t, b.l.Summarize(t.Context(), bloomRanges), "it does not wait")
	require.NoError(t, vacuum.Rollback(t.Context()))
	keepsUp("what the lock held up")

	b.exec("update dedup_bloom set pages = 1000000")
	keepsUp("progress from a dump of a larger table")

	b.exec("reindex index " + month + "_payload_bloom")
	b.exec("select dedup_summarize($1)", bloomRanges) // notes the new index
	require.Equal(t, "false", b.one("select dedup_summarize($1)", bloomRanges+1), "a rebuilt index is complete")
	keepsUp("after a rebuild")
	b.exec("vacuum " + month)
	b.exec("reindex index " + month + "_payload_bloom")
	b.exec(fillMonthSQL, bloomFill)
	b.exec("analyze " + month)
	keepsUp("rows that came during a rebuild")
	require.Equal(t, b.one("select count(*) from pg_class where relname like '%_payload_bloom'"), b.one("select count(*) from dedup_bloom"))

	b.ensure(cold.Upkeep{PayloadAll: true})
	b.exec(fillMonthSQL, bloomFill)
	require.NoError(t, b.l.Summarize(t.Context(), bloomRanges), "a month with a B-tree")
}

func TestSummarizeRepairsAnInterruptedSummary(t *testing.T) {
	t.Parallel()
	for name, interrupted := range map[string]string{
		"its own":    "dedup_summarize(" + strconv.Itoa(bloomRanges) + ")",
		"a vacuum's": "brin_summarize_new_values(oid) from pg_class where relname = 'dedup_ledger' || to_char(now() at time zone 'UTC', '_YYYY_MM') || '_payload_bloom'",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setup(t)
			month := b.unvacuumedMonth()
			const indexed = "public.failing(payload_sha256)"
			b.exec(`create function failing(p bytea) returns bytea language plpgsql immutable as
				$$ begin assert current_setting('test.fail', true) is distinct from 'on'; return p; end $$;
				drop index ` + month + `_payload_bloom;
				create index ` + month + `_payload_bloom on ` + month + ` using brin
				(` + indexed + ` bytea_bloom_ops (n_distinct_per_range = 2400, false_positive_rate = 0.0001)) with (pages_per_range = 64)`)
			require.NoError(t, b.l.Summarize(t.Context(), bloomRanges))
			b.exec(fillMonthSQL, bloomFill)
			tx := b.held("set local test.fail = on")
			_, err := tx.Exec(t.Context(), "select "+interrupted)
			require.ErrorContains(t, err, "P0004")
			require.NoError(t, tx.Rollback(t.Context()))
			b.exec("analyze " + month)
			b.exec("select brin_summarize_new_values($1::text::regclass)", month+"_payload_bloom")
			require.Positive(t, b.pagesSearched(month, indexed), "PostgreSQL does not repair it")

			require.NoError(t, b.l.Summarize(t.Context(), bloomRanges))
			require.Zero(t, b.pagesSearched(month, indexed))
		})
	}
}

// A search reads the whole index, often from disk.
func TestTwoSummariesShareAnIndexPage(t *testing.T) {
	t.Parallel()
	b := setup(t)
	month := b.unvacuumedMonth()
	const overhead = 3 // the metapage, the range map and an odd summary
	dense := func(why string) {
		require.NoError(t, b.l.Summarize(t.Context(), bloomRanges))
		require.Less(t, b.pagesSearched(month, "substr(payload_sha256, 1, 7)"), bloomLag, why)
		require.LessOrEqual(t, b.pagesOf(month+"_payload_bloom"), b.pagesOf(month)/64/2+overhead, why)
	}
	b.exec(fillMonthSQL, 3*bloomFill)
	b.exec("analyze " + month)
	dense("the index of a new month")
	b.exec("drop index " + month + "_payload_bloom")
	b.ensure(cold.Upkeep{})
	dense("the index that Ensure builds")
}

func (b *bundle) pagesOf(relation string) int {
	b.Helper()
	pages, err := strconv.Atoi(b.one("select pg_relation_size($1::text) / 8192", relation))
	require.NoError(b, err)
	return pages
}
