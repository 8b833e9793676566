package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"dedupledger/internal/config"
	"dedupledger/internal/config/rollout"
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

func newInit(p *program) *cobra.Command {
	i := &initCommand{program: p, work: setup.Init{
		Note: p.note, Progress: p.progress, PrintFindings: p.printFindings, ReadLatest: readLatest,
		ActiveRules: app.ActiveRules, AddIDs: p.addIDs,
		CheckNewHub: app.CheckNewHub, CheckRedis: app.CheckRedis, ExplainPostgres: app.ExplainPostgres, Doctor: app.Doctor,
	}}
	i.work.CheckID = i.checkID
	c := &cobra.Command{
		Use:   "init [TOPIC...]",
		Short: "set up the configuration, schema and topics, then run doctor",
		Long: "Connects to the services, migrates the database, creates the named raw topics and their\n" +
			"outputs, writes the configuration (--config, default dedup.yaml) and summarises the checks of\n" +
			"`dedup doctor`. If no raw topic is named or exists, it creates " + setup.FirstRawTopic + ". Topics get three\n" +
			"replicas, or one per broker in a smaller cluster. If the file exists, init adds to it and keeps a\n" +
			"copy of the old file.\n\n" +
			"--id says where the records of the named topics have their ID. A raw-ingest topic gets an entry in\n" +
			"topics.ids, which init activates, so running filters need no restart. Its record keys name\n" +
			"tenant:flow. Any other topic gets one scope for all its records; --scope-from chooses either way.\n" +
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
			"  dedup init payments --id header:payment-id\n" +
			"  dedup init raw-ingest.as2                     # for EDI files\n" +
			"  dedup init raw-ingest.connect --scope acme:sftp",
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
	f.BoolVar(&i.work.Only, "only", false, "set up only the named topics, and no other that matches topics.raw; --id implies it")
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

// parseKey validates the topics of --id.
func (i *initCommand) parseKey(names []string) (setup.Rule, error) {
	rule, err := i.rule()
	hasID := rule.Key.Extractor != ""
	switch {
	case err != nil:
		return rule, err
	case i.work.Scope != "" && (hasID || len(names) == 0):
		return rule, errors.New("--scope needs a hub's topic and no --id, as in: dedup init raw-ingest.sftp --scope acme:sftp")
	case i.work.Only && len(names) == 0:
		return rule, errors.New("--only needs a topic, as in: dedup init raw-ingest.orders --only")
	case !hasID && i.window != "":
		return rule, errors.New("--window needs --id; set the windows of other topics in flows")
	case !hasID && i.scopeFrom != "":
		return rule, errors.New("--scope-from needs --id; without it a raw topic's record keys are its scopes, unless --scope fixes one")
	case !hasID:
		return rule, nil
	case len(names) == 0:
		return rule, errors.New("--id needs a topic, as in: dedup init orders --id /id")
	}
	i.work.Keyed = slices.Compact(slices.Sorted(slices.Values(names)))
	for _, name := range i.work.Keyed {
		err = errors.Join(err, setup.CheckTopic(name))
	}
	return rule, err
}

// trialRecords is how many records init reads to see whether they have the key.
const trialRecords = 1000

// addIDs is the activation of `dedup init` and `dedup topics ensure`.
func (p *program) addIDs(ctx context.Context, cfg *config.Config) (rollout.NewIDs, error) {
	actor, err := p.actor()
	if err != nil {
		return rollout.NewIDs{}, err
	}
	done, warning, err := app.AddIDs(ctx, cfg, actor)
	p.warnUnprotected(warning)
	return done, err
}

// readLatest judges the latest records of a topic as the filter would.
func readLatest(ctx context.Context, cfg *config.Config, topic string) (setup.Trial, error) {
	o, err := tryOptions(cfg, topic)
	if err != nil {
		return setup.Trial{}, err
	}
	o.Latest = true
	o.Suggest = true
	r, err := try.Run(ctx, o)
	if err != nil {
		return setup.Trial{}, err
	}
	return setup.Trial{Records: r.Records, Invalid: r.Verdicts.Invalid, UnreadID: r.UnreadID, Undecided: r.Undecided}, nil
}

// checkID warns before a wrong ID holds back the topic, or sends it to dead-letter.
func (i *initCommand) checkID(ctx context.Context, cfg *config.Config, topic string) ([]string, error) {
	o, err := tryOptions(cfg, topic)
	if err != nil {
		return nil, err
	}
	o.Limit = trialRecords
	o.ID = strings.Join(i.keys, ",")
	r, err := try.Run(ctx, o)
	if err != nil {
		return nil, err
	}
	for _, finding := range r.Findings {
		i.progress("%s", finding)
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
