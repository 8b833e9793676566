package migrations

import (
	"context"
	"log/slog"
)

// Exported for tests.
var (
	Statements         = statements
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
	db, err := open(url, 0)
	if err != nil {
		return err
	}
	defer db.Close()
	provider, err := newProvider(db)
	if err == nil {
		_, err = provider.UpTo(ctx, version)
	}
	return err
}

// ReplacePayloadIndex runs the step that a plan describes only in a comment.
func ReplacePayloadIndex(ctx context.Context, url string) error {
	db, err := open(url, 0)
	if err != nil {
		return err
	}
	defer db.Close()
	return buildIndexes(ctx, db, slog.New(slog.DiscardHandler), false)
}
