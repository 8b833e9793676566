package integration

import (
	"context"
	"strconv"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"
)

func TestLockedScopeStopsOnlyItsPartitions(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 2})
	f := b.start(t, 0, "DEDUP_PROCESSOR_SESSIONS=1")
	send := func(n int) {
		id := strconv.Itoa(n)
		b.produce(t, sentTo(0, 0, order("locked:edifact", id, 5)), sentTo(0, 0, order("free:edifact", "after"+id, 5)), sentTo(0, 1, order("free:edifact", id, 5)))
	}
	send(0)
	k := b.track(t)
	k.awaitCount(t, 3)
	holder, err := pgx.Connect(t.Context(), b.db.AdminURL)
	require.NoError(t, err)
	defer holder.Close(context.WithoutCancel(t.Context()))
	_, err = holder.Exec(t.Context(), `begin; select from dedup_scope where scope = 'locked:edifact' for update`)
	require.NoError(t, err)
	for n := 1; n <= 3; n++ {
		send(n)
		k.awaitCount(t, 3+n)
	}
	f.awaitLog(t, "a ledger scope is locked")
	f.awaitReady(t)
	f.awaitMetric(t, "dedup_oldest_unprocessed_seconds", []string{`partition="0"`}, func(age float64) bool { return age > 0 })
	require.Equal(t, map[string]int{"NEW": 6}, b.statuses(t))
	require.Regexp(t, `locked:edifact.*\s+repair: .*pg_terminate_backend\(`+strconv.Itoa(int(holder.PgConn().PID())), b.try(t, nil, "doctor").stdout)

	_, err = holder.Exec(t.Context(), "rollback")
	require.NoError(t, err)
	b.check(t)
	f.term(t)
	b.checkStopped(t)
}
