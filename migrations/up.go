package migrations

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/stdlib"
	"github.com/pressly/goose/v3"
	"github.com/pressly/goose/v3/lock"
)

// Options of Up. The zero value is the default.
type Options struct {
	// LockTimeout limits the wait for a table lock. Keep it short: registrations queue
	// behind a waiting migration. Default 2 s.
	LockTimeout time.Duration
	// Retries is how often a migration is retried after LockTimeout or a deadlock.
	Retries int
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

// Up applies the pending migrations, each in its own transaction. It then builds the online
// indexes, installs the functions, grants privileges, creates the next month partitions and drops
// unused functions. Concurrent calls are safe. url is a connection string for the schema's owner.
func Up(ctx context.Context, url string, o Options) error {
	o = o.withDefaults()
	u := upgrade{url: url, options: o}
	for attempt := 0; ; attempt++ {
		err := u.attempt(ctx)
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

// Migrations up to this one replace functions themselves, so their grants cannot wait.
const lastWithFunctions = 49

// upgrade is what one call of Up keeps between its attempts.
type upgrade struct {
	url       string
	options   Options
	grantsDue bool // a migration up to lastWithFunctions was applied
}

// attempt has connections of its own, because a failed index build leaves one without a lock timeout.
func (u *upgrade) attempt(ctx context.Context) error {
	o := u.options
	db, err := open(u.url, o.LockTimeout)
	if err != nil {
		return err
	}
	defer func() { _ = db.Close() }()
	provider, err := newProvider(db)
	if err != nil {
		return err
	}
	applied, err := provider.Up(ctx)
	if partial, ok := errors.AsType[*goose.PartialError](err); ok {
		applied = partial.Applied
	}
	for _, r := range applied {
		u.grantsDue = u.grantsDue || r.Source.Version <= lastWithFunctions
		o.Logger.InfoContext(ctx, "migration applied", "version", r.Source.Version, "took", r.Duration.Round(time.Millisecond).String())
	}
	if err != nil {
		err = fmt.Errorf("applying migrations: %w", Brief(err))
	} else if !u.grantsDue {
		// Running programs keep their functions until the indexes that the new ones need are built.
		if err = buildIndexes(ctx, db, o.Logger, false); err != nil {
			err = fmt.Errorf("building indexes (running processes go on; run `dedup migrate up` again to finish): %w", err)
		}
	}
	if err == nil {
		err = finish(ctx, db, o.Logger)
	}
	var refused *pgconn.PgError
	if errors.As(err, &refused) && (refused.Code == insufficientPrivilege || refused.Code == noUsableSchema) {
		return fmt.Errorf("the role lacks the privileges to migrate: connect as the schema's owner, "+
			"which needs CREATE on schema public (as an administrator, in this database: grant all on schema public to dedup_owner with grant option): %w", err)
	}
	if err != nil {
		return err
	}

	newLedger := len(applied) > 0 && applied[0].Source.Version == 1
	if err := buildIndexes(ctx, db, o.Logger, newLedger); err != nil {
		return fmt.Errorf("building indexes (the schema is usable; run `dedup migrate up` again to finish): %w", err)
	}
	if err := dropRetired(ctx, db, o, newLedger); err != nil {
		return fmt.Errorf("dropping unused functions (the schema is usable; run `dedup migrate up` again to finish): %w", err)
	}
	return nil
}

// open applies the session settings that migrations rely on. There is no
// statement_timeout, because building an index can take long.
func open(url string, lockTimeout time.Duration) (*sql.DB, error) {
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
	return stdlib.OpenDB(*config, stdlib.OptionAfterConnect(liftTransactionTimeout)), nil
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

func newProvider(db *sql.DB) (*goose.Provider, error) {
	// A concurrent run waits up to 5 minutes for this advisory lock.
	locker, err := lock.NewPostgresSessionLocker(lock.WithLockTimeout(1, 300))
	if err != nil {
		return nil, fmt.Errorf("creating the migration lock: %w", err)
	}
	sub, err := fs.Sub(files, "sql")
	if err != nil {
		return nil, fmt.Errorf("opening the embedded migrations: %w", err)
	}
	provider, err := goose.NewProvider(goose.DialectPostgres, db, sub,
		goose.WithSessionLocker(locker),
		goose.WithTableName(table),
		goose.WithDisableGlobalRegistry(true),
		goose.WithLogger(goose.NopLogger()),
	)
	if err != nil {
		return nil, fmt.Errorf("preparing the migrations: %w", err)
	}
	return provider, nil
}

// connectTimeout limits the wait for each host, unless the URL has connect_timeout.
const connectTimeout = 10 * time.Second
