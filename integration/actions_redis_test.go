package integration

import (
	"context"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
)

// The server dies after closing the row and before telling Redis. Redis is full on the retry.
func TestActionsReopenWithRedisFull(t *testing.T) {
	t.Parallel()
	redis, err := shared.services.StartRedis(t.Context())
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, redis.Close()) })
	o := &operated{bundle: newBundle(t, setup{Redis: redis.Addr(), NoTopics: true})}
	o.f = o.serve(t)
	check := func() answered { return o.f.check(t, "", "acme:api", "k", strings.Repeat("a", 64)) }
	until(t, "Redis answers", func(context.Context) (bool, error) { return check().body["answeredBy"] == "hot", nil })
	o.f.kill(t)
	o.asOwner(t, `select dedup_reopen_1(false, 'ops', 'INC-88', 'acme:api', 'hdr:k')`)
	o.f = o.serve(t)
	require.NoError(t, redisClient(t, redis.Addr()).Do(t.Context(), "config", "set", "maxmemory-policy", "noeviction", "maxmemory", "1").Err())

	require.Equal(t, client.StateReopened, actDone[client.Reopening](t, o, "reopen", "acme:api", "k").State)
	require.Equal(t, "NEW", check().verdict())
	require.Equal(t, "SEEN 1", check().verdict())
	require.Equal(t, 1, ask[int](t, o.bundle, `select count(*) from dedup_action`))
}
