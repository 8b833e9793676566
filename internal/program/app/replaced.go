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
	"dedupledger/internal/config/generation"
	"dedupledger/internal/core/installation"
)

func openMarkers(c config.Kafka, opts ...kgo.Opt) (m generation.Markers, err error) {
	if m.Group = c.Group; len(c.Brokers) == 0 {
		return m, nil
	}
	ours := append(clients.KafkaOptions(c), kgo.ClientID("dedup-ledger-home"), kgo.RequestRetries(1))
	if m.Kafka, err = kadm.NewOptClient(append(ours, opts...)...); err != nil {
		return m, fmt.Errorf("preparing the Kafka client: %w", err)
	}
	return m, nil
}

// readMarkers adds to h what the group's offsets show, if the command can read them.
func readMarkers(ctx context.Context, cfg *config.Config, h *installation.Home, log *slog.Logger) {
	var newest int64
	m, err := openMarkers(cfg.Kafka)
	if err == nil {
		defer m.Close()
		newest, err = m.Newest(ctx, h.Ledger)
	}
	if err != nil {
		log.Debug("cannot ask Kafka whether another database has taken over", "error", err)
	}
	h.Saw(newest)
}

// refuseReplaced keeps a command from changing a database that nobody reads any more.
func refuseReplaced(ctx context.Context, cfg *config.Config, h *installation.Home, log *slog.Logger) error {
	if h.Here && len(h.Topics) > 0 {
		readMarkers(ctx, cfg, h, log)
	}
	if h.Replaced() {
		return installation.ErrReplaced
	}
	return nil
}

// untilReplaced returns a context that also ends when another database has taken over.
// Its function makes that the process's error.
func (a *app) untilReplaced(parent context.Context) (context.Context, func(*error)) {
	ctx, cancel := context.WithCancelCause(parent)
	a.replaced = func() { cancel(installation.ErrReplaced) }
	return ctx, func(err *error) {
		if cancel(nil); errors.Is(context.Cause(ctx), installation.ErrReplaced) {
			*err = installation.ErrReplaced
		}
	}
}
