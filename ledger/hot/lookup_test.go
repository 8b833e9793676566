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
		found, err := h.Lookup(t.Context(), keys, false)
		require.NoError(t, err)
		require.Equal(t, []ledger.CachedOrigin{{Index: 2, Origin: live.Origin, ExpiresAt: stored(live).ExpiresAt}}, found, rule)
		require.Equal(t, rule == "-mget", h.noMGet.Load())
		require.Empty(t, h.Trouble())
	}

	h := open(t, server.Addr(), func(c *Config) { c.Timeout = time.Millisecond })
	require.NoError(t, admin.ClientPause(t.Context(), time.Hour).Err())
	found, err := h.Lookup(t.Context(), keys, false)
	require.Error(t, err, "Redis does not answer")
	require.Empty(t, found)
}

func TestLookupAsksForFormat1OnlyWhereItCanExist(t *testing.T) {
	t.Parallel()
	addr := realRedis(t).Addr()
	now := clock()
	short := fact(now, "short", 1)
	long := fact(now, "long", 2)
	remember(t, open(t, addr, compact), now, short)
	remember(t, open(t, addr, nil), now, long)
	for name, c := range map[string]struct {
		config    func(*Config)
		anyFormat bool
		found     int
	}{
		"a plain key":               {func(*Config) {}, false, 1},
		"a key shared with the API": {func(*Config) {}, true, 2},
		"an upgraded ledger":        {func(c *Config) { c.StoredFormat1 = true }, false, 2},
		"a hub with fast flows":     {func(c *Config) { c.FastQueue = 10 }, false, 2},
	} {
		h := open(t, addr, func(cfg *Config) {
			compact(cfg)
			c.config(cfg)
		})
		found, err := h.Lookup(t.Context(), keysOf(short, long), c.anyFormat)
		require.NoError(t, err)
		require.Len(t, found, c.found, name)
		require.Equal(t, short.Origin, found[0].Origin, name)
	}
}
