package cli

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/config/clients"
	"dedupledger/internal/program/app"
	"dedupledger/internal/program/command/setup"
	"dedupledger/topics"
)

func newTopics(p *program) *cobra.Command {
	c := &cobra.Command{
		Use:         "topics check|ensure|hanging|aborted|tail|adopt|retire|move-group|separate",
		Short:       "create, check, read and manage the filter's topics",
		Example:     "  dedup topics ensure raw-ingest.as2 -c /etc/dedup.yaml",
		Annotations: map[string]string{heading: underRun, opens: opensAll},
		Args:        noArguments,
		RunE:        needsCommand,

		DisableFlagsInUseLine: true,
	}
	c.AddCommand(newTopicsCheck(p), newTopicsEnsure(p), newTopicsHanging(p), newTopicsTail(p), newTopicsAdopt(p), newTopicsRetire(p), newTopicsMoveGroup(p))
	c.AddCommand(newTopicsSeparate(p), newTopicsAborted(p))
	return c
}

func newTopicsEnsure(p *program) *cobra.Command {
	var dryRun bool
	var scopes, accept []string
	c := &cobra.Command{
		Use:   "ensure [RAW...]",
		Short: "create missing topics and check the settings of existing ones",
		Long: "Creates the named raw topics and their clean, duplicates and dead-letter topics if they are missing.\n" +
			"Existing raw topics are included without being named. A clean topic that keeps 7 days, or 30 and more,\n" +
			"is raised to its longest window, unless topics.create.clean_retention is set. If the cluster refuses that\n" +
			"and no topic is named, it exits with 1. No other topic is changed: each unsuitable setting is reported with\n" +
			"the command that fixes it. Needs kafka.brokers.\n\n" +
			"A running filter starts a topic once its outputs exist. So the command first activates a new entry of\n" +
			"topics.ids, for which it needs postgres.url. If the configuration differs from the active rules in\n" +
			"anything else, it leaves that topic out, prints the commands that must follow, and exits with 1.\n" +
			"It checks the topic's latest records as `dedup config activate` does.\n" +
			"It starts no topic that may lack its entry unless you name it: one whose records have an ID that no\n" +
			"rule reads, or any without an entry if other topics have one.",
		Example: "  dedup topics ensure raw-ingest.as2 --dry-run -c /etc/dedup.yaml",
		RunE: func(c *cobra.Command, args []string) error {
			cfg, err := p.loadHub("kafka.brokers")
			if err != nil {
				return err
			}
			router, err := cfg.Router()
			if err != nil {
				return fmt.Errorf("reading the topic names: %w", err)
			}
			client, err := kgo.NewClient(append(clients.KafkaOptions(cfg.Kafka), kgo.ClientID("dedup-ledger-topics"))...)
			if err != nil {
				return fmt.Errorf("creating the Kafka client: %w", err)
			}
			defer client.Close()
			of, err := readScopes(c, router, scopes)
			if err != nil {
				return err
			}
			plan := cfg.TopicPlan(router, args)
			plan.Scopes, plan.DryRun = of, dryRun
			plan.RaiseClean = true
			ensure := setup.Ensure{Config: cfg, File: p.file(), AddIDs: p.addIDs(accept), Guard: app.NewGuard(accept, p.note), Progress: p.progress, Note: p.note}
			report, err := ensure.Run(c.Context(), kadm.NewClient(client), plan)
			if err == nil && !dryRun {
				err = p.answerIDChecks(c.Context(), cfg, accept)
			}
			if err != nil && len(report.Created)+len(report.Unraised) == 0 {
				return err
			}
			// Report the topics created before the error too.
			printErr := p.print(ensuredOf(&report), report.Print)
			return errors.Join(err, printErr)
		},
	}
	c.Flags().StringSliceVar(&scopes, "scope", nil, "also create the topics of this `TENANT:FLOW` if topics.duplicates or topics.dead_letter\nis a template; TENANT is enough if neither uses {flow}")
	addAccept(c, &accept)
	c.Flags().BoolVar(&dryRun, "dry-run", false, "show what would be created, create nothing")
	return c
}

func newTopicsCheck(p *program) *cobra.Command {
	var scopes []string
	c := &cobra.Command{
		Use:   "check [RAW...]",
		Short: "report missing topics and unsuitable topic settings",
		Long: "Checks the existing and the named raw topics and their output topics. Prints each missing topic and\n" +
			"unsuitable setting with the command that fixes it, and exits with 1 if there is any. Creates\n" +
			"nothing. Needs kafka.brokers.",
		Example: "  dedup topics check -c /etc/dedup.yaml",
		RunE: func(c *cobra.Command, args []string) error {
			cfg, err := p.loadHub("kafka.brokers")
			if err != nil {
				return err
			}
			router, err := cfg.Router()
			if err != nil {
				return fmt.Errorf("reading the topic names: %w", err)
			}
			of, err := readScopes(c, router, scopes)
			if err != nil {
				return err
			}
			client, err := kgo.NewClient(append(clients.KafkaOptions(cfg.Kafka), kgo.ClientID("dedup-ledger-topics"))...)
			if err != nil {
				return fmt.Errorf("creating the Kafka client: %w", err)
			}
			defer client.Close()
			plan := cfg.TopicPlan(router, args)
			plan.Scopes, plan.CheckOnly = of, true
			report, err := topics.Ensure(c.Context(), kadm.NewClient(client), plan)
			if err != nil {
				return clients.ExplainKafka(cfg.Kafka, err)
			}
			if err := p.print(checkedOf(&report), report.Print); err != nil {
				return err
			}
			if n, m := len(report.Created), len(report.Mismatches); n+m > 0 {
				return fmt.Errorf("%d topics are missing and %d settings are unsuitable; see the fix printed with each", n, m)
			}
			return nil
		},
	}
	c.Flags().StringSliceVar(&scopes, "scope", nil, "also check the topics of this `TENANT:FLOW`, as in topics ensure")
	return c
}

// topicsChecked is the JSON output of `dedup topics check`.
type topicsChecked struct {
	Missing    []missing  `json:"missing"`
	Present    []topic    `json:"present"`
	Mismatches []mismatch `json:"mismatches"`
	Notes      []mismatch `json:"notes,omitempty"`
}

type missing struct {
	Topic  string `json:"topic"`
	Repair string `json:"repair"`
}

func checkedOf(r *topics.Report) topicsChecked {
	e := ensuredOf(r)
	out := topicsChecked{Missing: []missing{}, Present: e.Present, Mismatches: e.Mismatches, Notes: e.Notes}
	for _, t := range r.Created {
		out.Missing = append(out.Missing, missing{t.Name, t.Repair})
	}
	return out
}

// readScopes parses the --scope flags.
func readScopes(c *cobra.Command, router *topics.Router, texts []string) ([]topics.Scope, error) {
	if len(texts) > 0 && !router.PerTenant() && !router.PerFlow() {
		return nil, usage(c, errors.New("--scope: neither topics.duplicates nor topics.dead_letter uses {tenant} or {flow}"))
	}
	all := make([]topics.Scope, 0, len(texts))
	for _, text := range texts {
		whole := text
		if !router.PerFlow() && !strings.Contains(text, ":") {
			whole += ":" + topics.Unknown
		}
		s, err := topics.ParseScope(whole)
		if err != nil {
			return nil, usage(c, fmt.Errorf("--scope %q: %w", text, err))
		}
		all = append(all, s)
	}
	return all, nil
}

// ensured is the JSON output of `dedup topics ensure`.
type ensured struct {
	DryRun     bool       `json:"dryRun"`
	Created    []topic    `json:"created"`
	Present    []topic    `json:"present"`
	Mismatches []mismatch `json:"mismatches"`
	Operator   *mismatch  `json:"operator,omitempty"`
	Notes      []mismatch `json:"notes,omitempty"`
}

type topic struct {
	Name        string            `json:"name"`
	Partitions  int32             `json:"partitions"`
	Replication int               `json:"replication"`
	Settings    map[string]string `json:"settings,omitempty"`
}

type mismatch struct {
	Topic  string `json:"topic"`
	Text   string `json:"text"`
	Repair string `json:"repair"`
}

func topicOf(t topics.NewTopic) topic { return topic{t.Name, t.Partitions, t.Replication, t.Settings} }

func ensuredOf(r *topics.Report) ensured {
	e := ensured{DryRun: r.DryRun, Created: []topic{}, Present: []topic{}, Mismatches: []mismatch{}, Operator: (*mismatch)(r.Operator)}
	for _, t := range r.Created {
		e.Created = append(e.Created, topicOf(t))
	}
	for _, t := range r.Present {
		e.Present = append(e.Present, topicOf(t))
	}
	for _, m := range r.Mismatches {
		e.Mismatches = append(e.Mismatches, mismatch(m))
	}
	for _, m := range r.Notes {
		e.Notes = append(e.Notes, mismatch(m))
	}
	return e
}
