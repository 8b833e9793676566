package migrations

import (
	"context"
	"log/slog"

	"github.com/jackc/pgx/v5"
)

// Exported for tests.
var (
	Statements         = statements
	InstallFunctions   = installFunctions
	Sources            = sources
	FunctionStatements = functionStatements
)

// AfterStatement returns after.sql as a statement.
func AfterStatement() (Statement, error) {
	s, _, err := annotated(after)
	return s, err
}

// UpTo applies the migrations up to a version, and nothing else.
func UpTo(ctx context.Context, url string, version int64) error {
	conn, err := open(ctx, url, 0)
	if err != nil {
		return err
	}
	defer conn.Close(ctx)
	return pgx.BeginFunc(ctx, conn, func(tx pgx.Tx) error {
		found, err := begin(ctx, tx, 0)
		if err != nil {
			return err
		}
		return applyMigrations(ctx, tx, found, version, slog.New(slog.DiscardHandler))
	})
}

// ReplacePayloadIndex runs the step that a plan describes only in a comment.
func ReplacePayloadIndex(ctx context.Context, url string) error {
	conn, err := open(ctx, url, 0)
	if err != nil {
		return err
	}
	defer conn.Close(ctx)
	return buildIndexes(ctx, conn, slog.New(slog.DiscardHandler), false)
}
