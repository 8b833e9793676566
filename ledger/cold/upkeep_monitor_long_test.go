//go:build long

package cold_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger/cold"
)

// TestTheLookOutReadsLittle: of fifteen months of sightings an hour, or what is
// open, and of the accounts no more than their key leads to.
func TestTheLookOutReadsLittle(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for i := range 15 {
		b.exec(`select dedup_month(date_trunc('month', now(), 'UTC') + interval '14 days' - make_interval(months => $1))`, i)
	}
	b.exec(`insert into dedup_sighting (seen_at, row_first_seen_at, origin_gate, scope, key, status, state, payload_sha256, flow)
		select clock_timestamp() - i * interval '2 minutes', now(), 1, 't' || i % 50 || ':as2', 'k' || i % 1000,
		       case when i % 1000 = 0 then 'DRIFT' else 'SEEN' end, case when i % 1000 = 0 then 'open' end, '\x00', 'as2'
		from generate_series(1, 100000) i where clock_timestamp() - i * interval '2 minutes' > now() - interval '400 days'`)
	b.exec(`insert into dedup_hour (hour, count, bytes, scope, status)
		select date_trunc('hour', now(), 'UTC') - h * interval '1 hour', 200, 1, 't' || s || ':as2', status
		from generate_series(0, 700) h, generate_series(1, 30) s, unnest(array['NEW', 'SEEN']) status`)
	b.exec(`insert into dedup_ledger (h, first_seen_at, last_seen_at, expires_at, origin_gate, scope, key, payload_sha256, hash_mode, flow)
		select i, now() - i % 400 * interval '1 day', now(), now() + interval '1 day', 3, 't1:as2', 'k' || i, sha256(''), 'raw', 'as2' from generate_series(1, 20000) i`)
	b.exec("vacuum analyze")
	now := b.now()
	hour := now.Truncate(time.Hour)

	plan := b.explain(cold.ResentSQL, now.Add(-time.Hour), now, 20, 1000)
	require.NotContains(t, plan, "Seq Scan")
	require.Contains(t, plan, "seen_at_idx")
	require.Empty(t, b.others("dedup_sighting", plan, now.Add(-time.Hour), now), plan)

	plan = b.explain(cold.ResentRowsSQL, []string{"t1:as2"}, []string{"k7"}, []int64{7}, []time.Time{now.AddDate(0, 0, -7)})
	require.NotContains(t, plan, "Seq Scan")
	run := 0
	for line := range strings.Lines(plan) {
		if strings.Contains(line, "dedup_ledger_2") && !strings.Contains(line, "never executed") {
			run++
		}
	}
	require.Equal(t, 1, run, "the month of the row alone: %s", plan)

	plan = b.explain(cold.OpenItemsSQL)
	require.NotContains(t, plan, "Seq Scan")
	require.NotContains(t, plan, "rows=1000 loops", "what is not open is not read")

	plan = b.explain(cold.FlowHoursSQL, hour, hour.Add(-time.Hour), hour.AddDate(0, 0, -7), 0.5, 100.0, 200)
	require.NotContains(t, plan, "Seq Scan")
	require.Contains(t, plan, "dedup_hour_pkey")
	require.Contains(t, plan, "dedup_hour_time", "idle flows are not read")
}
