package app

import (
	"cmp"
	"context"
	"log/slog"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/config"
	"dedupledger/internal/config/rollout"
	"dedupledger/internal/keys/rules"
	"dedupledger/internal/program/command/importer"
	"dedupledger/internal/program/command/setup"
	"dedupledger/internal/program/command/try"
	"dedupledger/ledger"
	"dedupledger/ledger/cold"
	"dedupledger/topics"
)

// ImportDocuments runs `dedup import --documents`. The report is nil if the import did not start.
func ImportDocuments(ctx context.Context, cfg *config.Config, o *importer.Order, from *try.FileOptions, log *slog.Logger) (*try.ImportReport, error) {
	return withImportGuard(ctx, cfg, o.DryRun, log, func(l *cold.Ledger, set *rules.Set, guard *rollout.ImportGuard) (*try.ImportReport, error) {
		ofFiles := *cfg
		if err := setup.ForFiles(&ofFiles, from.Scope, setup.Rule{}, false); err != nil {
			return nil, err
		}
		e, err := NewEvaluator(&ofFiles, set)
		if err != nil {
			return nil, err
		}
		target, err := newImportTarget(cfg, set, l, o)
		if err != nil {
			return nil, err
		}
		keyer := rules.NewKeyer(set).OnTopic(o.Topic)
		e.Keyer, o.Ledger = keyer.Enforcing(), guard
		o.CheckTenant(ctx, from.Scope.Tenant)
		if err := o.Begin(ctx); err != nil {
			return nil, ExplainPostgres(cfg.Postgres, err)
		}
		report, err := try.Import(ctx, &try.ImportOptions{
			FileOptions: from, From: o.Name, DryRun: o.DryRun, Types: set.Types(from.Scope.String()),
			Finder: l, Renumbered: guard.Renumbered(),
			Decode: func(ctx context.Context, finder ledger.PayloadFinder, recs []*kgo.Record, origins []ledger.Origin) ([]ledger.Registration, error) {
				return e.Topic(setup.FilesTopic).Registrations(ctx, finder, recs, origins)
			},
			Register: func(ctx context.Context, regs []ledger.Registration, dryRun bool) ([]ledger.ImportResult, error) {
				if err := guard.Recheck(ctx); err != nil {
					return nil, err
				}
				if err := target.placeDocuments(ctx, regs); err != nil {
					return nil, err
				}
				addTransportScopes(regs, keyer, from.Scope)
				return l.ImportDocuments(ctx, regs, dryRun)
			},
		})
		if report.Numbered {
			report.Warnings = append(report.Warnings, OffChannel(cfg, set, from.Scope.String())...)
		}
		report.State = importer.StateAfter(ctx, err)
		if err = cmp.Or(err, o.Record(ctx, report.State, report.ImportCounts)); err != nil && ctx.Err() == nil {
			err = ExplainPostgres(cfg.Postgres, err)
		}
		return report, err
	})
}

// addTransportScopes lets documents find the rows that their files got under a transport ID.
func addTransportScopes(regs []ledger.Registration, keyer rules.Keyer, of topics.Scope) {
	for i := range regs {
		r := &regs[i]
		if r.Document.Kind == "" {
			continue
		}
		for _, scope := range keyer.TransportScopes(of, &r.Facts) {
			r.FormerKeys = append(r.FormerKeys, ledger.Key{Scope: scope})
		}
	}
}
