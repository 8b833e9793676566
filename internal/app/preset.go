package app

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/sethvargo/go-retry"

	"dedupledger/internal/config"
	"dedupledger/internal/rules"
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
	if cfg.FollowLedger(active); cfg.Preset == rules.PresetHub {
		cfg.KeepCleanForWindow()
	}
	return nil
}

// awaitPreset is ResolvePreset for a process that waits for PostgreSQL.
func (a *app) awaitPreset(ctx context.Context) error {
	return retry.Do(ctx, retry.WithCappedDuration(5*time.Second, retry.NewExponential(250*time.Millisecond)), func(ctx context.Context) error {
		err := ResolvePreset(ctx, a.Config)
		if errors.Is(err, ledger.ErrUnavailable) {
			a.Log.Warn("waiting for PostgreSQL", "error", err)
			return retry.RetryableError(err)
		}
		return err
	})
}

// onBatch traces each batch. It also samples a record a second, until it has warned of one that only its envelope identifies.
func (a *app) onBatch() func(processor.BatchReport) {
	var sampled atomic.Int64
	var warned atomic.Bool
	return func(b processor.BatchReport) {
		if trace := a.trace.Batch; trace != nil {
			trace(b)
		}
		keyer, ok := a.evaluator.Keyer.(rules.Keyer)
		if !ok || warned.Load() || sampled.Swap(b.Polled.Unix()) == b.Polled.Unix() {
			return
		}
		for rec := range b.Records {
			if scope := string(a.evaluator.Input.Scope(rec)); keyer.ByEnvelopeAlone(scope, rec.Value) && !warned.Swap(true) {
				a.Log.Warn(rules.EnvelopeAlone, "scope", scope, "fix", rules.MoveToPreset)
			}
			return
		}
	}
}
