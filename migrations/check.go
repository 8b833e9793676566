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
}

func (e *VersionError) Error() string {
	switch {
	case e.Have == 0:
		return "the database holds no ledger yet: run `dedup migrate up` as the schema's owner"
	case e.Have < e.Want:
		return fmt.Sprintf("the schema is version %d, this program needs %d: run `dedup migrate up` as the schema's owner", e.Have, e.Want)
	default:
		return fmt.Sprintf("the schema is version %d, but this program is for version %d: install the newer program", e.Have, e.Want)
	}
}

// Querier is a pgx connection, pool or transaction.
type Querier interface {
	QueryRow(ctx context.Context, sql string, args ...any) pgx.Row
}

// undefinedTable is SQLSTATE 42P01.
const undefinedTable = "42P01"

// Check returns a *VersionError unless the schema is this program's.
func Check(ctx context.Context, conn Querier) error {
	have, err := readVersion(ctx, conn)
	if err != nil {
		return err
	}
	if have != Version() {
		return &VersionError{Have: have, Want: Version()}
	}
	return nil
}

// Guard returns a SQL condition that fails its statement unless the schema is this program's.
// Every statement that gives a verdict has it, so a process stops judging once it is outdated.
func Guard() string {
	return fmt.Sprintf("dedup_require_schema(%d)", Version())
}

// readVersion returns the newest migration that was applied, or 0 if there is no schema.
func readVersion(ctx context.Context, conn Querier) (int64, error) {
	var version int64
	err := conn.QueryRow(ctx, "select coalesce(max(version_id), 0) from public.dedup_migration where is_applied").Scan(&version)
	if refused, ok := errors.AsType[*pgconn.PgError](err); ok && refused.Code == undefinedTable {
		return 0, nil
	}
	if err != nil {
		return 0, fmt.Errorf("reading the schema's version: %w", err)
	}
	return version, nil
}
