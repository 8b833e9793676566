package integration

import (
	"testing"

	"github.com/stretchr/testify/require"
)

//suite:full
func TestFullDiskCountsAsOneOutage(t *testing.T) {
	t.Parallel()
	fullDiskFor(t, 6) // longer than any backoff
}

// fillDisk makes new ledger rows fail as on a full disk. Updates that fit their page,
// such as a fencing token, still succeed.
func (b *bundle) fillDisk(t *testing.T) (free func()) {
	t.Helper()
	b.asOwner(t, `create function disk_full() returns trigger language plpgsql as
		$$ begin raise 'could not extend file: No space left on device' using errcode = 'disk_full'; end $$;
		create trigger disk_full before insert on dedup_ledger for each row execute function disk_full()`)
	return func() {
		b.asOwner(t, `create or replace function disk_full() returns trigger language plpgsql as $$ begin return new; end $$`)
	}
}

func fullDiskFor(t *testing.T, seconds float64) {
	t.Helper()
	b := newBundle(t, setup{Partitions: 1})
	f := b.start(t, 0)
	free := b.fillDisk(t)
	b.produce(t, orders("acme:edifact", 0, 3)...)
	f.awaitReason(t, "No space left")
	var longest float64
	f.awaitMetric(t, "dedup_ledger_blocked_seconds", nil, func(v float64) bool {
		require.GreaterOrEqual(t, v, longest, "the clock was reset")
		longest = v
		return v > seconds
	})
	free()
	b.check(t)
	f.awaitReady(t)
	f.awaitMetric(t, "dedup_ledger_blocked_seconds", nil, func(v float64) bool { return v == 0 })
}

// PostgreSQL answers pings, so only the registrations show the outage.
//
//suite:full
func TestFullDiskUnderTheAPI(t *testing.T) {
	t.Parallel()
	b := newAPIBundle(t, setup{})
	f := b.serve(t)
	free := b.fillDisk(t)
	f.awaitMetric(t, "dedup_api_failing_seconds", nil, func(v float64) bool {
		require.Equal(t, "ledger.unavailable", f.check(t, "", "acme:as4", "k", shaOne).verdict())
		return v > 1
	})
	free()
	require.Equal(t, "NEW", f.firstVerdict(t, "k"))
	f.awaitMetric(t, "dedup_api_failing_seconds", nil, func(v float64) bool { return v == 0 })
}
