package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"dedupledger/internal/config"
	"dedupledger/internal/setting"
	"dedupledger/internal/setup"
)

// initCommand is one run of `dedup init`. initsteps.go has its work on the services.
type initCommand struct {
	*program
	kafka, redis, postgres, owner string
	assignments                   []string

	path    string
	option  string // what later commands need to find path
	cfg     *config.Config
	unsaved setup.Settings // nil if the file exists
}

func newInit(p *program) *cobra.Command {
	i := &initCommand{program: p}
	c := &cobra.Command{
		Use:   "init [RAW...]",
		Short: "set up the configuration, schema and topics, then run doctor",
		Long: "Connects to the three services, migrates the database, creates the named raw topics and their\n" +
			"outputs, writes the configuration (--config, default dedup.yaml) and summarises the checks of\n" +
			"`dedup doctor`. If no raw topic is named or exists, it creates " + firstRawTopic + ". Topics get three\n" +
			"replicas, or one per broker in a smaller cluster.\n\n" +
			"The file holds the flags and the DEDUP_ variables, passwords included, and only its owner can read\n" +
			"it. Repeating the command is safe: it never changes an existing file or topic.",
		Example: "  dedup init --kafka localhost --redis localhost --postgres postgres://me@localhost/dedup\n" +
			"  dedup init raw-ingest.sftp    # add a raw topic to the setup in dedup.yaml",
		Annotations: map[string]string{heading: underRun, opens: opensAll},
		RunE: func(c *cobra.Command, raw []string) error {
			if err := i.configure(); err != nil {
				return usage(c, err)
			}
			return i.run(c.Context(), raw)
		},
	}
	f := c.Flags()
	f.StringVar(&i.kafka, "kafka", "", "`BROKERS` as host[:port],...; SSL:// or SASL_SSL:// turns TLS on")
	f.StringVar(&i.redis, "redis", "", "`ADDRESS` as host[:port],... or a redis:// or rediss:// URL")
	f.StringVar(&i.postgres, "postgres", "", "`URL` or libpq keywords of an existing database, with the filter's role")
	f.StringVar(&i.owner, "postgres-owner", "", "`URL` with the role that migrates, if it is not the filter's; never saved")
	f.StringArrayVar(&i.assignments, "set", nil, "any other setting as `KEY=VALUE`, such as kafka.tls.ca_file=ca.crt; repeatable")
	return c
}

// configure validates the arguments before any service is contacted.
func (i *initCommand) configure() error {
	environment := setup.FromEnvironment(i.lookup)
	flags, err := i.parseFlags(environment)
	if err != nil {
		return err
	}
	for _, k := range config.Keys() {
		variable, set := environment[k.Path]
		if value, given := flags[k.Path]; set && given && value != variable {
			i.note("warning: %s differs from the flags; unset it, or it overrides the file in `dedup run`", k.Env)
		}
	}
	i.path = cmp.Or(i.file(), localFile)
	if i.file() != "" || len(environment) > 0 {
		i.option = " -c " + i.path
	}
	i.environ = slices.Concat(i.environ, flags.Environ())
	if _, err := os.Lstat(i.path); errors.Is(err, fs.ErrNotExist) {
		maps.Copy(environment, flags)
		i.unsaved = environment
		return i.loadNew(flags)
	}
	if err := i.loadFrom(i.path, flags); err != nil {
		return err
	}
	if paths := config.Overridden(i.path, flags.Environ()); len(paths) > 0 {
		return fmt.Errorf("%s exists and has another value for %s; edit or remove it, or name a new file with --config", i.path, strings.Join(paths, ", "))
	}
	return nil
}

func (i *initCommand) parseFlags(environment setup.Settings) (setup.Settings, error) {
	s := setup.Settings{}
	for _, a := range i.assignments {
		if err := s.Set(a); err != nil {
			return nil, fmt.Errorf("--set: %w", err)
		}
	}
	for _, f := range []struct {
		name, text string
		parse      func(string) error
	}{
		{"kafka", i.kafka, func(text string) error { return s.Kafka(text, environment) }},
		{"redis", i.redis, s.Redis},
		{"postgres", i.postgres, func(text string) (err error) { s["postgres.url"], err = setup.PostgresURL(text); return err }},
		{"postgres-owner", i.owner, func(text string) (err error) { i.owner, err = setup.PostgresURL(text); return err }},
	} {
		if f.text == "" {
			continue
		}
		if err := f.parse(f.text); err != nil {
			return nil, fmt.Errorf("--%s: %w", f.name, err)
		}
	}
	return s, nil
}

func (i *initCommand) loadNew(flags setup.Settings) error {
	var absent []string
	for _, path := range config.Required() {
		if service, _, _ := strings.Cut(path, "."); i.unsaved[path] == "" {
			absent = append(absent, "--"+service)
		}
	}
	if len(absent) > 0 {
		return fmt.Errorf("%s does not exist yet, so give %s", i.path, strings.Join(absent, ", "))
	}
	if _, err := os.Stat(filepath.Dir(i.path)); err != nil {
		return fmt.Errorf("cannot write %s: %w", i.path, err)
	}
	return i.loadFrom("", flags)
}

// loadFrom blames the command line for problems with flags, which are loaded as variables.
func (i *initCommand) loadFrom(file string, flags setup.Settings) error {
	cfg, warnings, err := config.Load(file, i.environ)
	for _, w := range warnings {
		i.note("warning: %s", w)
	}
	problems, _ := errors.AsType[setting.Problems](err)
	for n := range problems {
		if _, given := flags[problems[n].Path]; given {
			problems[n].At = setting.Place{Name: "dedup init"}
		}
	}
	i.cfg = cfg
	return err
}
