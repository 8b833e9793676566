package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"dedupledger/internal/config"
	"dedupledger/internal/program/app"
	"dedupledger/internal/program/command/setup"
	"dedupledger/internal/program/command/try"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// initCommand reads the arguments of `dedup init`.
type initCommand struct {
	*program
	topicFlags
	redis, postgres string
	work            setup.Init
}

func setupLedger() setup.Ledger {
	return setup.Ledger{ActiveRules: app.ActiveRules, ScopeElsewhere: app.ScopeElsewhere}
}

func newInit(p *program) *cobra.Command {
	i := &initCommand{program: p, work: setup.Init{
		Note: p.note, Progress: p.progress, PrintFindings: p.printFindings, KeyWarnings: keyWarnings, UnreadID: unreadID, Ledger: setupLedger(),
		CheckNewHub: app.CheckNewHub, CheckRedis: app.CheckRedis, ExplainPostgres: app.ExplainPostgres, Doctor: app.Doctor,
	}}
	c := &cobra.Command{
		Use:   "init [TOPIC...]",
		Short: "set up the configuration, schema and topics, then run doctor",
		Long: "Connects to the services, migrates the database, creates the named raw topics and their\n" +
			"outputs, writes the configuration (--config, default dedup.yaml) and summarises the checks of\n" +
			"`dedup doctor`. If no raw topic is named or exists, it creates " + setup.FirstRawTopic + ". Topics get three\n" +
			"replicas, or one per broker in a smaller cluster.\n\n" +
			"--key says where a record's ID is. On a raw-ingest topic the record key still names tenant:flow, so\n" +
			"tenants stay apart. Any other topic gets one scope for all its records; --scope-from chooses either\n" +
			"way. If the file exists, init adds to it and keeps a copy of the old file. The key of a raw-ingest\n" +
			"topic then applies to the flows of its latest records, which no other topic may have.\n\n" +
			"With --key or --only it sets up only the named topics; otherwise also every other one that matches\n" +
			"topics.raw. A running filter starts a topic once its outputs exist. So if the topic's rule is not active\n" +
			"yet, init leaves them out, and prints the activation and the command that creates them.\n\n" +
			"A new hub gets `preset: hub` and splitting: gateways write to intake topics, and each document of a\n" +
			"batch is judged alone. --split=false leaves splitting out, and --split adds it to a hub in use.\n\n" +
			"The file holds the flags and the DEDUP_ variables, passwords included, and only its owner can read\n" +
			"it. Repeating the command is safe: it never changes an existing setting or topic.",
		Example: "  dedup init --kafka localhost --redis localhost --postgres postgres://me@localhost/dedup\n" +
			"  dedup init orders --key /id --kafka localhost --postgres postgres://me@localhost/dedup\n" +
			"  dedup init raw-ingest.orders --key header:message-id\n" +
			"  dedup init raw-ingest.connect --scope acme:sftp\n" +
			"  dedup init raw-ingest.sftp    # add a raw topic to the setup in dedup.yaml",
		Annotations: map[string]string{heading: underRun, opens: opensAll},
		RunE: func(c *cobra.Command, raw []string) error {
			i.work.NoSplit = c.Flags().Changed("split") && !i.work.Split
			if err := i.configure(raw); err != nil {
				return usage(c, err)
			}
			err := i.work.Run(c.Context(), raw)
			if errors.As(err, new(setup.RefusalError)) {
				return usage(c, err)
			}
			return err
		},
	}
	i.add(c)
	f := c.Flags()
	f.StringVar(&i.redis, "redis", "", "`ADDRESS` as host[:port],... or a redis:// or rediss:// URL; optional")
	f.StringVar(&i.postgres, "postgres", "", "`URL` or libpq keywords of an existing database, with the filter's role")
	f.StringVar(&i.work.Owner, "postgres-owner", "", "`URL` with the role that migrates, if it is not the filter's; never saved")
	f.StringVar(&i.work.Scope, "scope", "", "`TENANT:CHANNEL` of all records of the named hub topics, for a gateway that sends no record key")
	f.BoolVar(&i.work.Only, "only", false, "set up only the named topics, and no other that matches topics.raw; --key implies it")
	f.BoolVar(&i.work.Split, "split", false, "split EDIFACT and X12 batches before the filter: creates intake.RAW for each raw topic; the default for a new hub")
	return c
}

// configure validates the arguments before any service is contacted.
func (i *initCommand) configure(names []string) error {
	rule, err := i.parseKey(names)
	if err != nil {
		return err
	}
	environment := setup.FromEnvironment(i.lookup)
	flags, err := i.parseFlags(environment)
	if err != nil {
		return err
	}
	i.work.Path, i.work.Environ = cmp.Or(i.file(), localFile), i.environ
	i.work.ScopeFrom = i.scopeFrom
	if i.verbose {
		i.work.Logger = i.logger
	}
	return i.work.Configure(names, rule, flags, environment)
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

// parseKey validates the topics of --key.
func (i *initCommand) parseKey(names []string) (setup.Rule, error) {
	rule, err := i.rule()
	switch {
	case err != nil:
		return rule, err
	case i.work.Scope != "" && (len(i.keys) > 0 || len(names) == 0):
		return rule, errors.New("--scope needs a hub's topic and no --key, as in: dedup init raw-ingest.sftp --scope acme:sftp")
	case i.work.Only && len(names) == 0:
		return rule, errors.New("--only needs a topic, as in: dedup init raw-ingest.orders --only")
	case len(i.keys) == 0 && i.window != "":
		return rule, errors.New("--window needs --key; set the windows of other topics in flows")
	case len(i.keys) == 0 && i.scopeFrom != "":
		return rule, errors.New("--scope-from needs --key; without it a raw topic's record keys are its scopes, unless --scope fixes one")
	case len(i.keys) == 0:
		return rule, nil
	case len(names) == 0:
		return rule, errors.New("--key needs a topic, as in: dedup init orders --key /id")
	}
	i.work.Keyed = slices.Compact(slices.Sorted(slices.Values(names)))
	for _, name := range i.work.Keyed {
		err = errors.Join(err, setup.CheckTopic(name))
	}
	return rule, err
}

// trialRecords is how many records init reads to see whether they have the key.
const trialRecords = 1000

// unreadID returns the --key for the latest records in which the rules find no ID, or "".
func unreadID(ctx context.Context, cfg *config.Config, topic string) (string, error) {
	o, err := tryOptions(cfg, topic)
	if err != nil {
		return "", err
	}
	o.Latest, o.Suggest = true, true
	r, err := try.Run(ctx, o)
	if err != nil {
		return "", err
	}
	return r.UnreadID, nil
}

// keyWarnings warns before a wrong key holds back the topic, or sends it to dead-letter.
func keyWarnings(ctx context.Context, cfg *config.Config, topic string) ([]string, error) {
	o, err := tryOptions(cfg, topic)
	if err != nil {
		return nil, err
	}
	o.Limit = trialRecords
	r, err := try.Run(ctx, o)
	if err != nil {
		return nil, err
	}
	warnings := slices.Concat(r.Warnings, changelogWarnings(ctx, cfg, o, r))
	values := r.Records
	for _, reason := range r.Reasons {
		if reason.Code == ledger.ReasonTombstone || reason.Code == ledger.ReasonHeldTombstone {
			values -= reason.Records
		}
	}
	if 2*r.Verdicts.Invalid > values {
		most := r.Reasons[slices.IndexFunc(r.Reasons, func(reason try.Reason) bool { return reason.Verdict == ledger.Invalid.String() })]
		warnings = append(warnings, fmt.Sprintf("%d of %d sampled records of %s would go to dead-letter, most as %s\n  %s",
			r.Verdicts.Invalid, r.Records, topic, most.Code, most.Advice))
	}
	return warnings, nil
}
