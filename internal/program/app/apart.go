package app

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"

	"dedupledger/client"
	"dedupledger/internal/config"
	"dedupledger/internal/keys/rules"
	"dedupledger/internal/program/command/doctor"
	"dedupledger/ledger"
)

// KeptApart returns the warnings of `dedup send`, whose files the ledger may not have yet.
func KeptApart(ctx context.Context, cfg *config.Config, set *rules.Set, scope string, numbered bool) []string {
	traffic := rules.Traffic{ledger.SharedScope(scope): true} // unless the ledger knows better, the tenant uses channels
	ctx, cancel := context.WithTimeout(ctx, adviceTimeout)
	defer cancel()
	if _, err := UseActiveRules(ctx, cfg, set); err == nil && !cfg.Postgres.URL.Empty() {
		if known, err := askLedger(ctx, cfg, func(ctx context.Context, conn *pgx.Conn) (rules.Traffic, error) {
			return doctor.AskTraffic(ctx, conn, set, false, func(tenant string) bool { return tenant == ledger.Tenant(scope) })
		}); err == nil {
			traffic = known
		}
	}
	traffic[scope] = traffic[scope] || numbered
	return apartWarnings(cfg, set, traffic)
}

// OffChannel warns of a flow with numbered documents that does not share them. An import and a watcher
// often bring a tenant's first documents, so the ledger knows no other flow yet.
func OffChannel(cfg *config.Config, set *rules.Set, scope string) []string {
	return apartWarnings(cfg, set, rules.Traffic{ledger.SharedScope(scope): true, scope: true})
}

func apartWarnings(cfg *config.Config, set *rules.Set, traffic rules.Traffic) (warnings []string) {
	for _, f := range doctor.JudgeTraffic(cfg, set, traffic) {
		warnings = append(warnings, fmt.Sprintf("%s\n  repair: %s", f.Text, f.Repair))
	}
	return warnings
}

// keptApart is the same check for the console.
func (a *app) keptApart(ctx context.Context, set *rules.Set, tenants ledger.Tenants) (all []client.Finding, err error) {
	err = a.cold.ReadOnly(ctx, func(ctx context.Context, tx pgx.Tx) error {
		traffic, err := doctor.AskTraffic(ctx, tx, set, false, tenants.MayTenant)
		for _, f := range doctor.JudgeTraffic(a.Config, set, traffic) {
			all = append(all, client.Finding{Level: string(f.Level), Area: "Channels", Text: f.Text, Repair: f.Repair})
		}
		return err
	})
	return all, err
}
