package inbox_test

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"dedupledger/inbox"
)

func must(err error) {
	if err != nil {
		panic(err) //nolint:forbidigo // an example has no testing.T
	}
}

func Example() {
	ctx := context.Background()
	pool, err := pgxpool.New(ctx, bed.URL())
	must(err)
	defer pool.Close()
	must(inbox.Migrate(ctx, pool))
	_, err = pool.Exec(ctx, "create table invoice (number text)")
	must(err)

	for range 2 { // the broker delivers twice
		handled, err := inbox.New(pool).Handle(ctx, "billing", "message-1", func(ctx context.Context, tx pgx.Tx) error {
			_, err := tx.Exec(ctx, "insert into invoice values ('4711')")
			return err
		})
		fmt.Println(handled, err)
	}
	// Output:
	// true <nil>
	// false <nil>
}

func ExampleIdempotencyKey() {
	fmt.Println(inbox.IdempotencyKey("billing", "message-1", "charge"))
	// Output: 378a6e7d-cf44-5ada-8047-2c3effc6f375
}
