package cli

import (
	"cmp"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"dedupledger/internal/config"
	"dedupledger/internal/program/app"
)

func newMonths(p *program) *cobra.Command {
	return withSubcommands(&cobra.Command{
		Use:         "months list|ensure",
		Short:       "manage month partitions and their prefix indexes",
		Long:        "Manages the ledger's monthly table partitions. Needs only postgres.url.",
		Example:     "  dedup months list -c /etc/dedup.yaml",
		Annotations: map[string]string{heading: underKeep, opens: opensAll},
	}, newMonthsList(p), newMonthsEnsure(p))
}

func newMonthsEnsure(p *program) *cobra.Command {
	var ahead int
	c := &cobra.Command{
		Use:   "ensure",
		Short: "create upcoming month partitions and build missing search indexes",
		Long: "Creates the partitions of the current and upcoming months. Builds the B-trees for searches by key\n" +
			"prefix and by payload hash in closed months, or in every month with months.prefix_index: all and\n" +
			"months.payload_index: all. Interrupted builds are redone. Registration continues meanwhile.\n\n" +
			"Run it daily as the schema owner, connected directly to PostgreSQL and not through a pooler.\n" +
			"Concurrent runs take turns.",
		Example: "  DEDUP_POSTGRES_URL=postgres://dedup_owner@db/dedup dedup months ensure --ahead 6",
		Args:    arguments(cobra.NoArgs),
		RunE:    func(c *cobra.Command, _ []string) error { return p.ensureMonths(c, ahead) },
	}
	c.Flags().IntVar(&ahead, "ahead", 0, fmt.Sprintf("create `N` months after the current one, 1 to %d (default: months.ahead)", config.MaxMonthsAhead))
	return c
}

func (p *program) ensureMonths(c *cobra.Command, ahead int) error {
	if c.Flags().Changed("ahead") && (ahead < 1 || ahead > config.MaxMonthsAhead) {
		return usage(c, fmt.Errorf("--ahead %d: write 1 to %d", ahead, config.MaxMonthsAhead))
	}
	cfg, err := p.load("postgres.url")
	if err != nil {
		return err
	}
	cfg.Months.Ahead = cmp.Or(ahead, cfg.Months.Ahead)
	done, err := app.EnsureMonths(c.Context(), cfg, p.progress, p.logger(cfg))
	if err != nil {
		return err
	}
	answer := (*ensuredMonths)(done)
	return p.print(answer, answer.write)
}

// ensuredMonths is the result of `dedup months ensure`.
type ensuredMonths struct {
	Made         []string `json:"made"`
	Dropped      []string `json:"dropped"`
	Indexed      []string `json:"indexed"`
	HeadroomDays int      `json:"headroomDays"`
}

func (e *ensuredMonths) write(w io.Writer) error {
	list := func(months []string) string { return cmp.Or(strings.Join(months, " "), "none") }
	_, err := fmt.Fprintf(w, "months made                 %s\nunfinished indexes dropped  %s\nmonths indexed              %s\nheadroom                    %d days\n",
		list(e.Made), list(e.Dropped), list(e.Indexed), e.HeadroomDays)
	return err
}
