package integration

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"
)

// ordersAndResends returns ten new orders, resends of those of all earlier
// rounds, a changed resend and an invalid message.
func ordersAndResends(round int) []message {
	const scope = "beta:edifact"
	return append(orders(scope, 0, 10*round), order(scope, "changed", 5), order(scope, "changed", 6), cutOrder(scope, "cut"))
}

// registerCached registers a key through the API and waits for its Redis entry.
func (b *bundle) registerCached(t *testing.T, f *filter, key string) answered {
	t.Helper()
	first := f.check(t, "", "acme:as4", key, shaOne)
	require.Equal(t, "NEW", first.verdict())
	cache := redisClient(t, shared.services.RedisAddr)
	entry := b.factKey(ask[string](t, b, "select ledger_id::text from dedup_meta"), "acme:as4", "hdr:"+key)
	until(t, "the Redis entry of "+key, func(ctx context.Context) (bool, error) {
		n, err := cache.Exists(ctx, entry).Result()
		return n == 1, err
	})
	return first
}

// requireOffsetsAccepted requires that the filter recognized the offset markers
// of its predecessor and had nothing to recover from the output topics.
func (f *filter) requireOffsetsAccepted(t *testing.T) {
	t.Helper()
	_, metrics, err := f.get(t.Context(), "/metrics")
	require.NoError(t, err)
	require.Contains(t, metrics, "dedup_foreign_offsets_total{")
	require.NotRegexp(t, `(?m)^dedup_(foreign_offsets|learned_records)_total\S* [1-9]`, metrics)
}
