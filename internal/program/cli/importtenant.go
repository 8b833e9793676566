package cli

import (
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"dedupledger/internal/base/table"
	"dedupledger/internal/config"
	"dedupledger/internal/feature/archive"
	"dedupledger/internal/program/app"
)

func (p *program) importTenant(c *cobra.Command, o *archive.ImportOptions) error {
	if c.Flags().Changed("window") {
		return usage(c, errors.New("--window does not apply to a tenant's export, whose keys keep their windows"))
	}
	done, err := onArchive(c, p, func(cfg *config.Config, a *archive.Archive) (*archive.Imported, error) {
		return app.ImportTenant(c.Context(), cfg, a, o, p.logger(cfg))
	})
	if err != nil {
		return err
	}
	if done.Conflicts > 0 {
		err = fmt.Errorf("%d live keys were not imported, because this ledger has accepted them too: their messages passed both ledgers", done.Conflicts)
	}
	return errors.Join(err, p.print(done, func(w io.Writer) error {
		t := table.New(w, done.Tenant, map[bool]string{false: "imported", true: "in the export"}[done.DryRun])
		t.Row("ledger rows", partOf(done.Rows, done.ExportedRows, "have expired, were never delivered or are here already"))
		t.Row("sightings", partOf(done.Sightings, done.ExportedSightings, "are dead letters, belong to no imported row or are here already"))
		if err := t.Flush(); err != nil || len(done.Open) == 0 {
			return err
		}
		fmt.Fprintf(w, "\nOpen items that stay in the other ledger: %d. Decide them there, then export and import again.\n", len(done.Open))
		t = table.New(w, "ADDRESS", "STATUS", "SCOPE", "KEY")
		for _, item := range done.Open {
			t.Row(item.Place, item.Status, item.Scope, item.Key)
		}
		return t.Flush()
	}))
}

func partOf(n, all int64, why string) string {
	if n == all {
		return fmt.Sprint(n)
	}
	return fmt.Sprintf("%d of %d; the others %s", n, all, why)
}
