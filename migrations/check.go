package migrations

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// VersionError reports a schema version that this program cannot use.
type VersionError struct {
	Have, Want int64 // Have 0: no schema
	RunsFrom   int64 // oldest Want that the schema admits; set if Have > Want
}

func (e *VersionError) Error() string {
	switch {
	case e.Have == 0:
		return "the database holds no ledger yet: run `dedup migrate up` as the schema's owner"
	case e.Have < e.Want:
		return fmt.Sprintf("the schema is version %d, this program needs %d: run `dedup migrate up` as the schema's owner", e.Have, e.Want)
	default:
		return fmt.Sprintf("the schema is version %d and needs a program for schema %d or later, but this one is for schema %d: "+
			"install the newer program", e.Have, e.RunsFrom, e.Want)
	}
}

// Querier is a pgx connection, pool or transaction.
type Querier interface {
	QueryRow(ctx context.Context, sql string, args ...any) pgx.Row
}

// undefinedTable is SQLSTATE 42P01.
const undefinedTable = "42P01"

// Check returns a *VersionError if this program cannot use the schema. It accepts
// any newer schema whose dedup_meta.runs_from is at most Version, so processes can
// be replaced one by one after a migration.
func Check(ctx context.Context, conn Querier) error {
	have, err := readProgress(ctx, conn)
	if err != nil {
		return err
	}
	want := Version()
	if have.complete() < want {
		return &VersionError{Have: have.complete(), Want: want}
	}
	if have.migrations == want {
		return nil
	}
	wrong := &VersionError{Have: have.migrations, Want: want}
	if err := conn.QueryRow(ctx, "select runs_from from public.dedup_meta").Scan(&wrong.RunsFrom); err != nil {
		return fmt.Errorf("reading dedup_meta.runs_from: %w", err)
	}
	if want >= wrong.RunsFrom {
		return nil
	}
	return wrong
}

// progress is how far a database is migrated. Both versions are 0 where there is no schema.
type progress struct {
	migrations int64 // the newest one that was applied
	functions  int64 // lower after a run that stopped before it installed them
}

// complete is the newest version whose tables and functions are both there.
func (p progress) complete() int64 { return min(p.migrations, p.functions) }

func readProgress(ctx context.Context, conn Querier) (p progress, err error) {
	err = conn.QueryRow(ctx, "select coalesce(max(version_id), 0) from public."+table+" where is_applied").Scan(&p.migrations)
	var refused *pgconn.PgError
	if errors.As(err, &refused) && refused.Code == undefinedTable {
		return progress{}, nil
	}
	p.functions = p.migrations
	if err == nil && p.migrations >= functionsSince {
		err = conn.QueryRow(ctx, functionsVersionSQL).Scan(&p.functions)
	}
	if err != nil {
		return progress{}, fmt.Errorf("reading the schema's version: %w", err)
	}
	return p, nil
}
