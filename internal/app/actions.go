package app

import (
	"context"
	"errors"
	"fmt"
	"log/slog"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/actions"
	"dedupledger/internal/config"
	"dedupledger/internal/connect/clients"
	"dedupledger/internal/rules"
	"dedupledger/ledger"
	"dedupledger/ledger/cold"
	"dedupledger/processor"
	"dedupledger/topics/fetchbudget"
)

func newActions(cfg *config.Config, l *cold.Ledger, budget *fetchbudget.Budget, log *slog.Logger, opts ...kgo.Opt) (*actions.Service, error) {
	set, err1 := cfg.Rules()
	router, err2 := cfg.Router()
	input, err3 := cfg.Input()
	if err := errors.Join(err1, err2, err3); err != nil {
		return nil, fmt.Errorf("compiling the configuration: %w", err)
	}
	keyer := rules.NewKeyer(set)
	evaluator := &processor.Evaluator{Router: router, Input: input, Keyer: keyer, MaxRecord: cfg.Topics.MaxRecordBytes}
	return actions.New(actions.Config{
		Store: cold.ActionStore{Ledger: l}, Kafka: append(clients.KafkaOptions(cfg.Kafka), opts...), Principal: clients.Principal(cfg.Kafka),
		Group: cfg.Kafka.Group, Router: router, MaxRecord: cfg.Topics.MaxRecordBytes, Transaction: cfg.Kafka.TransactionTimeout,
		Budget: budget, Decoder: evaluator.Decoder, LedgerScope: keyer.LedgerScope, Log: log.With("component", "actions"),
	})
}

// openActions sets a.actions if brokers are configured. Only a filter executes actions, so
// `dedup serve` never writes to Kafka.
func (a *app) openActions(ctx context.Context) (err error) {
	if len(a.Config.Kafka.Brokers) == 0 {
		return nil
	}
	if a.actions, err = newActions(a.Config, a.cold, a.fetchBudget, a.Log, a.ClientOptions...); err != nil {
		return err
	}
	a.cleanup.onStop("actions", func(context.Context) error { a.actions.Close(); return nil })
	if a.component != componentAPI {
		a.background(ctx, "action worker", a.actions.Work)
	}
	return nil
}

// replayBudget is small because a replay holds three batches: fetched, judged and in flight.
const replayBudget = 16 << 20

// OpenActions connects to Kafka and PostgreSQL for `dedup replay`.
func OpenActions(ctx context.Context, cfg *config.Config, log *slog.Logger) (s *actions.Service, end func(), err error) {
	l, err := openLedger(ctx, cfg, "dedup replay", log)
	if err != nil {
		return nil, nil, err
	}
	if s, err = newActions(cfg, l, fetchbudget.New(replayBudget), log); err != nil {
		l.Close()
		return nil, nil, err
	}
	return s, func() { s.Close(); l.Close() }, nil
}

func (a *app) reopener(cache *ledger.HotCaller) func(context.Context, *ledger.Reopening) (*ledger.Reopened, error) {
	return func(ctx context.Context, r *ledger.Reopening) (*ledger.Reopened, error) {
		return cache.Reopen(ctx, a.cold, r)
	}
}
