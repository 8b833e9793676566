package migrations

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"
)

// State is one migration and whether it was applied.
type State struct {
	Source
	Applied bool
}

// Status lists all migrations in order. One counts as applied once its functions are
// installed too. Status changes nothing.
func Status(ctx context.Context, url string) ([]State, error) {
	have, err := progressAt(ctx, url)
	if err != nil {
		return nil, err
	}
	all, err := sources()
	if err != nil {
		return nil, err
	}
	states := make([]State, len(all))
	for i, s := range all {
		states[i] = State{Source: s, Applied: s.Version <= have.complete()}
	}
	return states, nil
}

func progressAt(ctx context.Context, url string) (progress, error) {
	config, err := parse(url)
	if err != nil {
		return progress{}, err
	}
	if err := AdaptToProxy(config); err != nil {
		return progress{}, err
	}
	conn, err := pgx.ConnectConfig(ctx, config)
	if err != nil {
		return progress{}, fmt.Errorf("reading the migration status: %w", Brief(err))
	}
	defer func() { _ = conn.Close(context.WithoutCancel(ctx)) }()
	return readProgress(ctx, conn)
}
