package app

import (
	"context"
	"errors"
	"fmt"
	"log/slog"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/config"
	"dedupledger/internal/config/clients"
	"dedupledger/internal/core/fetchbudget"
	"dedupledger/internal/core/installation"
	"dedupledger/internal/core/kafkarange/resume"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger/cold"
	"dedupledger/processor"
)

// recoverFormer does for `dedup topics retire --recover` what a filter does after a restore.
func recoverFormer(
	ctx context.Context, cfg *config.Config, l *cold.Ledger, home *installation.Home, lost []resume.FormerPartition, log *slog.Logger,
) (total int64, err error) {
	set, err := repeatReceipts(ctx, cfg, l, home, log)
	if err != nil {
		return 0, err
	}
	e, err := NewEvaluator(cfg, set)
	if err != nil {
		return 0, err
	}
	kafka := clients.KafkaOptions(cfg.Kafka)
	cl, err := kgo.NewClient(kafka...)
	if err != nil {
		return 0, fmt.Errorf("making the Kafka client: %w", err)
	}
	defer cl.Close()
	c := &processor.Config{
		Brokers: cfg.Kafka.Brokers, Group: cfg.Kafka.Group, FetchMax: cfg.Kafka.FetchMax, ClientOptions: kafka, Log: log,
		Router: e.Router, Input: e.Input, Decoder: e,
		Ledger: processor.Ledger{ID: l.ID(), Positions: l, Previous: l},
	}
	for i := range lost {
		n, err := processor.RecoverFormer(ctx, c, kadm.NewClient(cl), &lost[i])
		if total += n; err != nil {
			return total, err
		}
	}
	return total, nil
}

// catchUp repeats the lost decisions, but only schedules the erasures.
func catchUp(ctx context.Context, cfg *config.Config, l *cold.Ledger, home *installation.Home, log *slog.Logger) error {
	journal, err := newJournal(cfg, l, home, log, true)
	if err != nil {
		return err
	}
	defer journal.Close()
	return journal.CatchUp(ctx)
}

// repeatReceipts gives the ledger its lost erasures and releases after catchUp, and returns the rules that are
// active then. Without them, a recovery would bring back erased rows and dismissed items.
func repeatReceipts(ctx context.Context, cfg *config.Config, l *cold.Ledger, home *installation.Home, log *slog.Logger) (*rules.Set, error) {
	journal, err := newJournal(cfg, l, home, log, true)
	if err != nil {
		return nil, err
	}
	defer journal.Close()
	// An erasure removes the counts of its whole hour, and would take along those that are recovered.
	if err := journal.FinishErasures(ctx); err != nil {
		return nil, fmt.Errorf("repeating an erasure: %w", err)
	}

	set, err := rulesOfLedger(ctx, cfg, l)
	if err != nil {
		return nil, err
	}
	service, err := newActions(cfg, set, l, home, fetchbudget.New(replayBudget), log)
	if err != nil {
		return nil, err
	}
	defer service.Close()
	if err = service.Restore(ctx); errors.Is(err, context.DeadlineExceeded) { // each call works for a few seconds
		return nil, fmt.Errorf("%w: run this command again to go on", err)
	}
	return set, err
}
