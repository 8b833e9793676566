package app

import (
	"context"
	"errors"
	"log/slog"

	"dedupledger/internal/config"
	"dedupledger/ledger"
	"dedupledger/ledger/cold"
)

// ActiveRules reads the key rules that a migrated ledger uses.
func ActiveRules(ctx context.Context, cfg *config.Config) (ledger.Rules, error) {
	conn, err := cold.Connect(ctx, coldConfig(cfg, "dedup init", slog.New(slog.DiscardHandler)))
	if err != nil {
		return ledger.Rules{}, ExplainPostgres(cfg.Postgres, err)
	}
	active, err := cold.QueryRules(ctx, conn)
	return active, errors.Join(err, conn.Close(ctx))
}
