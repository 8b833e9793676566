package cli

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/spf13/cobra"

	"dedupledger/internal/config"
	"dedupledger/internal/config/rollout"
	"dedupledger/internal/program/app"
	"dedupledger/internal/program/command/setup"
	"dedupledger/topics"
)

// initCommand reads the arguments of `dedup init`.
type initCommand struct {
	*program
	topicFlags
	redis, postgres string
	accept          []string
	work            setup.Init
}

func newInit(p *program) *cobra.Command {
	i := &initCommand{program: p, work: setup.Init{
		Note: p.note, Progress: p.progress, PrintFindings: p.printFindings,
		ActiveRules: app.ActiveRules, CheckWriter: app.WriterCheck{Note: p.note}.Run,
		CheckNewHub: app.CheckNewHub, CheckRedis: app.CheckRedis, ExplainPostgres: app.ExplainPostgres, Doctor: app.Doctor,
	}}
	c := &cobra.Command{
		Use:   "init [TOPIC...]",
		Short: "set up the configuration, schema and topics, then run doctor",
		Long: "Connects to the services, migrates the database, creates the named raw topics and their\n" +
			"outputs, writes the configuration (--config, default dedup.yaml) and summarises the checks of\n" +
			"`dedup doctor`. If no raw topic is named or exists, it creates " + setup.FirstRawTopic + ". Topics get three\n" +
			"replicas, or one per broker in a smaller cluster. If the file exists, init adds to it and keeps a\n" +
			"copy of the old file.\n\n" +
			"--id says where the records of the named topics have their ID. Each topic gets an entry in topics.ids,\n" +
			"with --tenant, --flow, --window and --into. init activates it, so running filters need no restart.\n" +
			"It first checks the topic's latest records. If the ID would lose or double messages, it changes\n" +
			"nothing, says why, and exits with 1; --accept overrules that. If two records may be one message or\n" +
			"two, it asks on a terminal, and elsewhere prints a command for each answer and exits with 1.\n" +
			"If the entry needs your own `dedup config activate`, init prints that. It then creates no outputs\n" +
			"for a new topic, because a running filter would start on it, and exits with 1.\n\n" +
			"Without --id, a topic is for EDI files. init then also sets up every other one that matches topics.raw,\n" +
			"unless that may lack its entry, as in `dedup topics ensure`.\n\n" +
			"A new hub gets `preset: hub` and splitting: gateways write to intake topics, and each document of a\n" +
			"batch is judged alone. --split=false leaves splitting out, and --split adds it to a hub in use.\n\n" +
			"The file holds the flags and the DEDUP_ variables, passwords included, and only its owner can read\n" +
			"it. Repeating the command is safe, and it never alters an existing topic.",
		Example: "  dedup init raw-ingest.orders --id dedup-key --kafka localhost --postgres postgres://me@localhost/dedup\n" +
			"  dedup init raw-ingest.shop --id /messageId    # add a topic to the setup in dedup.yaml\n" +
			"  dedup init payments --id /eventId --tenant header:tenant-id\n" +
			"  dedup init raw-ingest.as2                     # for EDI files\n" +
			"  dedup init raw-ingest.connect --scope acme:sftp",
		Annotations: map[string]string{heading: underRun, opens: opensAll},
		RunE: func(c *cobra.Command, raw []string) error {
			i.work.NoSplit = c.Flags().Changed("split") && !i.work.Split
			i.work.AddIDs = p.addIDs(i.accept)
			if err := i.configure(c, raw); err != nil {
				return usage(c, err)
			}
			err := i.work.Run(c.Context(), raw)
			if errors.As(err, new(setup.RefusalError)) {
				return usage(c, err)
			} else if err != nil {
				return err
			}
			return p.answerIDChecks(c.Context(), i.work.Written(), i.accept)
		},
	}
	i.add(c)
	addAccept(c, &i.accept)
	f := c.Flags()
	f.StringVar(&i.redis, "redis", "", "`ADDRESS` as host[:port],... or a redis:// or rediss:// URL; optional")
	f.StringVar(&i.postgres, "postgres", "", "`URL` or libpq keywords of an existing database, with the filter's role")
	f.StringVar(&i.work.Owner, "postgres-owner", "", "`URL` with the role that migrates, if it is not the filter's; never saved")
	f.StringVar(&i.work.Scope, "scope", "", "`TENANT:CHANNEL` of all records of the named hub topics, for a gateway that sends no record key")
	f.BoolVar(&i.work.Only, "only", false, "set up only the named topics, and no other that matches topics.raw; --id implies it")
	f.BoolVar(&i.work.Split, "split", false, "split EDIFACT and X12 batches before the filter: creates intake.RAW for each raw topic; the default for a new hub")
	return c
}

// configure validates the arguments before any service is contacted.
func (i *initCommand) configure(c *cobra.Command, names []string) error {
	wanted, err := i.parseEntry(c, names)
	if err != nil {
		return err
	}
	environment := setup.FromEnvironment(i.lookup)
	flags, err := i.parseFlags(environment)
	if err != nil {
		return err
	}
	i.work.Path, i.work.Environ = cmp.Or(i.file(), localFile), i.environ
	i.work.Guard = app.NewGuard(i.accept, i.note)
	if isInteractive(i.stdin) && isInteractive(i.stderr) {
		i.work.Guard.Ask = func(question string) string { return answerTo(c, question) }
	}
	if i.verbose {
		i.work.Logger = i.logger
	}
	return i.work.Configure(names, wanted, flags, environment)
}

func (i *initCommand) parseFlags(environment setup.Settings) (setup.Settings, error) {
	s, err := i.settings(environment)
	if err != nil {
		return nil, err
	}
	return s, parseGiven(
		scopeFlag(i.work.Scope, new(topics.Scope)),
		givenFlag{"redis", i.redis, s.Redis},
		givenFlag{"postgres", i.postgres, func(text string) (err error) { s["postgres.url"], err = setup.PostgresURL(text); return err }},
		givenFlag{"postgres-owner", i.work.Owner, func(text string) (err error) { i.work.Owner, err = setup.PostgresURL(text); return err }})
}

// parseEntry validates the topics of --id.
func (i *initCommand) parseEntry(c *cobra.Command, names []string) (setup.Wanted, error) {
	wanted, err := i.wanted()
	hasID := wanted.ID.Extractor != ""
	switch {
	case err != nil:
		return wanted, err
	case i.work.Scope != "" && (hasID || len(names) == 0):
		return wanted, errors.New("--scope needs a hub's topic and no --id, as in: dedup init raw-ingest.sftp --scope acme:sftp")
	case i.work.Only && len(names) == 0:
		return wanted, errors.New("--only needs a topic, as in: dedup init raw-ingest.orders --only")
	case !hasID:
		return wanted, refuseFlags(c, "needs --id; a topic of EDI files has its settings in flows", entryFlags()...)
	case len(names) == 0:
		return wanted, errors.New("--id needs a topic, as in: dedup init orders --id /id")
	}
	i.work.Keyed = slices.Compact(slices.Sorted(slices.Values(names)))
	for _, name := range i.work.Keyed {
		err = errors.Join(err, setup.CheckTopic(name))
	}
	return wanted, err
}

// addIDs returns the activation of `dedup init` and `dedup topics ensure`.
func (p *program) addIDs(accept []string) setup.AddIDs {
	return func(ctx context.Context, cfg *config.Config) (rollout.NewIDs, error) {
		actor, err := p.actor()
		if err != nil {
			return rollout.NewIDs{}, err
		}
		if err := p.answerIDChecks(ctx, cfg, accept); err != nil {
			return rollout.NewIDs{}, err
		}
		done, warning, err := app.AddIDs(ctx, cfg, actor)
		p.warnUnprotected(warning)
		return done, err
	}
}
