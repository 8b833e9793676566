package integration

import (
	"context"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// awaitBlockedOrDrained returns once the filter has blocked every partition or has
// processed everything, so that a filter that wrongly runs fails the test quickly.
func (b *bundle) awaitBlockedOrDrained(t *testing.T, f *filter, reason string) {
	t.Helper()
	until(t, "blocked or drained", func(ctx context.Context) (bool, error) {
		_, body, _ := f.get(ctx, "/readyz")
		if strings.Count(body, `"reason":"`+reason+`"`) == b.partitions {
			return true, nil
		}
		return b.isDrained(ctx, t)
	})
}

func TestDatabaseReplacedUnderARunningFilter(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Hub: true, Partitions: 1})
	f := b.start(t, 0, oneSession)
	b.asOwner(t, `update dedup_meta set ledger_id = gen_random_uuid(); truncate dedup_position`)
	code, log := f.ends(t)
	require.Equal(t, 1, code)
	require.Contains(t, log, "the database now holds ledger")
}

// Partition 1 has no committed offset. It must wait too, because its resends would
// be NEW.
//
//suite:full
func TestEmptyDatabaseWaitsForTheOperator(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Hub: true, Partitions: 2})
	b.produce(t, distinctOrders("a", 50)...)
	f := b.start(t, 0, oneSession)
	b.awaitDrained(t)
	f.term(t)
	empty := newBundle(t, setup{Unprepared: true})
	b.db = empty.db
	b.writeConfig(t, setup{})
	b.migrate(t)

	f = b.launch(t, 0, oneSession)
	b.awaitBlockedOrDrained(t, f, "other_ledger")
	b.requireClean(t, 50)
	doctor := b.try(t, nil, "doctor")
	require.Equal(t, 1, doctor.code)
	require.Contains(t, doctor.stdout, "dedup topics adopt "+b.raw[0])
	b.act(t, 1, "stop every filter", nil, "topics", "adopt", b.raw[0])
	f.term(t)
	b.vacate(t)
	b.act(t, 0, "dry run", nil, "topics", "adopt", b.raw[0], "--dry-run")
	b.act(t, 0, "resumes at 50", nil, "topics", "adopt", b.raw[0])
	b.act(t, 0, "already done", nil, "topics", "adopt", b.raw[0])
	require.Equal(t, "maria adopt "+b.raw[0]+" "+reason, b.acts(t))

	b.start(t, 0, oneSession)
	b.submit(t, in(1, distinctOrders("a", 51)...)...)
	b.awaitDrained(t)
	b.requireClean(t, 51)
}
