package migrations

import (
	"context"
	"database/sql"
	"fmt"
	"io/fs"
	"log/slog"
	"path"
	"regexp"
	"strings"
)

// functionsSince is the migration that added dedup_meta.functions_version. The earlier
// migrations installed their functions themselves.
const functionsSince = 50

const functionsVersionSQL = "select functions_version from public.dedup_meta"

// The after.sql of every release takes this lock before it alters a function.
const lockFunctionsSQL = "select pg_advisory_xact_lock(hashtext('dedup_grants'))"

// numbered matches the functions that after.sql grants to dedup_app. Only the owner may call the others.
var numbered = regexp.MustCompile(`_\d+$`)

// functionStatements returns the statements that install current/ and record that they did.
func functionStatements() ([]Statement, error) {
	paths, _ := fs.Glob(files, "current/*/*.sql") // the pattern is valid

	// Unchecked bodies take no table locks, and may call a function of a later file.
	all := []Statement{{SQL: "set local check_function_bodies = off;"}}
	for _, file := range paths {
		text, err := fs.ReadFile(files, file)
		if err != nil {
			return nil, fmt.Errorf("reading %s: %w", file, err)
		}
		all = append(all, Statement{SQL: strings.TrimSpace(string(text))})
		if name := strings.TrimSuffix(path.Base(file), ".sql"); !numbered.MatchString(name) {
			all = append(all, Statement{SQL: "revoke all on function " + name + " from public;"})
		}
	}
	return append(all, Statement{
		SQL:   fmt.Sprintf("update dedup_meta set functions_version = %d;", Version()),
		Locks: []Lock{{Table: "dedup_meta", Mode: "ROW EXCLUSIVE"}},
		Scans: []Table{"dedup_meta"},
	}), nil
}

// finish installs the functions and runs after.sql. They share a transaction, so that a
// running program never calls a function that it has not been granted yet.
func finish(ctx context.Context, db *sql.DB, log *slog.Logger) error {
	tx, err := db.BeginTx(ctx, nil)
	if err != nil {
		return fmt.Errorf("installing the functions: %w", err)
	}
	defer func() { _ = tx.Rollback() }()
	installed, err := installFunctions(ctx, tx)
	if err != nil {
		return fmt.Errorf("installing the functions: %w", err)
	}
	if _, err = tx.ExecContext(ctx, after); err == nil {
		err = tx.Commit()
	}
	if err != nil {
		return fmt.Errorf("granting privileges and creating month partitions: %w", err)
	}
	if installed {
		log.InfoContext(ctx, "functions installed", "version", Version())
	}
	return nil
}

// installFunctions leaves the functions of this or a newer program alone.
func installFunctions(ctx context.Context, tx *sql.Tx) (installed bool, err error) {
	if _, err := tx.ExecContext(ctx, lockFunctionsSQL); err != nil {
		return false, err
	}
	var have int64
	if err := tx.QueryRowContext(ctx, functionsVersionSQL).Scan(&have); err != nil || have >= Version() {
		return false, err
	}
	all, err := functionStatements()
	if err != nil {
		return false, err
	}
	for _, s := range all {
		if _, err := tx.ExecContext(ctx, s.SQL); err != nil {
			return false, fmt.Errorf("%s: %w", firstLine(code(s.SQL)), err)
		}
	}
	return true, nil
}
