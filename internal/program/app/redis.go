package app

import (
	"context"
	"fmt"
	"log/slog"

	"dedupledger/internal/config"
	"dedupledger/internal/config/clients"
	"dedupledger/internal/feature/api/register"
	"dedupledger/internal/feature/watch/health"
	"dedupledger/internal/feature/watch/monitor"
	"dedupledger/ledger/hot"
)

func hotConfig(cfg *config.Config, ledgerID string, log *slog.Logger) hot.Config {
	c := cfg.Redis
	return hot.Config{
		Addrs: c.Addrs, MasterName: c.MasterName, Username: c.Username,
		Cluster: c.Cluster, SentinelUsername: c.Sentinel.Username, SentinelPassword: c.Sentinel.Password.Reveal,
		Password: c.Password.Reveal, Dial: clients.RedisDialer(c),
		Explain: func(err error) string { return clients.ExplainRedis(c, err) },
		Prefix:  c.Prefix, LedgerID: ledgerID, TTLCap: c.TTLCap, Timeout: c.Timeout, FastQueue: cfg.FastQueue(),
		Circuit: hot.Circuit{Errors: c.Circuit.Errors, Open: c.Circuit.Open}, Log: log, Compact: true,
	}
}

// openHot does not connect, so the filter starts while Redis is down. Without redis.addrs
// a.hot stays nil.
func (a *app) openHot(ctx context.Context) error {
	if len(a.Config.Redis.Addrs) == 0 {
		a.Log.Info("redis.addrs is not set: running on PostgreSQL alone")
		a.metrics = monitor.NewTierMetrics(a.reg, func() bool { return false })
		return nil
	}
	storedFormat1, err := a.cold.CacheMayHaveFormat1(ctx)
	if err != nil {
		return err
	}
	cfg := hotConfig(a.Config, a.home.Cache.String(), a.Log)
	cfg.StoredFormat1 = storedFormat1
	h, err := hot.Open(cfg)
	if err != nil {
		return fmt.Errorf("preparing redis: %w", err)
	}
	a.hot = h
	a.cleanup.onStop("redis", func(context.Context) error { return h.Close() })
	a.metrics = monitor.NewTierMetrics(a.reg, h.CircuitOpen)
	return nil
}

// cache returns Redis, or a nil interface.
func (a *app) cache() register.Cache {
	if a.hot == nil {
		return nil
	}
	return a.hot
}

// redisTrouble says why Redis cannot answer, or is "".
func (a *app) redisTrouble() string {
	if a.hot == nil {
		return health.NoRedis
	}
	return a.hot.Trouble()
}

func (a *app) redisStatus() string {
	switch why := a.redisTrouble(); why {
	case "":
		return "ok"
	case health.NoRedis:
		return why
	default:
		return why + ", verdicts unaffected"
	}
}
