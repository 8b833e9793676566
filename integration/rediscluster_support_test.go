//go:build tools || long

package integration

import (
	"context"
	"strconv"
	"testing"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"
)

type redisCluster struct {
	addrs []string
	nodes []*redis.Client
}

func ownRedisCluster(t *testing.T) (c redisCluster) {
	t.Helper()
	servers, err := shared.services.StartRedisCluster(t.Context(), 3)
	require.NoError(t, err)
	for _, s := range servers {
		t.Cleanup(func() { require.NoError(t, s.Close()) })
		c.addrs, c.nodes = append(c.addrs, s.Addr()), append(c.nodes, redisClient(t, s.Addr()))
		require.NoError(t, c.nodes[len(c.nodes)-1].ConfigSet(t.Context(), "cluster-node-timeout", "60000").Err())
	}
	return c
}

// awaitKeys waits until the Cluster has n keys, some on every node.
func (c redisCluster) awaitKeys(t *testing.T, n int) {
	t.Helper()
	until(t, strconv.Itoa(n)+" keys in the Cluster", func(ctx context.Context) (bool, error) {
		sum := 0
		for _, node := range c.nodes {
			keys, err := node.Keys(ctx, "*").Result()
			if len(keys) == 0 {
				return false, err
			}
			sum += len(keys)
		}
		return sum == n, nil
	})
}
