package app

import (
	"context"
	"fmt"
	"log/slog"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	"dedupledger/internal/config"
	"dedupledger/internal/connect/clients"
	"dedupledger/internal/doctor"
	"dedupledger/ledger/cold"
	"dedupledger/ledger/hot"
)

// Doctor runs `dedup doctor` against the configured services.
func Doctor(ctx context.Context, o doctor.Options) (doctor.Findings, error) {
	hot.RouteLibraryLog(slog.New(slog.DiscardHandler))
	return runDoctor(ctx, o)
}

// runDoctor leaves go-redis's global logger alone, so a running server can call it.
func runDoctor(ctx context.Context, o doctor.Options) (doctor.Findings, error) {
	log := slog.New(slog.DiscardHandler) // problems are reported as findings
	c := coldConfig(o.Config, "dedup doctor", log)
	c.RequireSyncStandby = false // the settings check reports it
	return doctor.Run(ctx, o, doctor.Tiers{
		Connect: func(ctx context.Context) (*pgx.Conn, error) {
			conn, err := cold.Connect(ctx, c)
			return conn, ExplainPostgres(o.Config.Postgres, err)
		},
		LedgerID: func(ctx context.Context) (uuid.UUID, error) {
			l, err := cold.Open(ctx, c)
			if err != nil {
				return uuid.Nil, ExplainPostgres(o.Config.Postgres, err)
			}
			defer l.Close()
			return l.ID(), nil
		},
		ActiveRules: cold.QueryRules,
		OpenArchive: archiveStore,
		OpenRedis: func(ledgerID string) (doctor.Redis, error) {
			h, err := hot.Open(hotConfig(o.Config, ledgerID, log))
			return doctorRedis{h, o.Config.Redis}, err
		},
	})
}

// doctorRedis adapts the hot tier to doctor.Redis.
type doctorRedis struct {
	*hot.Hot
	config config.Redis
}

// Check makes a test write and explains login and TLS errors.
func (a doctorRedis) Check(ctx context.Context) error {
	err := a.Hot.Check(ctx)
	if why := clients.ExplainRedis(a.config, err); why != "" {
		return fmt.Errorf("%s: %w", why, err)
	}
	return err
}

func (a doctorRedis) Memory(ctx context.Context) (doctor.Memory, error) {
	s, err := a.Stats(ctx)
	if err != nil {
		return doctor.Memory{}, err
	}
	return doctor.Memory{Policy: s.Policy, Used: s.UsedMemory, Limit: s.MaxMemory, Evicted: s.EvictedKeys, Time: s.Time}, nil
}
