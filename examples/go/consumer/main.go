// Command consumer keeps the versions of each document of a clean topic in order.
package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/inbox"
)

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1) //nolint:forbidigo // this is main
	}
}

func run() error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	pool, err := pgxpool.New(ctx, os.Getenv("DATABASE_URL"))
	if err != nil {
		return err
	}
	defer pool.Close()

	name := os.Getenv("CONSUMER")
	runner, err := inbox.New(pool).NewRunner(inbox.RunnerConfig{
		Consumer:        name,
		Topics:          []string{os.Getenv("TOPIC")},
		DeadLetterTopic: os.Getenv("FAILED_TOPIC"),
		Kafka:           []kgo.Opt{kgo.SeedBrokers(strings.Split(os.Getenv("BROKERS"), ",")...)},
	}, func(ctx context.Context, tx pgx.Tx, m *inbox.Message) error {
		var versionOf *string
		for _, h := range m.Headers {
			if h.Key == "dedup-version-of" {
				versionOf = new(string(h.Value))
			}
		}
		_, err := tx.Exec(ctx, "call receive_invoice($1, $2, $3, $4)", name, m.ID, versionOf, m.Value)
		return err
	})
	if err != nil {
		return err
	}
	return runner.Run(ctx)
}
