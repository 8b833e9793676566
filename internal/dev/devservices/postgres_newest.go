package devservices

import (
	"context"
	"os"
	"path/filepath"
)

const newestPostgres = "postgresql-18"

// StartNewestPostgres starts the newest supported PostgreSQL, for the settings that older servers lack.
func (s *Services) StartNewestPostgres(ctx context.Context, settings ...string) (*Postgres, error) {
	installed := s.Tool(newestPostgres)
	if os.Geteuid() == 0 {
		installed = filepath.Join("/opt/dedup-ledger", newestPostgres) // see install.sh
	}
	if !executable(filepath.Join(installed, "bin", "postgres")) {
		return nil, absent(newestPostgres + " is not installed: run internal/dev/devservices/install.sh")
	}

	return add(s, "postgres", func(folder string) (*Postgres, error) {
		return startPostgres(ctx, folder, filepath.Join(installed, "bin"), settings)
	})
}
