package marks

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Errors to test with [errors.Is].
var (
	ErrNoID        = errors.New("inbox: the message has no ID")
	ErrMalformedID = errors.New("inbox: an ID must be UTF-8 of at most 255 bytes without control characters")
	ErrInvalid     = errors.New("inbox: invalid argument")
	ErrUnavailable = errors.New("inbox: a service is unavailable")
	ErrNotMigrated = errors.New("inbox: table dedup_inbox is missing; call inbox.Migrate or apply inbox/migrations/00001_inbox.sql")

	// ErrTransactionEnded means that the handler ran COMMIT or ROLLBACK. What it committed stays.
	ErrTransactionEnded = errors.New("inbox: the handler ended the transaction")
	// ErrConnectionLost is an [ErrUnavailable] during the handler or the commit, which the
	// message itself may have caused.
	ErrConnectionLost = fmt.Errorf("%w: the database connection was lost", ErrUnavailable)
)

// HandlerError gives a failure the code that its dead letter will carry.
type HandlerError struct {
	// Code has up to 64 characters of a-z 0-9 _ . and -.
	Code string
	// Permanent skips the retries.
	Permanent bool
	// Err is logged at debug level only.
	Err error
}

func (e *HandlerError) Error() string { return fmt.Sprintf("inbox: %s: %v", e.Code, e.Err) }
func (e *HandlerError) Unwrap() error { return e.Err }

// Unreadable marks a parse error, so that a runner dead-letters the message at once.
func Unreadable(err error) error {
	return &HandlerError{Code: "message.unreadable", Permanent: true, Err: err}
}

// PanicError reports a handler that panicked.
type PanicError struct {
	Value any
	Stack []byte
}

func (e *PanicError) Error() string {
	return fmt.Sprintf("inbox: the handler panicked: %v\n%s", e.Value, e.Stack)
}

// Call runs a handler and returns its panic as a [PanicError].
func Call(ctx context.Context, fn func(context.Context) error) (err error) {
	defer func() {
		if v := recover(); v != nil {
			err = &PanicError{Value: v, Stack: debug.Stack()}
		}
	}()
	return fn(ctx)
}

func unavailable(err error) error {
	switch sqlState(err) {
	case "42P01":
		return ErrNotMigrated
	case "42P05", "26000": // a prepared statement exists already, or is missing
		return fmt.Errorf("%w: %w; behind PgBouncer, add default_query_exec_mode=exec to the URL", ErrUnavailable, err)
	}
	return fmt.Errorf("%w: %w", ErrUnavailable, err)
}

// CheckNames reports whether consumer and id can name a mark.
func CheckNames(consumer, id string) error {
	switch {
	case strings.TrimSpace(id) == "":
		return ErrNoID
	case !wellFormed(id):
		return ErrMalformedID
	case !wellFormed(consumer):
		return fmt.Errorf("%w: the consumer name must be 1 to 255 bytes of text", ErrInvalid)
	}
	return nil
}

func wellFormed(s string) bool {
	return s != "" && len(s) <= 255 && utf8.ValidString(s) && !strings.ContainsFunc(s, unicode.IsControl)
}
