package cli

import (
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"dedupledger/client"
	"dedupledger/internal/actions/state"
	"dedupledger/internal/table"
)

func newActions(p *program) *cobra.Command {
	var actor, kind string
	var span spanFlags
	list := listing[client.Action]{
		fetch: pagesOf((*client.Client).Actions), head: []string{"ID", "AT", "ACTOR", "KIND", "PLACE", "REASON", "OUTCOME"},
		row: func(a *client.Action) []string {
			return []string{a.ID, a.At.String(), a.Actor, a.Kind, subjectOf(a), a.Reason, a.Outcome()}
		},
		columns: "id at actor kind scope key place reason detail.outcome detail.id",
	}
	c := &cobra.Command{
		Use:         "actions [flags]",
		Short:       "list the audit log",
		Long:        "Lists operator actions on the ledger: when, who, what and why. Needs `dedup run` or `dedup serve`.",
		Example:     "  dedup actions --since 7d --kind dismiss",
		Annotations: map[string]string{heading: underAsk, opens: opensServer},
		Args:        arguments(cobra.NoArgs),
		RunE: func(c *cobra.Command, _ []string) error {
			q := url.Values{}
			for name, text := range map[string]string{"actor": actor, "kind": kind} {
				if text != "" {
					q.Set(name, text)
				}
			}
			if err := span.into(c, q, time.Now()); err != nil {
				return err
			}
			return list.run(c, p, q)
		},
	}
	c.Flags().SortFlags = false
	c.Flags().StringVar(&actor, "actor", "", "only actions by this `PERSON` or client")
	c.Flags().StringVar(&kind, "kind", "", "only actions of this `KIND`, such as dismiss")
	span.add(c)
	c.Flags().Lookup("since").Usage = sinceUsage + " (default: no limit)"
	limitFlag(c, &list.limit, defaultRows)
	return c
}

// subjectOf names what an action changed. A replay's ID is needed to resume or cancel it.
func subjectOf(a *client.Action) string {
	var replay struct {
		ID string `json:"id"`
	}
	if a.Kind == state.KindReplay && json.Unmarshal(a.Detail, &replay) == nil && replay.ID != "" {
		return strings.TrimSpace(a.Place + " --id " + replay.ID)
	}
	return cmp.Or(a.Place, strings.TrimSpace(a.Scope+" "+a.Key))
}

type dismissals struct{ *client.DismissResponse }

func (d dismissals) table(w io.Writer) error {
	t := table.New(w)
	for _, item := range d.Items {
		outcome, detail := item.State, item.What
		if item.Problem != nil {
			outcome, detail = item.Problem.Code, item.Problem.Detail
		}
		t.Row(item.Place, outcome, detail, item.Action)
	}
	return t.Flush()
}

func newDismiss(p *program) *cobra.Command {
	var reason string
	var dry bool
	c := &cobra.Command{
		Use:   "dismiss PLACE... --reason WHY",
		Short: "close an open drift, dead letter or gap; nothing is sent",
		Long: "Marks open items as reviewed. PLACE is the topic/partition/offset of a raw or output record, or\n" +
			"api:client/attempt for an API request. If an item cannot be closed, the others still are and the\n" +
			"exit code is 1. Needs `dedup run` or `dedup serve`.",
		Example:     "  dedup dismiss dead-letter/1/0 --reason 'INC-88: partner informed'",
		Annotations: map[string]string{heading: underAct, opens: opensServer},
		Args:        arguments(cobra.MinimumNArgs(1)),
		RunE: func(c *cobra.Command, args []string) error {
			if reason == "" {
				return usage(c, errors.New("--reason is required"))
			}
			server, err := p.client(c)
			if err != nil {
				return err
			}
			answer, err := server.Dismiss(c.Context(), &client.DismissRequest{Places: args, Reason: reason, DryRun: dry})
			if err != nil {
				return err
			}
			if err := p.printAnswer(server.response(), dismissals{answer}.table, "place state what action scope key problem.code problem.detail", rowsOf(answer.Items)...); err != nil {
				return err
			}
			if dry {
				c.PrintErrln("dry run: nothing was changed; the open items would be dismissed")
			}
			for _, item := range answer.Items {
				if item.Problem != nil {
					return bareError("")
				}
			}
			return nil
		},
	}
	c.Flags().SortFlags = false
	c.Flags().StringVar(&reason, "reason", "", "`WHY` the items are closed, for the audit log")
	c.Flags().BoolVar(&dry, "dry-run", false, "show what would be closed, change nothing")
	return c
}
