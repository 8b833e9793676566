package config_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/config"
)

func TestOnlyFastFlowsNeedRedis(t *testing.T) {
	t.Parallel()
	env := []string{"DEDUP_KAFKA_BROKERS=k:9092", "DEDUP_POSTGRES_URL=postgres://p/dedup"}
	_, _, err := config.Load("", env)
	require.NoError(t, err)

	fast := write(t, "flows:\n- {match: 'a:b', entry: api, durability: fast}\n")
	_, _, err = config.Load(fast, env)
	require.ErrorContains(t, err, "flows[0].durability")
	require.ErrorContains(t, err, "redis.addrs")
	_, _, err = config.Load(fast, env, "postgres.url")
	require.NoError(t, err, "a migration needs no Redis")

	_, _, err = config.Load("", append(env, "DEDUP_REDIS_PASSWORD=x"))
	require.ErrorContains(t, err, "redis.addrs", "a login without an address is a mistake")
}
