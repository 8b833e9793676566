package migrations

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// Options of Up. The zero value is the default.
type Options struct {
	// LockTimeout limits the wait for a table lock. Keep it short: registrations queue
	// behind a waiting migration. Default 2 s.
	LockTimeout time.Duration
	// Retries is how often the upgrade is repeated after LockTimeout or a deadlock.
	Retries int
	// SkipIndexes leaves an existing ledger's online indexes to a later call, so that
	// filters that wait for this one can start sooner.
	SkipIndexes bool
	// Logger gets one line per applied migration; nil discards.
	Logger *slog.Logger
}

func (o Options) withDefaults() Options {
	if o.LockTimeout <= 0 {
		o.LockTimeout = 2 * time.Second
	}
	o.Logger = cmp.Or(o.Logger, slog.New(slog.DiscardHandler))
	return o
}

const (
	lockNotAvailable      = "55P03" // SQLSTATE: the end of a lock_timeout
	deadlockDetected      = "40P01" // SQLSTATE: a running program locks two tables in the other order
	insufficientPrivilege = "42501" // SQLSTATE
	noUsableSchema        = "3F000" // SQLSTATE: no USAGE on public
)

// Up applies the pending migrations, installs the functions, grants privileges and creates the next
// month partitions, all in one transaction. It then builds the online indexes, while filters run.
// Concurrent calls are safe. url is a connection string for the schema's owner.
func Up(ctx context.Context, url string, o Options) error {
	o = o.withDefaults()
	for attempt := 0; ; attempt++ {
		err := up(ctx, url, o)
		refused, ok := errors.AsType[*pgconn.PgError](err)
		if !ok || attempt >= o.Retries || refused.Code != lockNotAvailable && refused.Code != deadlockDetected {
			return err
		}
		pause := o.LockTimeout // queries get as long as they were held up
		if refused.Code == deadlockDetected {
			pause = min(pause, time.Second)
		}
		o.Logger.InfoContext(ctx, "a table is locked; retrying the migration", "attempt", attempt+1, "of", o.Retries)
		select {
		case <-ctx.Done():
			return errors.Join(err, ctx.Err())
		case <-time.After(pause):
		}
	}
}

// up makes one attempt. It has a connection of its own, because a failed index build leaves one
// without a lock timeout.
func up(ctx context.Context, url string, o Options) error {
	conn, err := open(ctx, url, o.LockTimeout)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close(context.WithoutCancel(ctx)) }()

	found, err := migrate(ctx, conn, o)
	refused, ok := errors.AsType[*pgconn.PgError](err)
	if ok && (refused.Code == insufficientPrivilege || refused.Code == noUsableSchema) {
		return fmt.Errorf("the role lacks the privileges to migrate: connect as the schema's owner, "+
			"which needs CREATE on schema public (as an administrator, in this database: grant all on schema public to dedup_owner with grant option): %w", err)
	}
	if err != nil {
		return err
	}

	if o.SkipIndexes && found > 0 {
		return nil
	}
	if err := buildIndexes(ctx, conn, o.Logger, found == 0); err != nil {
		return fmt.Errorf("building indexes (the schema is usable; run `dedup migrate up` again to finish): %w", err)
	}
	return nil
}

// open applies the session settings that migrations rely on. There is no
// statement_timeout, because building an index can take long.
func open(ctx context.Context, url string, lockTimeout time.Duration) (*pgx.Conn, error) {
	config, err := parse(url)
	if err != nil {
		return nil, err
	}
	config.RuntimeParams["lock_timeout"] = strconv.FormatInt(lockTimeout.Milliseconds(), 10)
	config.RuntimeParams["statement_timeout"] = "0"
	config.RuntimeParams["timezone"] = "UTC"
	config.RuntimeParams["search_path"] = "public"
	config.RuntimeParams["default_transaction_isolation"] = "read committed"
	config.RuntimeParams["application_name"] = "dedup-migrate"
	if err := AdaptToProxy(config); err != nil {
		return nil, err
	}

	conn, err := pgx.ConnectConfig(ctx, config)
	if err != nil {
		return nil, fmt.Errorf("applying migrations: %w", Brief(err))
	}
	if err := liftTransactionTimeout(ctx, conn); err != nil {
		return nil, errors.Join(err, conn.Close(ctx))
	}
	return conn, nil
}

// liftTransactionTimeout is no startup parameter, because servers before PostgreSQL 17 would refuse it.
func liftTransactionTimeout(ctx context.Context, conn *pgx.Conn) error {
	_, err := conn.Exec(ctx, `select set_config(name, '0', false) from pg_settings where name = 'transaction_timeout'`)
	return err
}

// parse never repeats the URL in its error: it may hold a password.
func parse(url string) (*pgx.ConnConfig, error) {
	config, err := pgx.ParseConfig(url)
	if err != nil {
		return nil, errors.New("the PostgreSQL URL is invalid: expected postgres://user@host:port/database")
	}
	config.ConnectTimeout = cmp.Or(config.ConnectTimeout, connectTimeout)
	config.DialFunc = AskTLS(config.DialFunc)
	return config, nil
}

// connectTimeout limits the wait for each host, unless the URL has connect_timeout.
const connectTimeout = 10 * time.Second
