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

// Status lists all migrations in order. It changes nothing.
func Status(ctx context.Context, url string) ([]State, error) {
	have, err := versionAt(ctx, url)
	if err != nil {
		return nil, err
	}
	all, err := sources()
	if err != nil {
		return nil, err
	}
	states := make([]State, len(all))
	for i, s := range all {
		states[i] = State{Source: s, Applied: s.Version <= have}
	}
	return states, nil
}

func versionAt(ctx context.Context, url string) (int64, error) {
	config, err := parse(url)
	if err != nil {
		return 0, err
	}
	if err := AdaptToProxy(config); err != nil {
		return 0, err
	}
	conn, err := pgx.ConnectConfig(ctx, config)
	if err != nil {
		return 0, fmt.Errorf("reading the migration status: %w", Brief(err))
	}
	defer func() { _ = conn.Close(context.WithoutCancel(ctx)) }()
	return readVersion(ctx, conn)
}
