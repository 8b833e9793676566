// Package ledgerdb gives each test a migrated database. Copying one takes a fraction of
// the CPU that the migrations take.
package ledgerdb

import (
	"context"
	"errors"
	"fmt"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	"dedupledger/internal/dev/devservices"
)

// Template is an empty ledger that is only copied.
type Template struct{ db *devservices.Database }

// NewTemplate creates a database on the services' PostgreSQL and calls migrate with its owner's URL.
func NewTemplate(ctx context.Context, s *devservices.Services, migrate func(ctx context.Context, url string) error) (*Template, error) {
	db, err := s.CreateDatabase(ctx, "dedup_template_"+uuid.NewString()[:8])
	if err != nil {
		return nil, err
	}
	if err := migrate(ctx, db.OwnerURL); err != nil {
		return nil, errors.Join(err, db.Drop(context.WithoutCancel(ctx)))
	}
	return &Template{db}, nil
}

// Copy creates a database with a ledger ID of its own.
func (t *Template) Copy(ctx context.Context, name string) (*devservices.Database, error) {
	db, err := t.db.Copy(ctx, name)
	if err != nil {
		return nil, err
	}
	return db, renewLedgerID(ctx, db)
}

func renewLedgerID(ctx context.Context, db *devservices.Database) error {
	conn, err := pgx.Connect(ctx, db.OwnerURL)
	if err != nil {
		return fmt.Errorf("connecting to database %s: %w", db.Name, err)
	}
	defer conn.Close(context.WithoutCancel(ctx))
	if _, err := conn.Exec(ctx, "update dedup_meta set ledger_id = gen_random_uuid()"); err != nil {
		return fmt.Errorf("giving database %s its ledger ID: %w", db.Name, err)
	}
	return nil
}

// Drop removes the template and leaves the copies.
func (t *Template) Drop(ctx context.Context) error { return t.db.Drop(ctx) }
