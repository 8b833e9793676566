package migrations

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
)

// ErrNoTLS reports that the server declined TLS.
var ErrNoTLS = errors.New("the server does not speak TLS")

// AskTLS wraps dial so that connections fail with ErrNoTLS if the server declines
// TLS.
func AskTLS(dial pgconn.DialFunc) pgconn.DialFunc {
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := dial(ctx, network, addr)
		if err != nil {
			return nil, err
		}
		return &tlsProbe{Conn: conn}, nil
	}
}

// tlsProbe inspects the one-byte reply to the SSLRequest, because pgx reports a
// refusal only as an untyped error.
type tlsProbe struct {
	net.Conn
	answered bool
}

// Read returns ErrNoTLS if the first reply is a refusal.
func (a *tlsProbe) Read(b []byte) (int, error) {
	n, err := a.Conn.Read(b)
	if !a.answered {
		a.answered = true
		if len(b) == 1 && n == 1 && b[0] == 'N' {
			return 0, ErrNoTLS
		}
	}
	return n, err
}

// attemptsError is a connection failure on one line. pgx prints a line for each
// address and TLS mode.
type attemptsError struct {
	text   string
	causes []error
}

func (e *attemptsError) Error() string   { return e.text }
func (e *attemptsError) Unwrap() []error { return e.causes }

// Brief shortens a connection error to one line and returns other errors unchanged.
// It drops ErrNoTLS if there is another cause: with sslmode=prefer pgx retries
// without TLS, and that attempt's error is the relevant one.
func Brief(err error) error {
	refused, ok := errors.AsType[*pgconn.ConnectError](err)
	if !ok {
		return err
	}
	causes := []error{refused.Unwrap()}
	if joined, ok := refused.Unwrap().(interface{ Unwrap() []error }); ok {
		causes = slices.Clone(joined.Unwrap())
	}
	isNoTLS := func(err error) bool { return errors.Is(err, ErrNoTLS) }
	if others := slices.DeleteFunc(slices.Clone(causes), isNoTLS); len(others) > 0 {
		causes = others
	}
	var said []string
	for _, c := range causes {
		if text := strings.ReplaceAll(c.Error(), "\n", "; "); !slices.Contains(said, text) {
			said = append(said, text)
		}
	}
	// Keep the context that wraps the connection error.
	text := fmt.Sprintf("connecting as %s to database %s: %s", refused.Config.User, refused.Config.Database, strings.Join(said, "; "))
	return &attemptsError{strings.Replace(err.Error(), refused.Error(), text, 1), causes}
}
