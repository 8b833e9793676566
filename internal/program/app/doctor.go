package app

import (
	"context"
	"fmt"
	"log/slog"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/keys/rules"
	"dedupledger/internal/program/command/doctor"
	"dedupledger/ledger"
	"dedupledger/ledger/cold"
	"dedupledger/ledger/hot"
)

// Doctor runs `dedup doctor` against the configured services.
func Doctor(ctx context.Context, o doctor.Options) (doctor.Findings, error) {
	hot.RouteLibraryLog(slog.New(slog.DiscardHandler))
	return runDoctor(ctx, o, &cold.Servers{})
}

// runDoctor leaves go-redis's global logger alone, so a running server can call it.
func runDoctor(ctx context.Context, o doctor.Options, servers *cold.Servers) (doctor.Findings, error) {
	log := slog.New(slog.DiscardHandler) // problems are reported as findings
	c := coldConfig(o.Config, "dedup doctor", log)
	c.Servers = servers
	c.RequireSyncStandby = false // the settings check reports it
	return doctor.Run(ctx, o, doctor.Tiers{
		Connect: func(ctx context.Context) (*pgx.Conn, error) {
			conn, err := cold.Connect(ctx, c)
			return conn, ExplainPostgres(o.Config.Postgres, err)
		},
		Months: func(ctx context.Context) ([]ledger.Month, error) { return cold.ListMonths(ctx, c) },
		LedgerID: func(ctx context.Context) (uuid.UUID, error) {
			l, err := cold.Open(ctx, c)
			if err != nil {
				return uuid.Nil, ExplainPostgres(o.Config.Postgres, err)
			}
			defer l.Close()
			return l.ID(), nil
		},
		ProbeLedger: func(ctx context.Context) error { return cold.Probe(ctx, c) },
		ActiveRules: cold.QueryRules,
		Usage:       func(ctx context.Context, conn *pgx.Conn) (*ledger.Usage, error) { return cold.QueryUsage(ctx, conn) },
		OpenArchive: archiveStore,
		Values: func(set *rules.Set) (func(*kgo.Record) []byte, error) {
			evaluator, err := NewEvaluator(o.Config, set)
			if err != nil {
				return nil, err
			}
			return evaluator.Value, nil
		},
		CheckOwnerURL: func(ctx context.Context, conn *pgx.Conn) error {
			return checkOwnerURL(ctx, conn, o.Config.ForArchiving(), log)
		},
		OpenRedis: func(ledgerID string) (doctor.Redis, error) {
			cfg := hotConfig(o.Config, ledgerID, log)
			h, err := hot.Open(cfg)
			return doctorRedis{h, cfg}, err
		},
	})
}

// doctorRedis adapts the hot tier to doctor.Redis.
type doctorRedis struct {
	*hot.Hot
	config hot.Config
}

func (a doctorRedis) Check(ctx context.Context) error { return a.explain(a.Hot.Check(ctx)) }

func (a doctorRedis) Probe(ctx context.Context) error { return a.explain(hot.Probe(ctx, a.config)) }

func (a doctorRedis) explain(err error) error {
	if why := a.config.Explain(err); why != "" {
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
