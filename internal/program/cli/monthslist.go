package cli

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"dedupledger/internal/base/table"
	"dedupledger/internal/program/app"
	"dedupledger/ledger"
)

func newMonthsList(p *program) *cobra.Command {
	return &cobra.Command{
		Use:   "list",
		Short: "list the months with their rows, size, state and search indexes",
		Long: "Lists the month partitions, oldest first, as table, json, jsonl or csv. Row counts are PostgreSQL's\n" +
			"estimates. Sizes include indexes and the month's duplicate and invalid events. Any ledger role can\n" +
			"run it.",
		Example:     "  dedup months list -c /etc/dedup.yaml -o csv",
		Annotations: map[string]string{formats: "table json jsonl csv"},
		Args:        arguments(cobra.NoArgs),
		RunE: func(c *cobra.Command, _ []string) error {
			cfg, err := p.load("postgres.url")
			if err != nil {
				return err
			}
			months, err := app.ListMonths(c.Context(), cfg, p.logger(cfg))
			if err != nil {
				return err
			}
			return p.printMonths(months)
		},
	}
}

// monthLine is one line of `dedup months list`.
type monthLine struct {
	Name         string            `json:"month"`
	Rows         int64             `json:"rows"`
	Bytes        int64             `json:"bytes"`
	State        ledger.MonthState `json:"state"`
	PrefixIndex  ledger.IndexState `json:"prefixIndex"`
	PayloadIndex string            `json:"payloadIndex"`
}

type monthLines []monthLine

func (p *program) printMonths(months []ledger.Month) error {
	all := make(monthLines, len(months))
	for i, m := range months {
		all[i] = monthLine(m)
	}
	return p.printAnswer(all, all.table, "month rows bytes state prefixIndex payloadIndex", rowsOf(all)...)
}

func (all monthLines) table(w io.Writer) error {
	t := table.New(w, "MONTH", "ROWS", "SIZE", "STATE", "PREFIX INDEX", "PAYLOAD INDEX")
	for _, m := range all {
		t.Row(m.Name, m.Rows, roughSize(m.Bytes), m.State, m.PrefixIndex, m.PayloadIndex)
	}
	return t.Flush()
}

// roughSize formats n in the largest unit that keeps the number at 10 or more.
func roughSize(n int64) string {
	units := []string{"B", "KiB", "MiB", "GiB", "TiB"}
	for n >= 10<<10 && len(units) > 1 {
		n, units = n>>10, units[1:]
	}
	return fmt.Sprintf("%d %s", n, units[0])
}
