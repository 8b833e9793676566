package hot

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

func TestLookup(t *testing.T) {
	t.Parallel()
	server := realRedis(t)
	admin := rawClient(t, server.Addr())
	now := clock()
	live, closed := fact(now, "live", 1), fact(now, "closed", 2)
	closed.Closed = true
	keys := keysOf(fact(now, "absent", 3), closed, live)
	for i, rule := range []string{"+mget", "-mget"} {
		user := fmt.Sprint("user", i)
		setUser(t, admin, user, append(Rules("dedup:", false), rule)...)
		h := open(t, server.Addr(), func(c *Config) { c.Username, c.Password = user, password("secret") })
		remember(t, h, now, live, closed)
		found, err := h.Lookup(t.Context(), keys)
		require.NoError(t, err)
		require.Equal(t, []ledger.CachedOrigin{{Index: 2, Origin: live.Origin, ExpiresAt: stored(live).ExpiresAt}}, found, rule)
		require.Equal(t, rule == "-mget", h.noMGet.Load())
		require.Empty(t, h.Trouble())
	}

	h := open(t, server.Addr(), func(c *Config) { c.Timeout = time.Millisecond })
	require.NoError(t, admin.ClientPause(t.Context(), time.Hour).Err())
	found, err := h.Lookup(t.Context(), keys)
	require.Error(t, err, "Redis does not answer")
	require.Empty(t, found)
}
