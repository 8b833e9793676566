package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/time/rate"

	"dedupledger/client"
	"dedupledger/internal/base/setting"
)

type redriveCommand struct {
	resendCommand
	code, tenant, rate string
	span               spanFlags
	toSource           bool
}

func newRedrive(p *program) *cobra.Command {
	r := &redriveCommand{p: p}
	r.byPlace = func(places []string) resendCall {
		return redriveCall(&client.RedriveRequest{Places: places, Reason: r.why(), DryRun: r.dry, WriteToSource: r.toSource, ExpectState: r.expect})
	}
	c := &cobra.Command{
		Use:   "redrive (PLACE... | --reason-code CODE) --reason WHY",
		Short: "judge dead letters again under the current rules",
		Long: "Appends each dead letter to its raw topic, once, and prints its new verdict. A record that is still\n" +
			"invalid stays open, and the exit code is 1. PLACE is a topic/partition/offset in dead-letter or in\n" +
			"the raw topic. Safe to repeat. Needs the API and the filter; `dedup run` has both.\n\n" +
			"The other consumers of a topic with a fixed scope would get the record twice, so that needs\n" +
			"--write-to-source. If such a topic is compacted, the redrive is always refused.",
		Example:     "  dedup redrive --reason-code flow.unknown --since 2d --reason 'rule added'",
		Annotations: map[string]string{heading: underAct, opens: opensServer},
		Args:        arguments(cobra.ArbitraryArgs),
		RunE:        r.run,
	}
	c.Flags().StringVar(&r.code, "reason-code", "", "all open dead letters with this `CODE`, oldest first")
	c.Flags().StringVar(&r.tenant, "tenant", "", "only those of this `TENANT` or glob")
	r.span.add(c)
	c.Flags().Lookup("since").Usage = sinceUsage + " (default: no limit)"
	c.Flags().StringVar(&r.rate, "rate", "200/s", "maximum average `RATE` of records")
	c.Flags().BoolVar(&r.toSource, "write-to-source", false, "also append to a topic with a fixed scope; its other consumers get the record again")
	r.addExpect(c)
	r.add(c)
	return c
}

func redriveCall(q *client.RedriveRequest) resendCall {
	return func(ctx context.Context, server *apiClient) (*client.ResendResponse, error) {
		return server.Redrive(ctx, q)
	}
}

func (r *redriveCommand) run(c *cobra.Command, places []string) error {
	n, err := setting.ParseRate(r.rate)
	if err != nil {
		return usage(c, fmt.Errorf("--rate %q: %w", r.rate, err))
	}
	r.limit = rate.NewLimiter(rate.Limit(n), placesPerRequest)
	times := url.Values{}
	if err := r.span.into(c, times, time.Now()); err != nil {
		return err
	}
	switch {
	case len(places) > 0 && r.code == "" && r.tenant == "" && len(times) == 0:
		return r.places(c, places)
	case len(places) > 0 || r.code == "":
		return usage(c, errors.New("give either places, or --reason-code with --tenant, --since and --until as needed"))
	}
	q := client.RedriveRequest{ReasonCode: r.code, Tenant: r.tenant, Since: times.Get("since"), Until: times.Get("until"), Reason: r.why(), DryRun: r.dry}
	q.WriteToSource, q.ExpectState = r.toSource, r.expect
	for {
		if q.Cursor, err = r.post(c, r.withRest(redriveCall(&q), r.byPlace)); err != nil || q.Cursor == "" {
			if err == nil && len(r.all.Items) == 0 {
				err = cmp.Or(checkReasonCode(c, r.code), r.p.checkTenant(c, r.tenant, ""))
			}
			return r.finish(c, err)
		}
		r.p.progress("%d dead letters so far", len(r.all.Items))
	}
}
