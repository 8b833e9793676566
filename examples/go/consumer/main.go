// Command consumer keeps the versions of each document of a clean topic in order.
// It rejects the documents of suppliers that are not set up yet.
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

	"dedupledger/client"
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
		headers := map[string]string{}
		for _, h := range m.Headers {
			headers[h.Key] = string(h.Value)
		}
		var pending bool
		if err := tx.QueryRow(ctx, "select exists (select from pending_supplier where position(id in $1) > 0)", m.Value).Scan(&pending); err != nil {
			return err
		} else if pending {
			return reject(ctx, headers, "unknown supplier")
		}
		_, err := tx.Exec(ctx, "call receive_invoice($1, $2, nullif($3, ''), $4)", name, m.ID, headers["dedup-version-of"], m.Value)
		return err
	})
	if err != nil {
		return err
	}
	return runner.Run(ctx)
}

// reject lets the partner's resend pass. That has a new dedup-id, so this record's mark can stay.
func reject(ctx context.Context, headers map[string]string, reason string) error {
	hub, err := client.New(os.Getenv("DEDUP_SERVER"), client.Options{TokenFile: os.Getenv("DEDUP_TOKEN_FILE")})
	if err != nil {
		return err
	}
	_, err = hub.Reject(ctx, &client.RejectRequest{
		Scope: headers["dedup-scope"], Key: headers["dedup-key"], ID: headers["dedup-id"], ReplayID: headers["dedup-replay-id"], Reason: reason,
	})
	return err
}
