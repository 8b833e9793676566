package integration

import (
	"context"
	"fmt"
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

// Partition 0 is blocked after a restore. Only the scope of its lost records waits.
func TestBlockedRecoveryStopsOnlyItsScopes(t *testing.T) {
	t.Parallel()
	b, pg := bundleOnOwnPostgres(t, setup{Partitions: 3})
	f := b.start(t, 0, withoutRedis()...)
	backup := b.copyData(t, pg)
	b.produce(t, distinctOrders("a", 10)...)
	b.awaitDrained(t)
	f.term(t)
	b.putBack(t, pg, backup)
	b.deleteRecords(t, b.clean[0], 0, 1)
	b.produce(t, in(1, distinctOrders("a", 10)[1:]...)...)
	b.produce(t, in(2, order("beta:edifact", "a1", 5), order("acme:other", "a1", 5))...)

	f = b.launch(t, 0, withoutRedis()...)
	b.awaitSQL(t, `select w_offset = 2 from dedup_position where partition = 2`)
	b.awaitWaitOrClean(t, f, 9+2)
	b.requireClean(t, 9+2)
	f.awaitLog(t, fmt.Sprintf(`awaited="%s/0 (outputs_gone)"`, b.raw[0]))
	b.awaitSQL(t, `select held = 'outputs_gone' and held_claim = claim from dedup_position where partition = 0`)
	f.term(t) // a start is quicker than the next check of a blocked partition
	b.act(t, 0, "recovers from the remaining outputs", withoutRedis(), "repair", b.raw[0]+"/0", "--accept-gap")
	b.launch(t, 0, withoutRedis()...)
	b.awaitDrained(t)
	b.requireClean(t, 9+2)
}
