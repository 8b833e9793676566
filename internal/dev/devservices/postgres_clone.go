package devservices

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"
)

// Native reports whether further servers are processes, and not containers.
func (s *Services) Native() bool { return s.engine == nil }

// ClonePostgres starts a server on a copy of the data of a native one that was stopped. Unlike two
// servers from StartPostgres, the two have the same system identifier.
func (s *Services) ClonePostgres(ctx context.Context, of *Postgres, settings ...string) (*Postgres, error) {
	return s.addPostgres(func(folder, binaries string) (*Postgres, error) {
		p, err := newPostgres(folder, binaries, settings)
		if err != nil {
			return nil, err
		}
		if err := p.makeFolder(); err != nil {
			return p, err
		}
		if err := copyTree(p.data, of.data); err != nil {
			return p, err
		}
		if err := p.user.own(p.data); err != nil {
			return p, fmt.Errorf("giving PostgreSQL's data folder to its user: %w", err)
		}
		return p, p.launch(ctx, 1)
	})
}

// RenameDatabase renames a database to which nobody is connected.
func (p *Postgres) RenameDatabase(ctx context.Context, from, to string) (*Database, error) {
	rename := "alter database " + pgx.Identifier{from}.Sanitize() + " rename to " + pgx.Identifier{to}.Sanitize()
	if err := execOn(ctx, p.URL(), "renaming database "+from, rename); err != nil {
		return nil, err
	}
	return databaseOn(p.URL(), to)
}
