package integration

import (
	"context"
	"strings"
	"testing"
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
