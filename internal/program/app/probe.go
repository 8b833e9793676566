package app

import (
	"context"
	"log/slog"

	"github.com/google/uuid"

	"dedupledger/internal/config"
	"dedupledger/ledger/hot"
)

// CheckRedis tries the address and the login before a ledger exists. Redis is optional.
func CheckRedis(ctx context.Context, cfg *config.Config) error {
	if len(cfg.Redis.Addrs) == 0 {
		return nil
	}
	log := slog.New(slog.DiscardHandler)
	hot.RouteLibraryLog(log)
	c := hotConfig(cfg, uuid.Nil.String(), log)
	h, err := hot.Open(c)
	if err != nil {
		return err
	}
	defer func() { _ = h.Close() }()
	return doctorRedis{h, c}.Check(ctx)
}
