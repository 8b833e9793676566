package outbox_test

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"dedupledger/outbox"
)

func must(err error) {
	if err != nil {
		panic(err)
	}
}

func Example() {
	ctx := context.Background()
	pool, err := pgxpool.New(ctx, bed.URL())
	must(err)
	defer pool.Close()
	must(outbox.Migrate(ctx, pool))
	must(outbox.SetAgreement(ctx, pool, outbox.Agreement{Partner: "globex", Envelope: outbox.EDIFACT}))

	for range 2 { // the user clicks twice
		must(pgx.BeginFunc(ctx, pool, func(tx pgx.Tx) error {
			stored, err := outbox.Put(ctx, tx, outbox.Message{
				Partner: "globex", Intention: "order/4711",
				Payload: []byte("UNB+UNOC:3+ACME+GLOBEX+261102:0930+'UNZ+0+'"),
			})
			fmt.Println(stored.Key, stored.Created)
			return err
		}))
	}

	relay, err := outbox.NewRelay(pool, outbox.SenderFunc(func(_ context.Context, d *outbox.Delivery) error {
		fmt.Println(string(d.Payload))
		return nil
	}), outbox.RelayConfig{})
	must(err)
	must(relay.Drain(ctx))
	// Output:
	// 000000001 true
	// 000000001 false
	// UNB+UNOC:3+ACME+GLOBEX+261102:0930+000000001'UNZ+0+000000001'
}
