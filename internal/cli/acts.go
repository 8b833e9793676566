package cli

import (
	"errors"
	"fmt"
	"io"
	"net/url"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"dedupledger/client"
)

func newActions(p *program) *cobra.Command {
	var actor, kind string
	var span spanFlags
	list := listing[client.Action]{
		path: "/v1/actions", head: []string{"ID", "AT", "ACTOR", "KIND", "PLACE", "REASON"},
		row: func(a *client.Action) []string {
			return []string{a.ID, a.At.String(), a.Actor, a.Kind, a.Place, a.Reason}
		},
		columns: "id at actor kind scope key place reason",
	}
	c := &cobra.Command{
		Use:         "actions [flags]",
		Short:       "what operators did",
		Long:        "Asks a running `dedup serve` what people did to the ledger: when, who, what and why.",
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
	c.Flags().StringVar(&actor, "actor", "", "of this `PERSON` or client alone")
	c.Flags().StringVar(&kind, "kind", "", "of this `KIND` alone, as dismiss")
	span.add(c)
	c.Flags().Lookup("since").Usage = sinceUsage + " (default: all of time)"
	limitFlag(c, &list.limit, defaultRows)
	return c
}

type dismissals struct{ client.DismissResponse }

func (d *dismissals) table(w io.Writer) error {
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for _, item := range d.Items {
		state, detail := item.State, item.What
		if item.Problem != nil {
			state, detail = item.Problem.Code, item.Problem.Detail
		}
		_, _ = fmt.Fprintf(t, "%s\t%s\t%s\t%s\n", item.Place, state, detail, item.Action) // Flush has the error
	}
	return t.Flush()
}

func newDismiss(p *program) *cobra.Command {
	var reason string
	var dry bool
	c := &cobra.Command{
		Use:   "dismiss PLACE... --reason WHY",
		Short: "close an open drift, dead letter or gap; nothing is sent",
		Long: "Tells a running `dedup serve` that a person has seen to what waits. A PLACE is topic/partition/offset of a raw\n" +
			"record or of its copy in duplicates, dead-letter or clean, or api:client/attempt of a call. It exits with 1\n" +
			"where one of them could not be closed; the others are.",
		Example:     "  dedup dismiss dead-letter/1/0 --reason 'INC-88: partner informed'",
		Annotations: map[string]string{heading: underAct, opens: opensServer},
		Args:        arguments(cobra.MinimumNArgs(1)),
		RunE: func(c *cobra.Command, args []string) error {
			if reason == "" {
				return usage(c, errors.New("--reason is needed"))
			}
			server, err := p.client(c)
			if err != nil {
				return err
			}
			var answer kept[dismissals]
			if err := server.Post(c.Context(), "/v1/dismiss", client.DismissRequest{Places: args, Reason: reason, DryRun: dry}, &answer); err != nil {
				return err
			}
			if err := p.printAnswer(answer.raw, answer.read.table, "place state what action scope key problem.code problem.detail", rowsOf(answer.read.Items)...); err != nil {
				return err
			}
			if dry {
				c.PrintErrln("dry run: nothing was changed; what is open would be dismissed")
			}
			for _, item := range answer.read.Items {
				if item.Problem != nil {
					return bareError("")
				}
			}
			return nil
		},
	}
	c.Flags().SortFlags = false
	c.Flags().StringVar(&reason, "reason", "", "`WHY`, recorded with who and when")
	c.Flags().BoolVar(&dry, "dry-run", false, "show what would be closed, change nothing")
	return c
}
