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
	b := newBundle(t, setup{Partitions: 1})
	f := b.start(t, 0, oneSession)
	b.asOwner(t, `update dedup_meta set ledger_id = gen_random_uuid(); truncate dedup_position`)
	code, log := f.ends(t)
	require.Equal(t, 1, code)
	require.Contains(t, log, "the database now holds ledger")
}
