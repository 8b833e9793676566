package cli

import (
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/keys/rules"
	"dedupledger/internal/program/app"
	"dedupledger/internal/program/command/warm"
)

func newWarm(p *program) *cobra.Command {
	var scope, rate string
	c := &cobra.Command{
		Use:   "warm",
		Short: "refill the Redis cache from PostgreSQL",
		Long: "Writes a cache entry to Redis for every live key, newest first, expiring with the key's window. Use\n" +
			"it after Redis has lost its data. It only reads PostgreSQL, can run alongside the filter and the\n" +
			"API, and is safe to repeat. Needs the filter's postgres.url and redis settings.",
		Example:     "  dedup warm -c /etc/dedup.yaml\n  dedup warm --scope 'acme:*' --rate 5k/s -c /etc/dedup.yaml",
		Annotations: map[string]string{heading: underKeep, opens: opensAll},
		Args:        arguments(cobra.NoArgs),
		RunE:        func(c *cobra.Command, _ []string) error { return p.warm(c, scope, rate) },
	}
	c.Flags().SortFlags = false
	c.Flags().StringVar(&scope, "scope", "", "only the ledger scopes that match this `GLOB`, with * ? {a,b} (default: all)")
	c.Flags().StringVar(&rate, "rate", "20k/s", "maximum `RATE` of keys, 1/s to 1000k/s")
	return c
}

func (p *program) warm(c *cobra.Command, scope, rate string) (err error) {
	o := &warm.Order{Say: p.progress}
	if o.Rate, err = setting.ParseRate(rate); err != nil {
		return usage(c, fmt.Errorf("--rate %q: %w", rate, err))
	}
	var match func(string) bool
	if c.Flags().Changed("scope") {
		if match, err = rules.ScopeGlob(scope); err != nil {
			return usage(c, fmt.Errorf("--scope %q: %w", scope, err))
		}
	}
	cfg, err := p.loadHub("postgres.url", "redis.addrs")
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
		_, err := fmt.Fprintf(w, "cache entries written   %d\nskipped, not committed  %d\n", r.Facts, r.Uncommitted)
		return err
	})
}
