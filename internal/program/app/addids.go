package app

import (
	"context"
	"errors"
	"log/slog"

	"dedupledger/internal/config"
	"dedupledger/internal/config/rollout"
)

// AddIDs activates the new entries of topics.ids, if the configuration only adds topics. The warning
// says if the activation has no receipt.
func AddIDs(ctx context.Context, cfg *config.Config, actor string) (done rollout.NewIDs, warning string, err error) {
	log := slog.New(slog.DiscardHandler)
	l, _, err := openAdmitted(ctx, cfg, "dedup config activate", reachesNothing, log)
	if err != nil {
		return done, "", err
	}
	defer l.Close()

	// Otherwise this activation could overrule one that a restore has lost.
	if unchecked := RepeatLostDecisions(ctx, cfg, log); unchecked != "" {
		return done, "", errors.New("nothing was activated. " + unchecked)
	}
	done, err = rollout.AddIDs(ctx, l, cfg, actor)
	if err != nil || len(done.Activated) == 0 {
		return done, "", ExplainPostgres(cfg.Postgres, err)
	}
	return done, ProtectDecisions(ctx, cfg, log), nil
}
