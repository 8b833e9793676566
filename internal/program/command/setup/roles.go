package setup

import (
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// appRole is the only role to which a migration grants the filter's rights.
const appRole = "dedup_app"

// roleOf returns the role of a connection string, quoted for SQL.
func roleOf(url string) string {
	c, err := pgconn.ParseConfig(url)
	switch {
	case err != nil:
		return "ROLE"
	case c.User == appRole:
		return appRole
	default:
		return pgx.Identifier{c.User}.Sanitize()
	}
}

func joinAppRole(role string) string {
	return fmt.Sprintf("create role %s; -- unless it exists\n  grant %[1]s to %s;", appRole, role)
}

// CannotMigrate says how the role of url gets the rights that a migration lacked. asOwner
// says that url is that of --postgres-owner.
func CannotMigrate(url string, asOwner bool, cause error) error {
	if refusal, ok := errors.AsType[*pgconn.PgError](cause); ok {
		cause = refusal // without the advice for dedup migrate, which assumes its role names
	}
	role := roleOf(url)
	advice := "As an administrator, run in this database:\n  grant all on schema public to " + role + " with grant option;"
	switch {
	case asOwner:
	case role == appRole:
		advice = "Give the owner's URL with --postgres-owner"
	default:
		advice += "\nOr, if another role is to own the tables, give its URL with --postgres-owner after:\n  " + joinAppRole(role)
	}
	return fmt.Errorf("the role %s lacks the privileges to migrate: %w\n%s", role, cause, advice)
}

// NotGranted says how the role of url gets the filter's rights on a migrated database.
func NotGranted(url string) error {
	role := roleOf(url)
	return fmt.Errorf("the database is migrated, but the role %s cannot use it, because only %s gets the rights. As an administrator, run this, and repeat the command:\n  %s",
		role, appRole, joinAppRole(role))
}
