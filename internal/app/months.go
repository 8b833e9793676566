package app

import (
	"context"
	"log/slog"

	"dedupledger/internal/config"
	"dedupledger/ledger"
	"dedupledger/ledger/cold"
)

// ListMonths lists the ledger's months, oldest first. Its error is a sentence.
func ListMonths(ctx context.Context, cfg *config.Config, log *slog.Logger) ([]ledger.Month, error) {
	months, err := cold.ListMonths(ctx, commandConfig(cfg, "dedup months", log))
	return months, ExplainPostgres(cfg.Postgres, err)
}

// EnsureMonths makes the months and prefix indexes that cfg.Months asks for, and tells
// say of its progress. Its error is a sentence.
func EnsureMonths(ctx context.Context, cfg *config.Config, say func(string, ...any), log *slog.Logger) (*ledger.Ensured, error) {
	done, err := cold.Ensure(ctx, commandConfig(cfg, "dedup months", log),
		cold.Upkeep{Ahead: cfg.Months.Ahead, IndexAll: cfg.Months.PrefixIndex == "all", Say: say})
	return done, ExplainPostgres(cfg.Postgres, err)
}
