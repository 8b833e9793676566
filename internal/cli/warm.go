package cli

import (
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"dedupledger/internal/app"
	"dedupledger/internal/rules"
	"dedupledger/internal/warm"
)

func newWarm(p *program) *cobra.Command {
	var scope, rate string
	c := &cobra.Command{
		Use:   "warm",
		Short: "fill Redis from PostgreSQL",
		Long: "Writes a fact to Redis for each live key of the ledger, newest first, with what is left of its window,\n" +
			"so that Redis answers repeats again after it has lost its data. It changes nothing in PostgreSQL, may\n" +
			"run beside the filter and the API, and may be repeated. Of the configuration it needs postgres.url\n" +
			"and the redis block, as the filter has them.",
		Example:     "  dedup warm -c /etc/dedup.yaml\n  dedup warm --scope 'acme:*' --rate 5k/s -c /etc/dedup.yaml",
		Annotations: map[string]string{heading: underKeep, opens: opensAll},
		Args:        arguments(cobra.NoArgs),
		RunE:        func(c *cobra.Command, _ []string) error { return p.warm(c, scope, rate) },
	}
	c.Flags().SortFlags = false
	c.Flags().StringVar(&scope, "scope", "", "only the ledger scopes that match this `GLOB`, with * ? {a,b} (default: all)")
	c.Flags().StringVar(&rate, "rate", "20k/s", "at most this `RATE` of keys, 1/s to 1000k/s")
	return c
}

func (p *program) warm(c *cobra.Command, scope, rate string) (err error) {
	o := &warm.Order{Say: p.progress}
	if o.Rate, err = warm.ParseRate(rate); err != nil {
		return usage(c, fmt.Errorf("--rate %q: %w", rate, err))
	}
	var match func(string) bool
	if c.Flags().Changed("scope") {
		if match, err = rules.ScopeGlob(scope); err != nil {
			return usage(c, fmt.Errorf("--scope %q: %w", scope, err))
		}
	}
	cfg, err := p.load("postgres.url", "redis.addrs")
	if err != nil {
		return err
	}
	r, err := app.Warm(c.Context(), cfg, match, o, p.logger(cfg))
	if errors.Is(err, app.ErrNoScope) {
		return fmt.Errorf("--scope %q: %w", scope, err)
	}
	if err != nil {
		return err
	}
	return p.print(r, func(w io.Writer) error {
		_, err := fmt.Fprintf(w, "facts of live keys       %d\nleft out, not committed  %d\n", r.Facts, r.Uncommitted)
		return err
	})
}
