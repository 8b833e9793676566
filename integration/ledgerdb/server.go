package ledgerdb

import (
	"context"

	"dedupledger/internal/dev/devservices"
)

// unclaimed names the database of a Server, and of each copy until Claim.
const unclaimed = "dedup_unclaimed"

// Server is a stopped native PostgreSQL with an empty ledger, for tests that need a server of their
// own. It is only copied, and ends with the services.
type Server struct {
	services *devservices.Services
	stopped  *devservices.Postgres
}

// NewServer creates the server and calls migrate with the URL of its database's owner.
func NewServer(ctx context.Context, s *devservices.Services, migrate func(ctx context.Context, url string) error) (*Server, error) {
	pg, err := s.StartPostgres(ctx)
	if err != nil {
		return nil, err
	}
	db, err := pg.CreateDatabase(ctx, unclaimed)
	if err != nil {
		return nil, err
	}
	if err := migrate(ctx, db.OwnerURL); err != nil {
		return nil, err
	}
	return &Server{services: s, stopped: pg}, pg.Stop(ctx)
}

// Copy starts a copy of the server. Claim returns its database.
func (s *Server) Copy(ctx context.Context, settings ...string) (*devservices.Postgres, error) {
	return s.services.ClonePostgres(ctx, s.stopped, settings...)
}

// Claim gives the database of a Server's copy a name and a ledger ID of its own.
func Claim(ctx context.Context, pg *devservices.Postgres, name string) (*devservices.Database, error) {
	db, err := pg.RenameDatabase(ctx, unclaimed, name)
	if err != nil {
		return nil, err
	}
	return db, renewLedgerID(ctx, db)
}
