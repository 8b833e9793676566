package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"dedupledger/internal/base/table"
	"dedupledger/internal/config"
	"dedupledger/internal/feature/archive"
)

func wouldBe(dryRun bool, result string) string {
	if dryRun {
		return "would be " + result
	}
	return result
}

func changeFlags(c *cobra.Command, o *archive.Change) {
	c.Flags().StringVar(&o.Reason, "reason", "", "`WHY` you are doing this; recorded in dedup_action")
	c.Flags().BoolVar(&o.DryRun, "dry-run", false, "show what would be done, change nothing")
}

// change runs an audited command on the archive.
func change[T any](c *cobra.Command, p *program, o *archive.Change, do func(*archive.Archive) (T, error)) (result T, err error) {
	if err := checkReason(c, o.Reason, o.DryRun); err != nil {
		return result, err
	}
	return onArchive(c, p, func(_ *config.Config, a *archive.Archive) (T, error) { return do(a) })
}

func newArchiveAdopt(p *program) *cobra.Command {
	var o archive.Change
	c := &cobra.Command{
		Use:   "adopt",
		Short: "make this database the archive's only writer",
		Long: "After a restore, a move or the loss of the database, enters the archive's months, holds and erasures\n" +
			"in this one. The previous database can then no longer write to the archive, so never run it on a\n" +
			"staging copy. Exits with 1 if an erasure must be repeated. Needs the schema owner.",
		Example: "  dedup archive adopt --dry-run\n  dedup archive adopt --reason 'restored from the backup of 3 March'",
		Args:    arguments(cobra.NoArgs),
	}
	changeFlags(c, &o)
	c.RunE = func(c *cobra.Command, _ []string) error {
		r, err := change(c, p, &o, func(a *archive.Archive) (*archive.Adoption, error) { return a.Adopt(c.Context(), &o) })
		if err != nil {
			return err
		}
		failures := []error{p.print(r, func(w io.Writer) error {
			t := table.New(w, "manifest", "written", "month", "rows", "erased tenant")
			for _, m := range r.Manifests {
				t.Row(m.Manifest, m.CreatedAt.UTC().Format(time.DateTime), m.Month, m.Rows, m.Erased)
			}
			fmt.Fprintf(t, "\n%s\t%d manifests\nhead\t%s\n", wouldBe(o.DryRun, "adopted"), len(r.Manifests), cmp.Or(r.Head, "none"))
			if r.Detached > 0 {
				fmt.Fprintf(t, "rows of online months that only the archive has\t%d\n", r.Detached)
			}
			return t.Flush()
		})}
		for _, u := range r.Undone {
			if o.DryRun {
				p.note("After adopting: the tenant %s.", u)
				continue
			}
			failures = append(failures, fmt.Errorf("the archive is adopted, but the tenant %s", u))
		}
		return errors.Join(failures...)
	}
	return c
}

func newArchiveForget(p *program) *cobra.Command {
	var o archive.Change
	c := &cobra.Command{
		Use:   "forget",
		Short: "give up what is missing from the archive",
		Long: "Gives up missing or damaged files and manifests, or a whole archive that is gone, so that runs\n" +
			"continue. Reads every file, and deletes none. Needs the schema owner.",
		Example: "  dedup archive forget --dry-run\n  dedup archive forget --reason 'the trial directory was deleted'",
	}
	changeFlags(c, &o)
	c.Flags().BoolVar(&o.Force, "force", false, "also give up the only copy of a month's rows")
	return withMonth(c, func(c *cobra.Command, month archive.Month) error {
		o.Month = month
		r, err := change(c, p, &o, func(a *archive.Archive) (*archive.Loss, error) { return a.Forget(c.Context(), &o) })
		if err != nil {
			return err
		}
		return p.print(r, func(w io.Writer) error {
			t := table.New(w, "archive", wouldBe(o.DryRun, "given up"))
			t.Row("manifests", r.Manifests)
			t.Row("files", r.Files)
			t.Row("ledger rows", r.Rows)
			for _, m := range r.OnlyCopy {
				t.Row("only copy of", m)
			}
			return t.Flush()
		})
	})
}

func newArchiveRepair(p *program) *cobra.Command {
	return withMonth(&cobra.Command{
		Use:   "repair",
		Short: "rebuild indexes, the catalog and Object Lock",
		Long: "Rebuilds lost indexes and the catalog, and sets Object Lock where it ends before archive.keep.\n" +
			"Needs the schema owner.",
		Example: "  dedup archive repair --month 2019-03",
	}, func(c *cobra.Command, month archive.Month) error {
		r, err := onArchive(c, p, func(_ *config.Config, a *archive.Archive) (*archive.Repairs, error) {
			return a.Repair(c.Context(), &archive.Change{Month: month})
		})
		if err != nil {
			return err
		}
		defer p.note("The contents of the Parquet files were not checked; `dedup archive verify` does that.")
		return p.print(r, func(w io.Writer) error {
			t := table.New(w, "catalog entries", "indexes", "locks")
			t.Row(r.Catalog, r.Indexes, r.Locks)
			return t.Flush()
		})
	})
}

func newArchiveExpire(p *program) *cobra.Command {
	var o archive.Change
	c := &cobra.Command{
		Use:   "expire",
		Short: "delete the months past archive.keep",
		Long: "Deletes every version of the files whose retention has ended. Exits with 1 if a hold or Object Lock\n" +
			"keeps some. Safe to repeat. Needs the schema owner.",
		Example: "  dedup archive expire --dry-run\n  dedup archive expire --reason 'yearly deletion'",
	}
	changeFlags(c, &o)
	return withMonth(c, func(c *cobra.Command, month archive.Month) error {
		o.Month = month
		months, err := change(c, p, &o, func(a *archive.Archive) ([]archive.Expiry, error) { return a.Expire(c.Context(), &o) })
		if months == nil {
			return err
		}
		return errors.Join(err, p.print(months, func(w io.Writer) error {
			if len(months) == 0 {
				_, err := fmt.Fprintln(w, "No month "+wouldBe(o.DryRun, "expired")+"; `dedup archive list` shows each month's retention.")
				return err
			}
			t := table.New(w, "month", "result", "rows", "files", "kept tenants")
			for _, e := range months {
				t.Row(e.Month, wouldBe(o.DryRun, "expired"), e.Rows, e.Files, strings.Join(e.Kept, " "))
			}
			return t.Flush()
		}))
	})
}
