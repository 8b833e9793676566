package cold_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"dedupledger/integration/ledgerdb"
	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/dev/hung"
	"dedupledger/ledger/cold"
	"dedupledger/migrations"
)

// server is where each test makes its database: that of an administrator.
var server string

var template *ledgerdb.Template

func TestMain(m *testing.M) { os.Exit(run(m)) }

func run(m *testing.M) int {
	services, err := devservices.StartEmbedded(context.Background(), devservices.Options{})
	if err != nil {
		fmt.Fprintln(os.Stderr, "these tests need a PostgreSQL:", err)
		return 1
	}
	server = services.Database.AdminURL
	code := 1
	migrate := func(ctx context.Context, url string) error { return migrations.Up(ctx, url, migrations.Options{}) }
	if template, err = ledgerdb.NewTemplate(context.Background(), &devservices.Services{PostgresURL: server}, migrate); err == nil {
		code = m.Run()
		err = template.Drop(context.Background())
	}
	if err := errors.Join(err, services.Close(), goleak.Find()); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return code
}

// onServer runs statements as the superuser, outside the tests' databases.
func onServer(statements ...string) error {
	ctx := context.Background()
	conn, err := pgx.Connect(ctx, server)
	if err != nil {
		return err
	}
	defer conn.Close(ctx)
	for _, sql := range statements {
		if _, err := conn.Exec(ctx, sql); err != nil {
			return err
		}
	}
	return nil
}

var databases atomic.Int64

// bundle is a database of its own for one test: migrated by the owner, used by
// the application's role.
type bundle struct {
	testing.TB
	name  string
	admin *pgxpool.Pool // superuser
	l     *cold.Ledger  // as dedup_app
}

func setup(t testing.TB) *bundle {
	t.Helper()
	b := newDatabase(t, template.Copy)
	b.l = b.open(cold.Config{})
	return b
}

// setupEmpty has no schema yet, and no ledger.
func setupEmpty(t testing.TB) *bundle {
	t.Helper()
	return newDatabase(t, (&devservices.Services{PostgresURL: server}).CreateDatabase)
}

func newDatabase(t testing.TB, create func(context.Context, string) (*devservices.Database, error)) *bundle {
	t.Helper()
	ctx := context.WithoutCancel(t.Context()) // also for the clean-up
	b := &bundle{TB: t, name: fmt.Sprintf("dedup_cold_%d_%d", os.Getpid(), databases.Add(1))}
	_, err := create(ctx, b.name)
	require.NoError(t, err)
	// Half an hour off, and with daylight saving: the zone must not matter.
	require.NoError(t, onServer("alter database "+b.name+" set timezone = 'America/St_Johns'"))
	b.admin, err = pgxpool.New(ctx, b.url(""))
	require.NoError(t, err)
	t.Cleanup(func() {
		b.admin.Close()
		require.NoError(t, onServer("drop database "+b.name+" with (force)"))
	})
	return b
}

// url is that of the database for a role; "" is the superuser.
func (b *bundle) url(role string) string {
	u, err := databaseURL(b.name, role)
	require.NoError(b, err)
	return u
}

func databaseURL(name, role string) (string, error) {
	u, err := url.Parse(server)
	if err != nil {
		return "", err
	}
	u.Path = "/" + name
	if password, set := u.User.Password(); set && role != "" {
		u.User = url.UserPassword(role, password)
	} else if role != "" {
		u.User = url.User(role)
	}
	return u.String(), nil
}

func (b *bundle) open(c cold.Config) *cold.Ledger {
	b.Helper()
	if c.URL == "" {
		c.URL = b.url("dedup_app")
	}
	l, err := openLedger(b.Context(), c)
	require.NoError(b, err)
	b.Cleanup(l.Close)
	return l
}

// openLedger is cold.Open with timeouts that a busy machine does not reach. The filter retries a
// statement that timed out, but a test would fail. A test of a timeout sets its own.
func openLedger(ctx context.Context, c cold.Config) (*cold.Ledger, error) {
	c.ConnectTimeout = cmp.Or(c.ConnectTimeout, hung.Limit)
	c.StatementTimeout = cmp.Or(c.StatementTimeout, hung.Limit)
	c.SearchTimeout = cmp.Or(c.SearchTimeout, hung.Limit)
	return cold.Open(ctx, c)
}

func (b *bundle) exec(sql string, args ...any) {
	b.Helper()
	_, err := b.admin.Exec(b.Context(), sql, args...)
	require.NoError(b, err, sql)
}

// older moves the rows of a condition ("" is all) back by an interval and sets
// their end. The months they come into are made first: at a month's start there is
// none behind it.
func (b *bundle) older(by, expires, where string) {
	b.Helper()
	if where == "" {
		where = "true"
	}
	b.exec("select dedup_month(first_seen_at - interval '" + by + "') from dedup_ledger where " + where)
	b.exec("update dedup_ledger set first_seen_at = first_seen_at - interval '" + by + "', expires_at = " + expires + " where " + where)
}

// one is the only row's only column, as text.
func (b *bundle) one(sql string, args ...any) string {
	b.Helper()
	var s *string
	require.NoError(b, b.admin.QueryRow(b.Context(), "select ("+strings.TrimSuffix(sql, ";")+")::text", args...).Scan(&s), sql)
	if s == nil {
		return "null"
	}
	return *s
}
