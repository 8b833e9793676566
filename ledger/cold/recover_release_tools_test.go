//go:build tools

package cold_test

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/state"
	"dedupledger/internal/dev/released"
	"dedupledger/ledger"
	"dedupledger/ledger/cold"
)

var recoverySeeds = flag.Uint64("recovery-seeds", 2, "the histories that TestRecoveryEqualsTheOneOutputAtATime draws")

// Release 0.9.0 recovered one output at a time. Its functions are the reference for those that take a batch at once.
func TestRecoveryEqualsTheOneOutputAtATime(t *testing.T) {
	t.Parallel()
	reference := withReopenedEarlierRows(t, recoveryOfRelease(t, released.V090))
	for seed := range *recoverySeeds {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			compareRecoveries(t, seed, reference)
		})
	}
}

// recoveryOfRelease returns the source of a release's dedup_learn and its own steps.
func recoveryOfRelease(t *testing.T, release released.Release) (functions []string) {
	t.Helper()
	functions = []string{referenceOutputSQL}
	dir := t.TempDir()
	require.NoError(t, release.Unpack(t.Context(), dir))
	for _, pattern := range []string{"dedup_learn_*.sql", "dedup_displace_*.sql", "dedup_early_duplicates_*.sql"} {
		files, err := filepath.Glob(filepath.Join(dir, "migrations", "current", "recover", pattern))
		require.NoError(t, err)
		require.NotEmpty(t, files)
		for _, file := range files {
			text, err := os.ReadFile(file)
			require.NoError(t, err)
			functions = append(functions, withTodaysNames(string(text)))
		}
	}
	return functions
}

// The argument of the release's steps.
const referenceOutputSQL = `
create type reference_output as (
    line integer, topic uuid, partition integer, epoch integer, "offset" bigint,
    status text, reason text, observed boolean, account text, source text,
    scope text, key text, h bigint, aliases text[], alias_h bigint[], matched text,
    bytes bigint, payload bytea, mode text, canonical bytea,
    first_seen_at timestamptz, expires_at timestamptz, record_time timestamptz, window_end timestamptz
)`

// withTodaysNames takes the numbers out of the names of functions and types.
func withTodaysNames(sql string) string {
	sql = strings.ReplaceAll(sql, "dedup_output_1", "reference_output")
	return regexp.MustCompile(`\b(dedup_[a-z_]+)_[0-9]+\b`).ReplaceAllString(sql, "$1")
}

// withReopenedEarlierRows corrects the release, which left an earlier row of a reopened key open.
func withReopenedEarlierRows(t *testing.T, functions []string) []string {
	t.Helper()
	const (
		sameRow    = `(a.detail->>'firstSeenAt')::timestamptz = o.first_seen_at`
		earlierRow = `(a.detail->>'firstSeenAt')::timestamptz > o.first_seen_at and a.at < o.expires_at`
	)
	i := slices.IndexFunc(functions, func(text string) bool { return strings.Contains(text, sameRow) })
	require.GreaterOrEqual(t, i, 0)
	functions[i] = strings.Replace(functions[i], sameRow, "("+sameRow+" or "+earlierRow+")", 1)
	return functions
}

func compareRecoveries(t *testing.T, seed uint64, reference []string) {
	// The ledgers' clock is ahead, so that no trigger takes an event for a late one on a slow machine.
	now := time.Now().Add(time.Hour).Truncate(time.Second)
	history := drawHistory(seed, now, 900)
	batches := history.batches()
	receipts := decideOn(t, batches, now)
	sentAgain := [][]rec{history.sentAgain(0, 30), history.sentAgain(0, 30), history.sentAgain(0, 10)}

	want, got := newRecovering(t, reference, now), newRecovering(t, nil, now)
	for _, r := range []*recovering{want, got} {
		r.repeat(receipts)
		r.registerUnaware(sentAgain)
	}
	for n, batch := range batches {
		want.recover(batch)
		got.recover(batch)
		require.Empty(t, linesOnlyIn(want.contents(), got.contents()), "after batch %d", n)
	}

	for _, reached := range []string{
		`dedup_ledger where closed_by = 'learned' and window_end is null`,
		`dedup_ledger where closed_by = 'learned' and window_end is not null`,
		`dedup_ledger where closed_by = 'learned' and origin_partition = 9`,
		`dedup_ledger where closed_by = 'reopened'`,
		`dedup_ledger where alias_of is not null`,
		`dedup_ledger where document_kind = 'file.copy'`,
		`dedup_sighting where row_key is not null`,
		`dedup_sighting where reason = 'correction'`,
		`dedup_sighting where reason = 'drift.rejected'`,
		`dedup_sighting where state = 'dismissed'`,
		`dedup_sighting where delivered_as = 'equal'`,
	} {
		require.NotEqual(t, "0", got.one(`select count(*) from `+reached), "the history has no case of %s", reached)
	}
	require.Equal(t, "0", got.one(`select count(*) from dedup_ledger where scope = $1 and origin_partition = 1`, erasedScope))
}

// decideOn makes operators' decisions on the ledger that will be lost, and returns their receipts.
func decideOn(t *testing.T, batches []ledger.RecoveryBatch, now time.Time) []state.Decision {
	lost := newRecovering(t, nil, now)
	for _, batch := range batches {
		lost.recover(batch)
	}
	lost.exec(`select dedup_give_back(false, 'erp', 'outage', scope, key, first_seen_at,
		dedup_delivery(origin_topic, origin_partition, origin_offset, first_seen_at), 'raw-1/0/' || origin_offset, false)
		from dedup_ledger where alias_of is null and origin_offset % 3 = 0`)
	lost.exec(`insert into dedup_action (actor, kind, scope, key, reason, detail)
		select 'maria', 'reopen', scope, key, 'wrong', jsonb_build_object('outcome', 'done', 'firstSeenAt', first_seen_at, 'expiresAt', expires_at)
		from dedup_ledger where alias_of is null and origin_offset % 7 = 1`)
	lost.exec(`insert into dedup_action (actor, kind, scope, key, place, reason, detail)
		select 'maria', 'dismiss', scope, key, concat_ws('/', 'raw-1', origin_partition, origin_offset), 'checked',
		       jsonb_build_object('origin', concat_ws('/', 'kafka:' || origin_topic, origin_partition, 0, origin_offset))
		from dedup_sighting where state = 'open' and origin_offset % 4 = 0`)

	tenant, _, _ := strings.Cut(erasedScope, ":")
	erasure := state.Decision{ID: uuid.New(), Kind: "tenant.erase", At: now, Actor: "maria", Target: tenant}
	return append(lost.receipts(), erasure)
}

// recovering is a restored ledger whose clock moves only between batches.
type recovering struct {
	*bundle
	now      time.Time
	sessions [drawnPartitions]*session
}

func newRecovering(t *testing.T, functions []string, now time.Time) *recovering {
	r := &recovering{bundle: newDatabase(t, template.Copy), now: now}
	for _, function := range functions {
		r.exec(function)
	}
	r.setClock(now)
	r.exec(strings.Replace(r.one(`select pg_get_functiondef('dedup_learn'::regproc)`), "clock_timestamp()", "public.test_now()", 1))

	r.l = r.open(cold.Config{KeepPerKey: 3})
	for partition := range r.sessions {
		r.sessions[partition] = r.session(1, int32(partition))
	}
	return r
}

// registerUnaware adds what was registered after the loss: on another partition, on one whose
// records then fell into a gap, and under the first offsets of one that is recovered.
func (r *recovering) registerUnaware(records [][]rec) {
	orphans := r.session(1, 8)
	orphans.register(records[0]...)
	r.exec(`insert into dedup_gap (found_at, topic_id, partition, from_epoch, from_offset, to_epoch, to_offset, kind)
		select $1, topic_id, partition, 0, 0, 0, d_offset, 'no_output' from dedup_position where partition = 8`, r.now)

	r.tick()
	r.session(1, 9).register(records[1]...)
	r.tick()
	r.sessions[0].register(records[2]...)
}

func (r *recovering) tick() {
	r.now = r.now.Add(time.Second)
	r.setClock(r.now)
}

func (r *recovering) recover(batch ledger.RecoveryBatch) {
	r.tick()
	batch.Token = r.sessions[batch.Partition.Partition].claim
	batch.Outputs = ledger.Outputs{"clean": {0: batch.To.Offset}}
	_, _, err := r.l.Recover(r.Context(), &batch)
	require.NoError(r, err)
}

// contentsSQL leaves out the columns that hold a random ID, a serial number or the real time.
const contentsSQL = `
select 'row ' || to_jsonb(x)::text from dedup_ledger x
union all select 'event ' || (to_jsonb(x) - 'action')::text || (action is null) from dedup_event x
union all select 'waiting ' || to_jsonb(x)::text from dedup_waiting x
union all select 'hour ' || to_jsonb(x)::text from dedup_hour x
union all select concat_ws(' ', 'handled', scope, hour, kind, sum(count)) from dedup_handled group by scope, hour, kind
union all select 'changed day ' || day from dedup_day_change where day < public.test_now() - interval '3 days'
union all select concat_ws(' ', 'scope', scope, gate, max_window, ledger_until) from dedup_scope
union all select 'gap ' || (to_jsonb(x) - '{id,action}'::text[])::text from dedup_gap x
union all select 'action ' || (to_jsonb(x) - '{id,at}'::text[])::text from dedup_action x
union all select 'decision ' || (to_jsonb(x) - 'item_action')::text from dedup_decision x where kind <> 'position.open'
union all select concat_ws(' ', 'position', partition, d_epoch, d_offset, w_epoch, w_offset, outputs) from dedup_position`

func (r *recovering) contents() []string {
	rows, err := r.admin.Query(r.Context(), contentsSQL)
	require.NoError(r, err)
	lines, err := pgx.CollectRows(rows, pgx.RowTo[string])
	require.NoError(r, err)
	return lines
}
