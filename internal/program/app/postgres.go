package app

import (
	"context"
	"errors"
	"log/slog"

	"dedupledger/internal/base/connect"
	"dedupledger/internal/config"
	"dedupledger/ledger"
	"dedupledger/ledger/cold"
	"dedupledger/migrations"
)

// openCold waits for PostgreSQL. A wrong schema or login fails the start, and so does a copy.
func (a *app) openCold(ctx context.Context, name string) error {
	c := a.Config.Postgres
	err := a.ready.Retry(ctx, a.Log, "postgres", func(ctx context.Context) error {
		l, err := cold.Open(ctx, coldConfig(a.Config, name, a.Log))
		a.cold = l
		return ExplainPostgres(c, err)
	}, func(err error) bool { return errors.Is(err, ledger.ErrUnavailable) && !connect.Permanent(err) })
	if err != nil {
		return err
	}
	a.cleanup.onStop("postgres", func(context.Context) error { a.cold.Close(); return nil })
	// Before admit, which may wait: /readyz tells its cause only to a caller with the secret.
	if err := a.watchAccess(ctx); err != nil {
		return err
	}
	return a.admit(ctx)
}

func coldConfig(cfg *config.Config, name string, log *slog.Logger) cold.Config {
	c := cfg.Postgres
	return cold.Config{
		SearchURL: c.SearchURL.Reveal(), SearchPassword: c.Search().PasswordSource(), SearchTimeout: cfg.HTTP.SearchTimeout,
		URL: c.URL.Reveal(), Password: c.PasswordSource(), Files: func() error { return checkPostgresFiles(c) },
		MaxConns: int32(c.Pool.Max), Lifetime: c.Pool.Lifetime, ConnectTimeout: c.Pool.ConnectTimeout, //nolint:gosec // bounded by the configuration
		TCPUserTimeout: c.Pool.TCPUserTimeout, LockTimeout: c.LockTimeout, StatementTimeout: c.StatementTimeout,
		NoStatementCache: !c.StatementCache, KeepPerKey: cfg.Sightings.KeepPerKey, RequireSyncStandby: c.RequireSyncStandby,
		ApplicationName: name, Logger: log,
	}
}

// commandConns is enough for a command, which does one thing at a time.
const commandConns = 2

// commandConfig is how a command connects to PostgreSQL.
func commandConfig(cfg *config.Config, name string, log *slog.Logger) cold.Config {
	p := cfg.Postgres
	return cold.Config{
		URL: p.URL.Reveal(), Password: p.PasswordSource(), Files: func() error { return checkPostgresFiles(p) }, MaxConns: commandConns,
		ConnectTimeout: p.Pool.ConnectTimeout, TCPUserTimeout: p.Pool.TCPUserTimeout, LockTimeout: p.LockTimeout,
		StatementTimeout: p.StatementTimeout, NoStatementCache: !p.StatementCache, ApplicationName: name, Logger: log,
	}
}

// ExplainPostgres adds the cause and fix to a PostgreSQL connection error.
func ExplainPostgres(p config.Postgres, err error) error {
	if why, said := cold.Refused(err); why != "" {
		if p.AWSIAM && cold.LoginRefused(err) != "" {
			why = "PostgreSQL refuses the IAM token; grant the user rds_iam, allow the AWS role rds-db:connect, and name the RDS endpoint in postgres.url or postgres.aws_iam_hosts"
		}
		return &connect.Refusal{Sentence: why, Err: said}
	}
	if errors.Is(err, ledger.ErrSchema) {
		return err // already explained
	}
	if errors.Is(err, migrations.ErrNoTLS) {
		return &connect.Refusal{Sentence: "PostgreSQL does not speak TLS: set ssl in postgresql.conf, or write sslmode=disable in postgres.url", Err: err}
	}
	files, urlErr := connect.PostgresTLS(p.URL.Reveal())
	if urlErr != nil {
		return err
	}
	return connect.Service{
		Name: "PostgreSQL", TLS: files, Switch: "sslmode in postgres.url", CA: "sslrootcert in postgres.url", Cert: "sslcert in postgres.url",
	}.Explain(err)
}

// checkPostgresFiles validates the TLS files named in postgres.url.
func checkPostgresFiles(p config.Postgres) error {
	files, err := connect.PostgresTLS(p.URL.Reveal())
	if err != nil || !files.Enabled {
		return err
	}
	return files.Check()
}

func postgresRetriable(err error) bool {
	return errors.Is(err, ledger.ErrUnavailable) || errors.Is(err, ledger.ErrDenied)
}
