package outbox

import (
	"errors"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
)

// Errors to test with [errors.Is]. Nothing was stored when one is returned.
var (
	ErrNoAgreement      = errors.New("outbox: no agreement")
	ErrPayloadChanged   = errors.New("outbox: payload changed")
	ErrKeyDoesNotFit    = errors.New("outbox: key does not fit")
	ErrEnvelope         = errors.New("outbox: malformed envelope")
	ErrCounterExhausted = errors.New("outbox: counter exhausted")
	ErrInvalid          = errors.New("outbox: invalid input")
	ErrNotMigrated      = errors.New("outbox: schema missing or outdated; run dedup outbox migrate or outbox.Migrate")
	ErrBadReceipt       = errors.New("outbox: unreadable receipt")
	ErrNotCancellable   = errors.New("outbox: cannot cancel")
)

var errorsByState = map[string]error{
	"DO001": ErrNoAgreement,
	"DO002": ErrPayloadChanged,
	"DO003": ErrKeyDoesNotFit,
	"DO004": ErrEnvelope,
	"DO005": ErrCounterExhausted,
	"DO006": ErrInvalid,
	"22021": ErrInvalid, // NUL or invalid UTF-8 in text
	"22P05": ErrInvalid, // NUL in JSON
	"23514": ErrInvalid, // a check constraint, whose name states the rule
	"42703": ErrNotMigrated,
	"42883": ErrNotMigrated,
	"42P01": ErrNotMigrated,
}

func classify(err error) error {
	if err == nil {
		return nil
	}
	if e, ok := errors.AsType[*pgconn.PgError](err); ok && errorsByState[e.Code] != nil {
		if e.TableName == "dedup_outbox_agreement" && e.ConstraintName != "" {
			return fmt.Errorf("%w: the agreement breaks the rule %q", errorsByState[e.Code], strings.ReplaceAll(e.ConstraintName, "_", " "))
		}
		return fmt.Errorf("%w: %s", errorsByState[e.Code], e.Message)
	}
	if e, ok := errors.AsType[stateError](err); ok && errorsByState[e.SQLState()] != nil {
		return fmt.Errorf("%w: %w", errorsByState[e.SQLState()], err)
	}
	return fmt.Errorf("outbox: %w", err)
}

// stateError is a server error of another driver, such as lib/pq.
type stateError interface {
	error
	SQLState() string
}
