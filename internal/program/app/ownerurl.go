package app

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"dedupledger/internal/config"
	"dedupledger/internal/core/installation"
	"dedupledger/ledger/cold"
)

const compareTimeout = 10 * time.Second

// errURLsUnchecked means that the two URLs have one database name, and one cannot be reached.
var errURLsUnchecked = errors.New("cannot check that postgres.url and archive.postgres_url lead to one database")

// checkOwnerURL is requireOneDatabase for all but an erasure, and only warns if it cannot check.
// A job may have only one of the logins, and a pooler then explains the other address.
func checkOwnerURL(ctx context.Context, conn *pgx.Conn, other *config.Config, log *slog.Logger) error {
	err := requireOneDatabase(ctx, conn, other, log)
	if errors.Is(err, errURLsUnchecked) {
		log.Warn("going on with archive.postgres_url", "error", err)
		return nil
	}
	return err
}

// requireOneDatabase fails unless postgres.url and archive.postgres_url lead to one database. A
// staging file that kept production's archive section would otherwise erase tenants in
// production. conn is open to one of them, and other has the second as its postgres.url.
func requireOneDatabase(ctx context.Context, conn *pgx.Conn, other *config.Config, log *slog.Logger) error {
	if other.Archive.PostgresURL.Empty() {
		return nil
	}
	parsed, err := pgx.ParseConfig(other.Postgres.URL.Reveal())
	if err != nil {
		return errors.New("postgres.url or archive.postgres_url cannot be parsed") // the error quotes it
	}
	ours, theirs := installation.Addresses(&conn.Config().Config), installation.Addresses(&parsed.Config)
	if slices.Equal(ours, theirs) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, compareTimeout)
	defer cancel()
	second, err := cold.Connect(ctx, commandConfig(other, "dedup archive", log))
	if err != nil && parsed.Database == conn.Config().Database {
		return fmt.Errorf("%w: %w", errURLsUnchecked, err)
	}
	var here, there string
	if err == nil {
		defer func() { _ = second.Close(context.WithoutCancel(ctx)) }()
		const identity = "select dedup_database() || ' ' || dedup_server()"
		err = errors.Join(conn.QueryRow(ctx, identity).Scan(&here), second.QueryRow(ctx, identity).Scan(&there))
	}
	const advice = "Owner commands such as `dedup tenant erase` act on archive.postgres_url, so correct the one that is outdated"
	switch {
	case err != nil:
		return fmt.Errorf("postgres.url and archive.postgres_url may lead to different databases, %s and %s. %s: %w", ours, theirs, advice, err)
	case here != there:
		return fmt.Errorf("postgres.url and archive.postgres_url lead to different databases, %s and %s. %s", ours, theirs, advice)
	}
	return nil
}
