package app

import (
	"context"
	"fmt"
	"log/slog"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/config"
	"dedupledger/internal/connect/clients"
	"dedupledger/internal/decisions"
	"dedupledger/ledger/cold"
)

// newJournal returns a journal that uses Kafka if it may and brokers are configured.
func newJournal(cfg *config.Config, l *cold.Ledger, log *slog.Logger, mayWrite bool, opts ...kgo.Opt) (*decisions.Journal, error) {
	router, err := cfg.Router()
	if err != nil {
		return nil, fmt.Errorf("compiling the topic names: %w", err)
	}
	c := decisions.Config{
		Store: cold.ActionStore{Ledger: l}, Topic: router.Operator(), Group: cfg.Kafka.Group,
		Principal: clients.Principal(cfg.Kafka), Log: log.With("component", "decisions"),
	}
	if mayWrite && len(cfg.Kafka.Brokers) > 0 {
		c.Kafka = append(clients.KafkaOptions(cfg.Kafka), opts...)
	}
	return decisions.New(c)
}

// openJournal sets a.journal. `dedup serve` never writes to Kafka.
func (a *app) openJournal(ctx context.Context) (err error) {
	filters := a.component == componentFilter
	if a.journal, err = newJournal(a.Config, a.cold, a.Log, filters, a.ClientOptions...); err != nil {
		return err
	}
	a.cleanup.onStop("decisions", func(context.Context) error { a.journal.Close(); return nil })
	if filters {
		a.background(ctx, "receipt writer", a.journal.Run)
	}
	return nil
}

// Prepare repeats lost decisions and switches to the key rules that are active then.
func (a *app) Prepare(ctx context.Context) error {
	if err := a.journal.Restore(ctx); err != nil {
		return err
	}
	a.journal.Flush(ctx)
	return a.watcher().Check(ctx)
}

// ProtectDecisions gets receipts written for a command's decisions. It returns a warning if
// a restore of PostgreSQL would still undo them.
func ProtectDecisions(ctx context.Context, cfg *config.Config, log *slog.Logger) (warning string) {
	const unknown = "A restore of PostgreSQL may undo this decision: "
	l, err := openLedger(ctx, cfg, "dedup receipts", log)
	if err != nil {
		return unknown + err.Error()
	}
	defer l.Close()
	j, err := newJournal(cfg, l, log, true)
	if err != nil {
		return unknown + err.Error()
	}
	defer j.Close()
	return j.Protect(ctx)
}
