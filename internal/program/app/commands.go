package app

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/config"
	"dedupledger/internal/config/clients"
	"dedupledger/internal/config/rollout"
	"dedupledger/internal/core/kafkarange/resume"
	"dedupledger/internal/feature/archive"
	"dedupledger/internal/keys/rules"
	"dedupledger/internal/program/command/admin"
	"dedupledger/internal/program/command/importer"
	"dedupledger/ledger"
	"dedupledger/ledger/cold"
)

// Activate runs `dedup config activate`.
func Activate(ctx context.Context, o rollout.ActivateOptions) (*rollout.Activation, error) {
	set, err := o.Config.Rules()
	if err != nil {
		return nil, fmt.Errorf("compiling the rules: %w", err)
	}
	ours, err := rollout.NewKeyRules(o.Config, set)
	if err != nil {
		return nil, err
	}
	l, _, err := openAdmitted(ctx, o.Config, "dedup config activate", reachesNothing, slog.New(slog.DiscardHandler))
	if err != nil {
		return nil, err
	}
	defer l.Close()

	items, err := cold.ActionStore{Ledger: l}.CountItemsToCompare(ctx, set.HashesAs)
	if err != nil {
		return nil, ExplainPostgres(o.Config.Postgres, err)
	}
	o.ItemsToCompare = items
	o.Held = l
	o.Batches = l.ScopesWithBatches

	out, err := rollout.Activate(ctx, l, set, &ours, o)
	if err != nil {
		return nil, ExplainPostgres(o.Config.Postgres, err)
	}
	return out, nil
}

// ListMonths lists the ledger's month partitions, oldest first.
func ListMonths(ctx context.Context, cfg *config.Config, log *slog.Logger) ([]ledger.Month, error) {
	months, err := cold.ListMonths(ctx, commandConfig(cfg, "dedup months", log))
	return months, ExplainPostgres(cfg.Postgres, err)
}

// EnsureMonths creates the partitions and search indexes that cfg.Months requires,
// reporting progress to say.
func EnsureMonths(ctx context.Context, cfg *config.Config, say func(string, ...any), log *slog.Logger) (*ledger.Ensured, error) {
	_, chosen := cfg.Places["months.payload_index"] // a run without the configuration file must not undo "all"
	set, invalid := cfg.Rules()
	purges := invalid == nil && set.Purges() // see dedup_payload_tree
	done, err := cold.Ensure(ctx, commandConfig(cfg, "dedup months", log), cold.Upkeep{
		Ahead: cfg.Months.Ahead, IndexAll: cfg.Months.PrefixIndex == "all",
		PayloadAll: cfg.Months.PayloadIndex == "all" || purges, KeepPayloadTrees: !chosen, Say: say,
	})
	return done, ExplainPostgres(cfg.Postgres, err)
}

// OpenSettle connects to Kafka and PostgreSQL for a command that repairs partitions.
func OpenSettle(ctx context.Context, cfg *config.Config, log *slog.Logger) (stores *admin.Stores, end func(), err error) {
	router, err := cfg.Router()
	if err != nil {
		return nil, nil, fmt.Errorf("compiling the topic names: %w", err)
	}
	c, home, err := openAdmitted(ctx, cfg, "dedup settle", reachesOffsets, log)
	if err != nil {
		return nil, nil, err
	}
	kafka := append(clients.KafkaOptions(cfg.Kafka), kgo.ClientID("dedup-ledger-settle"))
	cl, err := kgo.NewClient(kafka...)
	if err != nil {
		c.Close()
		return nil, nil, fmt.Errorf("making the Kafka client: %w", err)
	}
	stores = &admin.Stores{Ledger: c, Client: cl, Kafka: kafka, Router: router, Group: cfg.Kafka.Group, Log: log}
	stores.CatchUp = func(ctx context.Context) error { return catchUp(ctx, cfg, c, home, log) }
	stores.Recover = func(ctx context.Context, lost []resume.FormerPartition) (int64, error) {
		return recoverFormer(ctx, cfg, c, home, lost, log)
	}
	return stores, func() { cl.Close(); c.Close() }, nil
}

// ExplainSettle adds the cause and fix to a Kafka or PostgreSQL connection error.
func ExplainSettle(cfg *config.Config, err error) error {
	if explained := clients.ExplainKafka(cfg.Kafka, err); !errors.Is(explained, err) || explained != err { //nolint:errorlint // is it another one
		return explained
	}
	return ExplainPostgres(cfg.Postgres, err)
}

// LongestImported is the longest window that `dedup import` accepts: a row's month
// partition must outlive it.
func LongestImported(cfg *config.Config) time.Duration {
	return min(rules.MaxWindow, cfg.Months.Shortest())
}

// Import registers the keys in o.In. The report is nil if the import did not start.
func Import(ctx context.Context, cfg *config.Config, o *importer.Order, log *slog.Logger) (*importer.Report, error) {
	return withImportGuard(ctx, cfg, o.DryRun, log, func(l *cold.Ledger, set *rules.Set, guard *rollout.ImportGuard) (*importer.Report, error) {
		target, err := newImportTarget(cfg, set, l, o)
		if err != nil {
			return nil, err
		}
		o.Rules = set
		o.Longest = LongestImported(cfg)
		o.Ledger = placedImport{Ledger: guard, target: target}
		report, err := importer.Run(ctx, o)
		if _, inFile := errors.AsType[*importer.FileError](err); err != nil && !inFile {
			err = ExplainPostgres(cfg.Postgres, err)
		}
		return report, err
	})
}

// ImportTenant runs `dedup import` on a tenant's export.
func ImportTenant(ctx context.Context, cfg *config.Config, a *archive.Archive, o *archive.ImportOptions, log *slog.Logger) (*archive.Imported, error) {
	if err := requireOneDatabase(ctx, a.Conn, cfg, log); err != nil {
		return nil, err
	}
	// An empty ledger gets its rules only once they are known to be the export's.
	return withImportGuard(ctx, cfg, true, log, func(l *cold.Ledger, _ *rules.Set, guard *rollout.ImportGuard) (*archive.Imported, error) {
		guard.DryRun = o.DryRun
		o.Admit = func(ctx context.Context, m *archive.Move) error {
			return guard.AdmitTenant(ctx, l, m.Tenant, m.Rules, a.Actor)
		}
		o.Outdate = func(ctx context.Context, tenant string) error { return cold.OutdateCacheIn(ctx, a.Conn, tenant+":") }
		return a.ImportTenant(ctx, o)
	})
}

func withImportGuard[T any](
	ctx context.Context, cfg *config.Config, dryRun bool, log *slog.Logger, do func(*cold.Ledger, *rules.Set, *rollout.ImportGuard) (*T, error),
) (*T, error) {
	set, err := cfg.Rules()
	if err != nil {
		return nil, fmt.Errorf("compiling the rules: %w", err)
	}
	ours, err := rollout.NewKeyRules(cfg, set)
	if err != nil {
		return nil, err
	}
	l, _, err := openAdmitted(ctx, cfg, "dedup import", reachesNothing, log)
	if err != nil {
		return nil, err
	}
	defer l.Close()
	guard := &rollout.ImportGuard{Store: l, ImportLedger: l, Rules: &ours, Guard: ownFileGuard(l, cfg, log), Interval: rulesInterval, DryRun: dryRun}
	if err := guard.Check(ctx); err != nil {
		return nil, ExplainPostgres(cfg.Postgres, err)
	}
	if unused := guard.Unused(); unused != "" {
		log.Warn(unused, "fix", rollout.UnusedRepair)
	}
	return do(l, set, guard)
}
