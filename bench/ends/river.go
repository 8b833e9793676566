package main

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/riverqueue/river"
	"github.com/riverqueue/river/riverdriver/riverpgxv5"
	"github.com/riverqueue/river/rivermigrate"
)

type noop struct{}

func (noop) Kind() string { return "noop" }

func migrateRiver(ctx context.Context, pool *pgxpool.Pool) error {
	migrator, err := rivermigrate.New(riverpgxv5.New(pool), nil)
	if err == nil {
		_, err = migrator.Migrate(ctx, rivermigrate.DirectionUp, nil)
	}
	return err
}

// drainRiver adds to spent the time until all jobs are stored as completed. River runs with
// its shortest fetch cooldown, because the default would cap its rate.
func (b *bench) drainRiver(ctx context.Context, spent *time.Duration) error {
	workers := river.NewWorkers()
	river.AddWorker(workers, river.WorkFunc(func(context.Context, *river.Job[noop]) error { return nil }))
	queue, err := river.NewClient(riverpgxv5.New(b.pool), &river.Config{
		Workers: workers, Queues: map[string]river.QueueConfig{river.QueueDefault: {MaxWorkers: b.workers}},
		FetchCooldown: river.FetchCooldownMin, FetchPollInterval: 5 * time.Millisecond, Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		return err
	}
	_, err = queue.InsertMany(ctx, slices.Repeat([]river.InsertManyParams{{Args: noop{}}}, b.messages))
	if err := errors.Join(err, execute(ctx, b.pool, "analyze river_job")); err != nil {
		return err
	}
	completed, unsubscribe := queue.SubscribeConfig(&river.SubscribeConfig{ChanSize: b.messages, Kinds: []river.EventKind{river.EventKindJobCompleted}})
	defer unsubscribe()
	if err := queue.Start(ctx); err != nil {
		return err
	}
	start := time.Now()
	for range b.messages {
		<-completed
	}
	*spent += time.Since(start)
	return errors.Join(queue.Stop(ctx), execute(ctx, b.pool, "truncate river_job cascade"))
}
