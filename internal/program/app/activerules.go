package app

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/jackc/pgx/v5"

	"dedupledger/internal/config"
	"dedupledger/internal/config/rollout"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
	"dedupledger/ledger/cold"
)

// adviceTimeout limits the wait of a command that also works without PostgreSQL.
const adviceTimeout = 10 * time.Second

// askLedger runs a command's query on a connection of its own.
func askLedger[T any](ctx context.Context, cfg *config.Config, ask func(context.Context, *pgx.Conn) (T, error)) (answer T, err error) {
	conn, err := cold.Connect(ctx, coldConfig(cfg, "dedup config", slog.New(slog.DiscardHandler)))
	if err != nil {
		return answer, ExplainPostgres(cfg.Postgres, err)
	}
	answer, err = ask(ctx, conn)
	return answer, errors.Join(err, conn.Close(ctx))
}

// ActiveRules reads the key rules that a migrated ledger uses.
func ActiveRules(ctx context.Context, cfg *config.Config) (ledger.Rules, error) {
	return askLedger(ctx, cfg, cold.QueryRules)
}

// UseActiveRules switches the set to the rules that a filter with this configuration uses, and says how they differ from it.
func UseActiveRules(ctx context.Context, cfg *config.Config, set *rules.Set) (warning string, err error) {
	ours, err := rollout.NewKeyRules(cfg, set)
	if err != nil || cfg.Postgres.URL.Empty() {
		return "", err
	}
	ctx, cancel := context.WithTimeout(ctx, adviceTimeout)
	defer cancel()
	active, err := ActiveRules(ctx, cfg)
	if err != nil || active.Empty {
		return "", err
	}
	usage, err := askLedger(ctx, cfg, func(ctx context.Context, conn *pgx.Conn) (*ledger.Usage, error) { return cold.QueryUsage(ctx, conn) })
	if err != nil {
		return "", err
	}

	warning = ours.MismatchAtStart(&active, usage)
	switch unused := ours.Unused(&active); {
	case ours.Adds(&active, usage):
		warning = "the configured key rules are not the active ones yet; the first filter with them activates them, and so does dedup config activate"
	case warning == "" && unused != "":
		warning = unused + "; " + rollout.UnusedRepair
	}
	return warning, ours.Preview(&active, usage)
}
