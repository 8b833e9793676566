// Command sender books an invoice and queues it for sending in one transaction.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"dedupledger/outbox"
)

func main() {
	if err := run(context.Background(), os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1) //nolint:forbidigo // this is main
	}
}

func run(ctx context.Context, args []string) error {
	if len(args) != 2 {
		return errors.New("usage: sender NUMBER FILE")
	}
	number := args[0]
	payload, err := os.ReadFile(args[1]) //nolint:gosec // the user names the file
	if err != nil {
		return err
	}
	pool, err := pgxpool.New(ctx, os.Getenv("DATABASE_URL"))
	if err != nil {
		return err
	}
	defer pool.Close()

	return pgx.BeginFunc(ctx, pool, func(tx pgx.Tx) error {
		put, err := outbox.Put(ctx, tx, outbox.Message{Partner: "globex", Intention: "invoice/" + number, Payload: payload})
		if err != nil || !put.Created {
			return err
		}
		_, err = tx.Exec(ctx, "insert into sent_invoice values ($1)", number)
		return err
	})
}
