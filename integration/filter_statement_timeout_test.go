package integration

import (
	"fmt"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

const shortTimeouts = "DEDUP_POSTGRES_STATEMENT_TIMEOUT=2s"

// slowRows delays the insert of each ledger row that matches.
func (b *bundle) slowRows(t *testing.T, match string, seconds float64) {
	t.Helper()
	b.asOwner(t, fmt.Sprintf(`create function slow_row() returns trigger language plpgsql as $$ begin perform pg_sleep(%g); return new; end $$;
		create trigger slow_row before insert on dedup_ledger for each row when (%s) execute function slow_row()`, seconds, match))
}

// One tenant's records take 4 s together, twice the statement timeout.
//
//suite:full
func TestChunkThatTimesOutIsSplit(t *testing.T) {
	t.Parallel()
	const records = 200
	b := newBundle(t, setup{Partitions: 2})
	b.slowRows(t, `new.scope = 'acme:edifact'`, 0.02)
	b.produce(t, append(distinctOrders("a", records), in(1, order("beta:edifact", "1", 5))...)...)
	f := b.launch(t, 0, oneSession, shortTimeouts, "DEDUP_POSTGRES_LOCK_TIMEOUT=1s")
	f.awaitLog(t, "exceeded postgres.statement_timeout")
	b.check(t)
	require.True(t, ask[bool](t, b, `select min(first_seen_at) filter (where scope = 'beta:edifact') < max(first_seen_at) from dedup_ledger`),
		"the other tenant does not wait for the whole backlog")
	require.Contains(t, f.text(t), "acme:edifact")
	require.NotContains(t, f.text(t), "PostgreSQL is unavailable")
}

//suite:full
func TestRecordThatTimesOutBlocksOnlyItsPartition(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 2})
	b.slowRows(t, `new.scope = 'acme:edifact'`, 60)
	b.produce(t, distinctOrders("a", 3)...)
	f := b.launch(t, 0, oneSession, shortTimeouts, "DEDUP_POSTGRES_LOCK_TIMEOUT=1s")
	require.Contains(t, f.awaitHeld(t, b.raw[0]+"/0", "timeout"), "offset 0 within postgres.statement_timeout")
	for n := range 3 {
		b.produce(t, in(1, order("beta:edifact", strconv.Itoa(n), 5))...)
	}
	b.awaitSQL(t, `select w_offset = 3 from dedup_position where partition = 1`)
	b.asOwner(t, `create or replace function slow_row() returns trigger language plpgsql as $$ begin return new; end $$`)
	b.check(t)
}

//suite:full
func TestRecoveryThatTimesOutIsSplit(t *testing.T) {
	t.Parallel()
	b, pg := bundleOnOwnPostgres(t, setup{Partitions: 1})
	f := b.start(t, 0, oneSession)
	backup := b.copyData(t, pg)
	b.produce(t, distinctOrders("a", 120)...)
	b.awaitDrained(t)
	f.term(t)
	b.putBack(t, pg, backup)
	b.slowRows(t, "true", 0.02)
	b.produce(t, distinctOrders("a", 120)...)
	b.launch(t, 0, oneSession, shortTimeouts, "DEDUP_POSTGRES_LOCK_TIMEOUT=1s").awaitLog(t, "saving recovered rows exceeded")
	b.check(t)
}
