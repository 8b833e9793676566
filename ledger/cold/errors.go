package cold

import (
	"errors"
	"fmt"
	"regexp"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"dedupledger/ledger"
	"dedupledger/migrations"
)

// SQLSTATEs (PostgreSQL, appendix A) and our own, raised by the functions of
// package migrations.
const (
	codeWrongIsolation       = "DL001"
	codeFenced               = "DL002"
	codeBehind               = "DL004"
	codeOtherSchema          = "DL005"
	codeFeatureNotSupported  = "0A000"
	codeNotNullViolation     = "23502"
	codeCheckViolation       = "23514"
	codeSerializationFailure = "40001"
	codeDeadlock             = "40P01"
	codeLockNotAvailable     = "55P03"
	codeNotPermitted         = "42501"
	codeCanceled             = "57014" // statement_timeout
	codeReadOnly             = "25006"
	codeWrongState           = "55000" // many causes, such as a missing replica identity
	codeInvalidPassword      = "28P01"
	codeNoDatabase           = "3D000"
	codeNoSchema             = "3F000"
)

// classify wraps err with the operation and the matching error of package ledger.
func classify(attempt string, err error) error {
	err = migrations.Brief(err)
	if why := LoginRefused(err); why != "" {
		return fmt.Errorf("%s: %w: %s: %w", attempt, kind(err), why, err)
	}
	if sqlstate(err) == codeWrongState {
		return fmt.Errorf("%s: %w: PostgreSQL is up but refuses the statement (run `dedup doctor`): %w", attempt, kind(err), err)
	}
	return fmt.Errorf("%s: %w: %w", attempt, kind(err), err)
}

// atStart is classify for startup, when a refused login or missing privilege is fatal.
// Later either may be temporary.
func atStart(attempt string, err error) error {
	err = migrations.Brief(err)
	if why := LoginRefused(err); why != "" {
		return fmt.Errorf("%s: %w: %s: %w", attempt, ledger.ErrSchema, why, err)
	}
	if sqlstate(err) == codeNotPermitted {
		return fmt.Errorf("%s: %w: %w", attempt, ledger.ErrSchema, err)
	}
	return classify(attempt, err)
}

// Refused explains a refused connection and returns the server's error. why is empty for other errors.
func Refused(err error) (why string, said error) {
	refused, ok := errors.AsType[*pgconn.PgError](err)
	if !ok {
		return "", nil
	}
	if refused.Code == codeNoDatabase {
		return "PostgreSQL has no such database; correct its name in postgres.url, or make it (create database ... owner dedup_owner)", refused
	}
	if refused.Code == codeFeatureNotSupported && refused.Severity == "FATAL" {
		return "the server refuses the session settings as startup parameters; for RDS Proxy add startup_parameters=off to the URL", refused
	}
	return LoginRefused(err), refused
}

// LoginRefused explains a refused login, or returns "". Like the server, it does not
// reveal whether the user exists.
func LoginRefused(err error) string {
	switch code := sqlstate(err); {
	case code == codeInvalidPassword:
		return "PostgreSQL refuses the login; check the user in postgres.url and postgres.password_file (and, with a client certificate, that its common name is the user)"
	case class(code) == "28":
		return "PostgreSQL refuses the login before it looks at a password; pg_hba.conf must admit this user, database and address with the sslmode of postgres.url, and a client certificate that it demands goes into sslcert and sslkey there"
	}
	return ""
}

var errOwnFault = errors.New("ledger: this program cannot encode the statement or read its result; please report this fault")

// pgx gives these errors no type.
var misuseOfDriver = regexp.MustCompile(
	`failed to encode args\[|mismatched param and argument count|expected \d+ arguments|number of field descriptions must equal`)

// isOwnFault recognizes the errors that neither the server nor the network has caused. Any other error
// without an SQLSTATE may have left a statement's outcome unknown, and so counts as an outage.
func isOwnFault(err error) bool {
	return errors.As(err, new(pgx.ScanArgError)) || misuseOfDriver.MatchString(fmt.Sprint(err))
}

func kind(err error) error {
	code := sqlstate(err)
	if code == "" && isOwnFault(err) {
		return errOwnFault
	}

	switch code {
	case codeFenced:
		return ledger.ErrFenced
	case codeCanceled:
		return fmt.Errorf("%w: %w", ledger.ErrUnavailable, ledger.ErrTimedOut)
	case codeBehind:
		return ledger.ErrBehind
	case codeCheckViolation:
		if !namesConstraint(err) {
			return ledger.ErrUnavailable
		}
		return ledger.ErrRejected
	case codeNotNullViolation:
		return ledger.ErrRejected
	case codeNotPermitted:
		return ledger.ErrDenied
	case codeWrongIsolation, codeOtherSchema, codeFeatureNotSupported, codeNoDatabase, codeNoSchema:
		return ledger.ErrSchema
	}
	switch class(code) {
	case "22":
		return ledger.ErrRejected
	case "42":
		return ledger.ErrSchema
	}
	return ledger.ErrUnavailable
}

// namesConstraint distinguishes a check violation from a missing partition, which has the
// same SQLSTATE. Blaming records for a detached month would dead-letter all of them.
func namesConstraint(err error) bool {
	refused, ok := errors.AsType[*pgconn.PgError](err)
	return ok && refused.ConstraintName != "" && refused.TableName != "dedup_position"
}

// wroteNothing reports whether the server rolled back because of contention, so a retry is safe.
func wroteNothing(err error) bool {
	switch sqlstate(err) {
	case codeLockNotAvailable, codeDeadlock, codeSerializationFailure:
		return true
	}
	return false
}

// lostPrimary reports whether the server no longer accepts writes. Its connection must leave the pool.
func lostPrimary(err error) bool {
	code := sqlstate(err)
	return code == codeReadOnly || class(code) == "57" && code != codeCanceled // 57: shutting down
}

func sqlstate(err error) string {
	if refused, ok := errors.AsType[*pgconn.PgError](err); ok {
		return refused.Code
	}
	return ""
}

func class(code string) string {
	if len(code) != 5 {
		return ""
	}
	return code[:2]
}
