package integration

import (
	"context"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
)

func withoutRedis(env ...string) []string {
	return append(env, "DEDUP_REDIS_ADDRS=", "DEDUP_REDIS_USERNAME=", "DEDUP_REDIS_PASSWORD=")
}

// awaitWaitOrClean waits until /readyz shows a wait for a recovery, or clean has over n records.
func (b *bundle) awaitWaitOrClean(t *testing.T, f *filter, n int) {
	t.Helper()
	until(t, "a partition waits or commits", func(ctx context.Context) (bool, error) {
		_, said, _ := f.get(ctx, "/readyz")
		return strings.Contains(said, `"reason":"awaits_recovery"`) || len(b.committedIn(t, b.clean...)) > n, nil
	})
}

// An open transaction keeps partition 0 from recovering, and the resends arrive on partition 1.
// The backup is older than the positions, so only the group's offsets show partition 0.
func TestResendsWaitForRecoveryWithoutRedis(t *testing.T) {
	t.Parallel()
	b, pg := bundleOnOwnPostgres(t, setup{Partitions: 2})
	backup := b.copyData(t, pg)
	f := b.start(t, 0, withoutRedis()...)
	b.produce(t, distinctOrders("a", 50)...)
	b.awaitDrained(t)
	f.term(t)
	b.putBack(t, pg, backup)
	end := b.openTransaction(t, b.duplicates, 0)
	b.produce(t, in(1, distinctOrders("a", 50)...)...)
	b.awaitWaitOrClean(t, b.launch(t, 0, withoutRedis()...), 50)
	end(kgo.TryAbort)
	b.awaitDrained(t)
	b.requireClean(t, 50)
	require.Contains(t, b.try(t, withoutRedis(), "doctor", "--deep").stdout, "no key was accepted twice")
}
