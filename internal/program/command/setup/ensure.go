package setup

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"

	"dedupledger/internal/config"
	"dedupledger/internal/config/clients"
	"dedupledger/internal/config/rollout"
	"dedupledger/topics"
)

// AddIDs repeats lost receipts, activates the new entries of topics.ids if the configuration only adds
// topics, and writes the receipt. It must come before their outputs exist, because a running filter then
// starts on the backlog.
type AddIDs func(context.Context, *config.Config) (rollout.NewIDs, error)

// before does nothing unless one of the topics that are about to be set up is listed.
func (add AddIDs) before(ctx context.Context, c *config.Config, wanted []string) (rollout.NewIDs, error) {
	if !slices.ContainsFunc(wanted, func(topic string) bool { return c.Topics.IDs[topic] != "" }) {
		return rollout.NewIDs{}, nil
	}
	done, err := add(ctx, c)
	if err != nil {
		return done, fmt.Errorf("activating topics.ids: %w", err)
	}
	return done, nil
}

// Ensure is one run of `dedup topics ensure`.
type Ensure struct {
	Config   *config.Config
	File     string // "" if the configuration has none
	AddIDs   AddIDs
	Progress func(format string, args ...any)
}

// Run creates the plan's topics. It fails if it has left out a listed topic whose entry is not active.
func (e *Ensure) Run(ctx context.Context, admin *kadm.Client, plan topics.Plan) (topics.Report, error) {
	var ids rollout.NewIDs
	var waiting []string
	if len(e.Config.Topics.IDs) > 0 && !plan.DryRun {
		existing, err := listTopics(ctx, admin, e.Config)
		if err != nil {
			return topics.Report{}, err
		}
		lacking := unstarted(plan.Router, existing, plan.Raw)
		if ids, err = e.AddIDs.before(ctx, e.Config, lacking); err != nil {
			return topics.Report{}, err
		}
		waiting = slices.DeleteFunc(lacking, func(topic string) bool { return !slices.Contains(ids.Pending, topic) })
	}
	if len(ids.Activated) > 0 {
		e.Progress("activated the ID of %s; no other key changes", strings.Join(ids.Activated, ", "))
	}

	plan.Skip = func(topic string) bool { return slices.Contains(waiting, topic) }
	report, err := topics.Ensure(ctx, admin, plan)
	if err != nil || len(waiting) == 0 {
		return report, clients.ExplainKafka(e.Config.Kafka, err)
	}
	return report, errors.New(withheld(waiting, ids, e.commandsFor(waiting)))
}

func (e *Ensure) commandsFor(waiting []string) []string {
	option := ""
	if e.File != "" {
		option = " -c " + ShellWord(e.File)
	}
	return []string{"dedup config activate" + option, "dedup topics ensure " + strings.Join(waiting, " ") + option}
}

// previewFirst warns against an outdated file, whose activation would undo a later one.
const previewFirst = "If this is your newest configuration, preview it with --dry-run"

// withheld says why topics got no outputs, and lists the commands that must follow.
func withheld(waiting []string, ids rollout.NewIDs, commands []string) string {
	return fmt.Sprintf("the outputs of %s were not created, because a running filter would start on them with the old rules.\n"+
		"%s%s, activate it, and then create them:\n  %s",
		strings.Join(waiting, ", "), whyPending(ids), previewFirst, strings.Join(commands, "\n  "))
}

func whyPending(ids rollout.NewIDs) string {
	if ids.Why == "" {
		return ""
	}
	return "The new ID is not active yet: " + ids.Why + ".\n"
}
