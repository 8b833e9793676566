package cold_test

import (
	"fmt"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/hung"
	"dedupledger/ledger"
)

// $1 scopes, and $3 open items in each of the last $2 months. A tenth belong to the tenant "slow".
const ignoredQueueSQL = `
with scopes as (insert into dedup_scope (scope, gate, max_window) select 'other' || i || ':as2', 1, 3600 from generate_series(1, $1) i)
insert into dedup_sighting (seen_at, row_first_seen_at, origin_gate, origin_offset, scope, flow, key, status, state, reason, payload_sha256, canonical_sha256, hash_mode)
select at, at, 1, i, case when i % 10 = 0 then 'slow' else 'other' || i end || ':as2', 'as2', m || '/' || i, 'DRIFT', 'open', 'drift.reverted',
       sha256((m || 'raw' || i)::bytea), sha256((m || 'body' || i)::bytea), 'body'
from generate_series(0, $2 - 1) m, generate_series(1, $3) i, lateral (select now() - make_interval(months => m) as at) x`

// pagesRead counts the buffers of the ledger's tables and indexes that do asks for.
func (b *bundle) pagesRead(do func()) int {
	b.Helper()
	read := func() int {
		n, err := strconv.Atoi(b.one(`select sum(pg_stat_get_blocks_fetched(oid)) from pg_class where relname like 'dedup%'`))
		require.NoError(b, err)
		return n
	}
	var before int
	b.rowsRead(func() {
		before = read()
		do()
	})
	return read() - before
}

func (b *bundle) withoutAutovacuum() {
	b.exec(`do $$ declare t regclass; begin for t in select oid from pg_class where relkind = 'r' and relname like 'dedup%' loop
		execute format('alter table %s set (autovacuum_enabled = off)', t); end loop; end $$`)
}

// pagesPerDocument registers documents, their copies and their changes in a hub of some size.
func pagesPerDocument(t *testing.T, scopes, months, items int) map[string]int {
	t.Helper()
	const documents = 500
	b := setup(t)
	for m := range months {
		b.exec(`select dedup_month(now() - make_interval(months => $1))`, m)
	}
	b.withoutAutovacuum()
	b.exec(ignoredQueueSQL, scopes, months, items)
	s, pages := b.session(1, 0), map[string]int{}
	for _, step := range []struct{ name, scope, payload, verdict string }{
		{"new", "t1:as2", "a", "NEW"},
		{"copy", "t1:as2", "a", "SEEN"},
		{"correction", "t1:as2", "b", "DRIFT correction"},
		{"new beside its tenant's queue", "slow:as2", "a", "NEW"},
	} {
		records := make([]rec, documents)
		for i := range records {
			n := strconv.Itoa(i)
			records[i] = rec{
				offset: s.d.Offset + int64(i), scope: step.scope, key: n, aliases: []string{"document:" + n}, window: 90 * 24 * time.Hour,
				payload: step.payload + n, mode: "body", canon: n + step.payload, onDrift: ledger.DriftPass,
			}
		}
		pages[step.name] = b.pagesRead(func() { require.Equal(t, step.verdict, s.run(records...)[0]) }) / documents
	}
	return pages
}

//suite:full
func TestRegisteringIgnoresTheHubsWidthAndAge(t *testing.T) {
	t.Parallel()
	small := pagesPerDocument(t, 200, 5, 0)
	for axis, large := range map[string]map[string]int{
		"100 times the scopes":            pagesPerDocument(t, 20_000, 5, 0),
		"84 months with an ignored queue": pagesPerDocument(t, 200, 84, 200),
	} {
		pages := fmt.Sprintf("pages per document: %v; with %s: %v", small, axis, large)
		t.Log(pages)
		for path := range small {
			require.Positive(t, small[path])
			require.LessOrEqual(t, large[path], 2*small[path], pages)
		}
	}
}

func TestWaitingHashesFollowTheOpenItems(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.exec(ignoredQueueSQL, 1, 1, 30)
	for _, change := range []string{
		`update dedup_sighting set canonical_sha256 = sha256('same') where scope = 'slow:as2'`,
		`update dedup_sighting set state = 'dismissed' where origin_offset <= 10`,
		`update dedup_sighting set state = 'open' where origin_offset = 1`,
		`update dedup_sighting set status = 'INVALID' where origin_offset = 11`,
		`update dedup_sighting set seen_at = seen_at + interval '1 month' where origin_offset = 12`,
		`delete from dedup_sighting where origin_offset in (2, 20)`,
	} {
		b.exec(change)
		require.Equal(t, b.one(`select string_agg(x::text, ' ' order by x) from (select seen_at, split_part(scope, ':', 1), canonical_sha256, status = 'DRIFT'
			from dedup_sighting where state = 'open') x`), b.one(`select string_agg(x::text, ' ' order by x) from dedup_waiting x`), change)
	}
}

func TestDuplicatesOfManyScopesShareTransactions(t *testing.T) {
	t.Parallel()
	const scopes = 1000
	b := setup(t)
	b.exec(ignoredQueueSQL, scopes, 0, 0)
	r := ledger.NewDuplicateBuffer(ledger.DuplicateBufferConfig{Cold: b.l, Every: time.Hour, Early: scopes})
	for i := range scopes {
		scope := fmt.Sprintf("other%d:as2", i+1)
		r.Take(&ledger.CacheEntry{Scope: scope, Key: "k", FirstSeenAt: time.Now()}, &ledger.Request{TenantFlow: scope}, time.Now())
	}
	require.Eventually(t, func() bool { return r.Stats().Flushed == scopes }, hung.Limit, 5*time.Millisecond)
	require.NoError(t, r.Close(t.Context()))
	require.Equal(t, "1000 in 2", b.one(`select (select sum(count) from dedup_hour) || ' in ' || sum(number) from dedup_flush`))
}

func TestAFewKeysAreFlushedEarlyButALoopIsSummedUp(t *testing.T) {
	t.Parallel()
	b, now := setup(t), time.Now()
	r := ledger.NewDuplicateBuffer(ledger.DuplicateBufferConfig{Cold: b.l, Every: time.Hour, EarlyKeys: 2})
	for _, key := range append(slices.Repeat([]string{"loop"}, 500), "other") {
		r.Take(&ledger.CacheEntry{Scope: "t1:as2", Key: key, FirstSeenAt: now}, &ledger.Request{TenantFlow: "t1:as2"}, now)
	}
	require.Eventually(t, func() bool { return r.Stats().Flushed == 501 }, hung.Limit, 5*time.Millisecond)
	require.NoError(t, r.Close(t.Context()))
	require.Equal(t, "1", b.one(`select sum(number) from dedup_flush`))
}
