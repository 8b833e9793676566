package app

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/twmb/franz-go/pkg/kerr"

	"dedupledger/internal/base/connect"
	"dedupledger/internal/config"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
	"dedupledger/processor"
)

// ResolvePreset asks the ledger what preset: auto stands for.
func ResolvePreset(ctx context.Context, cfg *config.Config) error {
	if cfg.Preset != rules.PresetAuto {
		return nil
	}
	if cfg.Postgres.URL.Empty() {
		return errors.New("preset: auto needs postgres.url, because the ledger decides it")
	}
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	active, err := ActiveRules(ctx, cfg)
	if err != nil {
		return fmt.Errorf("asking the ledger whether preset: auto is hub or none: %w", err)
	}
	if err := CheckNewHub(ctx, cfg, active); err != nil {
		return err
	}
	if cfg.FollowLedger(active); cfg.Preset == rules.PresetHub {
		cfg.KeepCleanForWindow()
	}
	return nil
}

// ErrPresetUnknown means that the hub may be older than its database.
var ErrPresetUnknown = errors.New("the preset cannot be chosen automatically")

// CheckNewHub fails if FollowLedger would choose the preset on a database that has replaced the hub's own.
// Recovery would restore an older hub's keys, and the preset would not look for them.
func CheckNewHub(ctx context.Context, cfg *config.Config, active ledger.Rules) error {
	chosen := *cfg
	if chosen.FollowLedger(active); chosen.Preset != rules.PresetHub || len(cfg.Kafka.Brokers) == 0 {
		return nil
	}
	own, err := askLedger(ctx, cfg, func(ctx context.Context, conn *pgx.Conn) (id string, err error) {
		err = conn.QueryRow(ctx, "select ledger_id::text from dedup_meta where not exists (select from dedup_position where not intake)").Scan(&id)
		return id, err
	})
	if errors.Is(err, pgx.ErrNoRows) { // it has filtered
		return nil
	} else if err != nil {
		return err
	}
	group, err := kafkaView{config: cfg.Kafka}.Group(ctx)
	// A login without access to the group can neither filter nor adopt, and the next one checks again.
	if err != nil && active.Empty && !errors.Is(err, kerr.GroupAuthorizationFailed) {
		return fmt.Errorf("%w: %w", ErrPresetUnknown, err)
	}
	for _, id := range group.Ledgers {
		if active.Empty || id.String() != own { // adopted offsets name this ledger
			return fmt.Errorf("%w: the group %s has filtered with another database. Correct postgres.url or restore a backup. "+
				"If that database is lost, set what the hub had: preset: none, or preset: hub with its channels and topics.intake (docs/operator/restore-and-fail-over.md#empty-database)",
				ErrPresetUnknown, cfg.Kafka.Group)
		}
	}
	return nil
}

// awaitPreset is ResolvePreset for a process that waits for its services, or for an operator to activate the hub's rules.
func (a *app) awaitPreset(ctx context.Context) error {
	return a.ready.Retry(ctx, a.Log, "postgres", func(ctx context.Context) error { return ResolvePreset(ctx, a.Config) }, func(err error) bool {
		return errors.Is(err, ledger.ErrUnavailable) || errors.Is(err, ErrPresetUnknown) && !connect.Permanent(err)
	})
}

// onBatch traces each batch. It also samples a record a second, until it has warned of one that only its envelope identifies.
func (a *app) onBatch() func(processor.BatchReport) {
	warnOfMerged := a.watchTenants()
	var sampled atomic.Int64
	var warned atomic.Bool
	return func(b processor.BatchReport) {
		if trace := a.trace.Batch; trace != nil {
			trace(b)
		}
		warnOfMerged(b)
		keyer, ok := a.evaluator.Keyer.(rules.Keyer)
		if !ok || warned.Load() || sampled.Swap(b.Polled.Unix()) == b.Polled.Unix() {
			return
		}
		for rec := range b.Records {
			if _, listed := a.Config.Topics.IDs[rec.Topic]; listed {
				return
			}
			if scope := string(a.evaluator.Input.Scope(rec)); keyer.ByEnvelopeAlone(scope, rec.Value) && !warned.Swap(true) {
				a.Log.Warn(rules.EnvelopeAlone, "scope", scope, "fix", rules.MoveToPreset)
			}
			return
		}
	}
}
