package cli

import (
	"context"
	"fmt"
	"strings"

	"dedupledger/internal/program/app"
	"dedupledger/internal/program/command/setup"
	"dedupledger/internal/program/command/try"
)

// advise says whether init would accept the topic's ID, or how to filter by one that the rules do not read.
func (t *tryCommand) advise(ctx context.Context, r *try.Report) error {
	if r.UnreadID == "" {
		return t.checkEntry(ctx, r)
	}
	wanted, passes, err := try.Propose(ctx, app.ReadLatest, t.asLoaded, t.flags, r)
	if err != nil || !passes {
		return err
	}

	switch command := t.initCommand(r.Topic, &wanted); {
	case t.file() != "":
		r.NextSteps = fmt.Sprintf("To filter by %s, run:\n  %s -c %s", r.UnreadID, command, setup.ShellWord(t.file()))
	case t.skipsLocalFile():
		r.NextSteps = fmt.Sprintf("For the commands that add this ID to ./%s, run:\n  dedup try %s -c %[1]s", localFile, r.Topic)
	default:
		r.NextSteps = t.firstInit(command, r.UnreadID)
	}
	return nil
}

// checkEntry reads the sample of init, whatever range the report covers.
func (t *tryCommand) checkEntry(ctx context.Context, r *try.Report) error {
	if _, listed := t.cfg.Entry(r.Topic); !listed || r.Undecided != "" {
		return nil
	}
	trial, err := app.ReadLatest(ctx, t.cfg, r.Topic)
	r.Check = &trial.Check
	return err
}

// initCommand repeats the user's flags for the entry, with the proposed ID and tenant.
func (t *tryCommand) initCommand(topic string, wanted *setup.Wanted) string {
	words := []string{"dedup init", topic}
	add := func(flag, value string) {
		if value != "" {
			words = append(words, flag, setup.ShellWord(value))
		}
	}
	add("--id", wanted.ID.String())
	add("--tenant", string(wanted.Tenant))
	add("--flow", t.flow)
	add("--window", t.window)
	add("--into", t.into)
	if wanted.ScopeInRecords {
		add("--scope-from", t.scopeFrom)
	}
	return strings.Join(words, " ")
}

// firstInit completes the command, if no configuration was given.
func (t *tryCommand) firstInit(command, id string) string {
	if t.kafka != "" {
		command += " --kafka " + setup.ShellWord(t.kafka)
	}
	var lacking []string
	if t.cfg.Postgres.URL.Empty() {
		lacking = append(lacking, "your database's URL")
		command += " --postgres postgres://me@localhost/dedup"
	}
	if t.registry != "" || len(t.assignments) > 0 { // not repeated, because they can hold passwords
		lacking = append(lacking, "your other flags")
	}

	with := ""
	if len(lacking) > 0 {
		with = " with " + strings.Join(lacking, " and ")
	}
	return fmt.Sprintf("To filter by %s, run this%s:\n  %s", id, with, command)
}
