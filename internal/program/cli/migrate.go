package cli

import (
	"errors"
	"io"
	"regexp"
	"time"

	"github.com/spf13/cobra"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/base/table"
	"dedupledger/internal/config"
	"dedupledger/internal/program/app"
	"dedupledger/internal/program/command/setup"
	"dedupledger/migrations"
)

func newMigrate(p *program) *cobra.Command {
	return withSubcommands(&cobra.Command{
		Use:         "migrate up|status|plan",
		Short:       "apply or inspect ledger schema migrations",
		Long:        "Manages the ledger's PostgreSQL schema. Needs only postgres.url.",
		Example:     "  DEDUP_POSTGRES_URL=postgres://dedup_owner@db/dedup dedup migrate up",
		Annotations: map[string]string{heading: underRun, opens: opensAll},
	}, newMigrateUp(p), newMigrateStatus(p), newMigratePlan(p))
}

// loadPostgres requires only postgres.url, so a migration job needs no Kafka or Redis
// settings.
func (p *program) loadPostgres() (*config.Config, setting.Secret, error) {
	cfg, err := p.load("postgres.url")
	if err != nil {
		return nil, setting.Secret{}, err
	}
	url, err := cfg.Postgres.ConnString()
	return cfg, url, err
}

func newMigrateUp(p *program) *cobra.Command {
	lockTimeout := 2 * time.Second
	var skipIndexes bool
	c := &cobra.Command{
		Use:   "up",
		Short: "apply pending migrations, create month partitions and grant privileges",
		Long: "Applies pending migrations, creates upcoming month partitions and grants privileges to the roles\n" +
			"dedup_app and dedup_read if they exist. Run it as the schema owner. Concurrent runs take turns, and\n" +
			"a repeated run changes nothing.",
		Example: "  DEDUP_POSTGRES_URL=postgres://dedup_owner@db/dedup dedup migrate up",
		Args:    arguments(cobra.NoArgs),
		RunE: func(c *cobra.Command, _ []string) error {
			cfg, url, err := p.loadPostgres()
			if err != nil {
				return err
			}
			err = migrations.Up(c.Context(), url.Reveal(), migrations.Options{
				LockTimeout: lockTimeout, Retries: setup.LockRetries, SkipIndexes: skipIndexes, Logger: p.logger(cfg),
			})
			if err != nil && c.Context().Err() != nil { // the driver's text lists each request that was cancelled
				return errors.New("interrupted; run dedup migrate up again to finish")
			}
			if err == nil {
				p.progress("the schema is version %d", migrations.Version())
			}
			return app.ExplainPostgres(cfg.Postgres, err)
		},
	}
	c.Flags().Var((*durationFlag)(&lockTimeout), "lock-timeout",
		"wait this `DURATION` for a table lock, then let other queries through and retry")
	c.Flags().BoolVar(&skipIndexes, "skip-indexes", false,
		"end as soon as the new version can start; a later run builds the indexes while it filters")
	return c
}

func newMigrateStatus(p *program) *cobra.Command {
	return &cobra.Command{
		Use:     "status",
		Short:   "list the migrations and whether they were applied",
		Example: "  dedup migrate status -c /etc/dedup.yaml -o json",
		Args:    arguments(cobra.NoArgs),
		RunE: func(c *cobra.Command, _ []string) error {
			cfg, url, err := p.loadPostgres()
			if err != nil {
				return err
			}
			states, err := migrations.Status(c.Context(), url.Reveal())
			if err != nil {
				return app.ExplainPostgres(cfg.Postgres, err)
			}
			return p.printStates(states)
		},
	}
}

// migration is one line of `dedup migrate status`.
type migration struct {
	Version int64  `json:"version"`
	Name    string `json:"name"`
	Applied bool   `json:"applied"`
}

func (p *program) printStates(states []migrations.State) error {
	lines := make([]migration, len(states))
	for i, s := range states {
		lines[i] = migration{Version: s.Version, Name: s.Name, Applied: s.Applied}
	}
	return p.print(lines, func(w io.Writer) error {
		t := table.New(w)
		for _, l := range lines {
			state := "missing"
			if l.Applied {
				state = "applied"
			}
			t.Row(state, l.Name)
		}
		return t.Flush()
	})
}

func newMigratePlan(p *program) *cobra.Command {
	var functions bool
	c := &cobra.Command{
		Use:   "plan",
		Short: "print the pending SQL and its locks without running it",
		Long: "Prints the SQL that `dedup migrate up` would run. A comment above each statement lists its locks,\n" +
			"whom they block, and the tables it scans or rewrites. Do not apply this SQL by hand: up also records\n" +
			"the schema version, and a schema without that record is not recognized.\n\n" +
			"SQL functions are only named, because installing them blocks nothing. -o json has all statements.",
		Example: "  dedup migrate plan -c /etc/dedup.yaml > plan.sql",
		Args:    arguments(cobra.NoArgs),
		RunE: func(c *cobra.Command, _ []string) error {
			cfg, url, err := p.loadPostgres()
			if err != nil {
				return err
			}
			planned, err := migrations.Plan(c.Context(), url.Reveal())
			if err != nil {
				return app.ExplainPostgres(cfg.Postgres, err)
			}
			return p.print(plannedOf(planned), func(w io.Writer) error {
				if !functions {
					nameFunctions(planned)
				}
				return migrations.WritePlan(w, planned)
			})
		},
	}
	c.Flags().BoolVar(&functions, "functions", false, "print the source of the SQL functions too")
	return c
}

// functionSource matches a statement that defines a function, after its comments.
var functionSource = regexp.MustCompile(`(?i)^(?:\s*--.*\n)*\s*create (?:or replace )?function (\w+)`)

// nameFunctions replaces the definitions of functions that touch no table by their names.
func nameFunctions(planned []migrations.Planned) {
	for i, m := range planned {
		var kept []migrations.Statement
		named := -1 // the index in kept of the list of names
		for _, s := range m.Statements {
			match := functionSource.FindStringSubmatch(s.SQL)
			if match == nil || len(s.Locks)+len(s.Scans)+len(s.Rewrites) > 0 {
				kept = append(kept, s)
				continue
			}
			if named < 0 {
				named, kept = len(kept), append(kept, migrations.Statement{SQL: "-- Installs these functions; --functions prints their source:"})
			}
			kept[named].SQL += "\n--   " + match[1]
		}
		planned[i].Statements = kept
	}
}

// plannedStatement is one statement of `dedup migrate plan -o json`.
type plannedStatement struct {
	Migration string            `json:"migration"`
	SQL       string            `json:"sql"`
	Locks     map[string]string `json:"locks"` // mode by table
	Scans     []string          `json:"scans"`
	Rewrites  []string          `json:"rewrites"`
}

func plannedOf(planned []migrations.Planned) []plannedStatement {
	all := []plannedStatement{}
	for _, m := range planned {
		for _, s := range m.Statements {
			one := plannedStatement{m.Name, s.SQL, map[string]string{}, append([]string{}, s.Scans...), append([]string{}, s.Rewrites...)}
			for _, l := range s.Locks {
				one.Locks[l.Table] = l.Mode
			}
			all = append(all, one)
		}
	}
	return all
}

// durationFlag accepts the configuration's duration syntax.
type durationFlag time.Duration

func (d *durationFlag) String() string { return setting.FormatDuration(time.Duration(*d)) }

func (d *durationFlag) Type() string { return "duration" }

func (d *durationFlag) Set(text string) error {
	parsed, err := setting.DurationWithin(text, 10*time.Millisecond, 10*time.Minute)
	if err == nil {
		*d = durationFlag(parsed)
	}
	return err
}
