package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"dedupledger/outbox"
)

// fill spreads rows over ten partners, with the payload of River's jobs.
const fill = `
	insert into dedup_outbox (partner, intention, key, envelope, payload, headers, input_sha256, status, finished_at)
	select n % 10, n, lpad(n::text, 9, '0'), 'none', '{}', '{}', sha256(''), $2::text, case when $2 = 'acked' then now() end
	from (select nextval('dedup_outbox_seq') n from generate_series(1, $1::int)) numbers`

// newOutbox creates an outbox in its own schema.
func (b *bench) newOutbox(ctx context.Context, schema string, finished int) (*pgxpool.Pool, error) {
	c := b.pool.Config()
	c.ConnConfig.RuntimeParams["search_path"] = schema
	pool, err := pgxpool.NewWithConfig(ctx, c)
	if err != nil {
		return nil, err
	}
	return pool, errors.Join(execute(ctx, pool, "create schema "+schema), outbox.Migrate(ctx, pool),
		execute(ctx, pool, "insert into dedup_outbox_agreement (partner) select generate_series(0, 9)"),
		execute(ctx, pool, fill, finished, "acked"), execute(ctx, pool, "vacuum analyze dedup_outbox"))
}

func (b *bench) drains(ctx context.Context) error {
	fmt.Fprintf(os.Stderr, "inserting %d finished rows\n", b.finished)
	empty, errEmpty := b.newOutbox(ctx, "fresh", 0)
	full, errFull := b.newOutbox(ctx, "aged", b.finished)
	if err := errors.Join(errEmpty, errFull, migrateRiver(ctx, b.pool)); err != nil {
		return err
	}
	defer empty.Close()
	defer full.Close()
	var onEmpty, onFull, onRiver time.Duration
	for round := range b.rounds {
		fmt.Fprintf(os.Stderr, "round %d of %d\n", round+1, b.rounds)
		if err := errors.Join(b.drain(ctx, empty, &onEmpty, func(int) {}), b.drain(ctx, full, &onFull, func(int) {}),
			b.drainRiver(ctx, &onRiver), execute(ctx, empty, "truncate dedup_outbox")); err != nil {
			return err
		}
	}
	report("relay / River", b.messages*b.rounds, onEmpty, onRiver, 1)
	report("relay, full / empty table", b.messages*b.rounds, onFull, onEmpty, 0.8)
	return b.drain(ctx, empty, new(time.Duration), func(sent int) {
		if sent%max(1, b.messages/5) == 0 {
			var m runtime.MemStats
			runtime.GC()
			runtime.ReadMemStats(&m)
			fmt.Printf("heap after %d messages: %.1f MB\n", sent, float64(m.HeapAlloc)/1e6)
		}
	})
}

// drain adds to spent the time until all results are stored.
func (b *bench) drain(ctx context.Context, pool *pgxpool.Pool, spent *time.Duration, observe func(sent int)) error {
	var sent atomic.Int64
	relay, err := outbox.NewRelay(pool, outbox.SenderFunc(func(context.Context, *outbox.Delivery) error {
		observe(int(sent.Add(1)))
		return nil
	}), outbox.RelayConfig{Workers: b.workers})
	if err := errors.Join(err, execute(ctx, pool, fill, b.messages, "pending")); err != nil {
		return err
	}
	start := time.Now()
	err = relay.Drain(ctx)
	*spent += time.Since(start)
	if err == nil && int(sent.Load()) != b.messages {
		return fmt.Errorf("the relay sent %d of %d messages", sent.Load(), b.messages)
	}
	return err
}
