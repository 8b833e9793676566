package installation

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// Remote is the database at an address of the home.
type Remote interface {
	// Home returns ErrGone if no database answers there.
	Home(ctx context.Context, address string) (*Home, error)
	// NoteTakeover tells it of its successor.
	NoteTakeover(ctx context.Context, address string, successor *Home) error
}

// ErrGone means that no filter can work at an address.
var ErrGone = errors.New("no database answers")

// Login implements Remote with the user, password and TLS settings of the URL that it returns.
type Login func() (url string, err error)

// remoteTimeout limits a connection and its one statement.
const remoteTimeout = 5 * time.Second

// Home implements Remote.
func (l Login) Home(ctx context.Context, address string) (h *Home, err error) {
	err = l.with(ctx, address, func(ctx context.Context, conn *pgx.Conn) error {
		h, err = Read(ctx, conn)
		return err
	})
	return h, err
}

// NoteTakeover implements Remote.
func (l Login) NoteTakeover(ctx context.Context, address string, successor *Home) error {
	return l.with(ctx, address, func(ctx context.Context, conn *pgx.Conn) error {
		_, err := conn.Exec(ctx, "select dedup_note_takeover($1, $2) where not pg_is_in_recovery()", successor.Ledger.String(), successor.Generation)
		return err
	})
}

func (l Login) with(ctx context.Context, address string, do func(context.Context, *pgx.Conn) error) error {
	config, err := l.at(address)
	if err != nil {
		return err
	}
	limited, cancel := context.WithTimeout(ctx, remoteTimeout)
	defer cancel()
	conn, err := pgx.ConnectConfig(limited, config)
	if err != nil {
		if ctx.Err() == nil && noDatabase(err) {
			return fmt.Errorf("%w: %w", ErrGone, err)
		}
		return err
	}
	defer func() { _ = conn.Close(limited) }()
	return do(limited, conn)
}

// at fails for a Unix socket, which may be another machine's.
func (l Login) at(address string) (*pgx.ConnConfig, error) {
	hostPort, database, _ := strings.Cut(address, "/")
	host, portText, _ := net.SplitHostPort(hostPort) // an error leaves no port
	port, err := strconv.ParseUint(portText, 10, 16)
	if err != nil {
		return nil, fmt.Errorf("%s is no TCP address", address)
	}
	url, err := l()
	if err != nil {
		return nil, err
	}
	c, err := pgx.ParseConfig(url)
	if err != nil {
		return nil, errors.New("postgres.url cannot be read") // the parser's message may hold the password
	}
	var modes []*pgconn.FallbackConfig // a host has one entry per TLS mode
	for _, f := range c.Fallbacks {
		if f.Host == c.Host && f.Port == c.Port {
			modes = append(modes, &pgconn.FallbackConfig{Host: host, Port: uint16(port), TLSConfig: forHost(f.TLSConfig, host)})
		}
	}
	c.Host, c.Port, c.Database, c.TLSConfig, c.Fallbacks = host, uint16(port), database, forHost(c.TLSConfig, host), modes
	c.ValidateConnect, c.DefaultQueryExecMode = nil, pgx.QueryExecModeExec // it may be a standby, or behind a pooler
	c.RuntimeParams = map[string]string{"application_name": "dedup takeover"}
	return c, nil
}

// forHost changes c, because pgx gives a clone no client certificate.
func forHost(c *tls.Config, host string) *tls.Config {
	if c != nil {
		c.ServerName = host
	}
	return c
}

// noDatabase is also true of a proxy whose server is down, and false of a refused login.
func noDatabase(err error) bool {
	if refusal, ok := errors.AsType[*pgconn.PgError](err); ok {
		const missing, notAccepting = "3D000", "57P03"
		return refusal.Code == missing || refusal.Code == notAccepting
	}
	if op, ok := errors.AsType[*net.OpError](err); ok {
		return op.Op != "remote error" // a TLS alert
	}
	return errors.As(err, new(*net.DNSError)) || errors.Is(err, context.DeadlineExceeded) || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
}
