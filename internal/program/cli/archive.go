package cli

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"dedupledger/internal/base/table"
	"dedupledger/internal/config"
	"dedupledger/internal/feature/archive"
	"dedupledger/internal/program/app"
)

func newArchive(p *program) *cobra.Command {
	return withSubcommands(&cobra.Command{
		Use:         "archive run|list|verify|restore|expire|repair|adopt|forget",
		Short:       "move old months to S3 or a directory",
		Long:        "Manages the Parquet archive of months past months.keep. Needs postgres.url and the archive settings.",
		Example:     "  dedup archive list -c /etc/dedup.yaml",
		Annotations: map[string]string{heading: underKeep, opens: opensAll},
	}, newArchiveRun(p), newArchiveList(p), newArchiveVerify(p), newArchiveRestore(p),
		newArchiveExpire(p), newArchiveRepair(p), newArchiveAdopt(p), newArchiveForget(p))
}

// onArchive runs do with a progress bar. needs names further required settings.
func onArchive[T any](c *cobra.Command, p *program, do func(*config.Config, *archive.Archive) (T, error), needs ...string) (result T, err error) {
	cfg, err := p.load(append(needs, "postgres.url")...)
	if err != nil {
		return result, err
	}
	bar := newStepBar(p)
	defer bar.clear()
	err = app.WithArchive(c.Context(), cfg, p.logger(cfg), func(a *archive.Archive) error {
		a.Progress = bar.show
		if a.Actor, err = p.actor(); err == nil {
			result, err = do(cfg, a)
		}
		return err
	})
	return result, err
}

// withMonth completes a command that takes --month and no arguments.
func withMonth(c *cobra.Command, run func(*cobra.Command, archive.Month) error) *cobra.Command {
	text := c.Flags().String("month", "", "one `MONTH`, such as 2019-03")
	c.Args = arguments(cobra.NoArgs)
	c.RunE = func(c *cobra.Command, _ []string) error {
		month, err := archive.ParseMonth(*text)
		if err != nil && c.Flags().Changed("month") {
			return usage(c, fmt.Errorf("--month %q: %w", *text, err))
		}
		return run(c, month)
	}
	return c
}

func newArchiveRun(p *program) *cobra.Command {
	var o archive.RunOptions
	c := &cobra.Command{
		Use:   "run",
		Short: "export, check and drop the months past months.keep",
		Long: "Exports each month past months.keep, compares the files with the database and drops the month.\n" +
			"Exits with 1 if a month had to be kept. Safe to interrupt and repeat while filters run. Needs the\n" +
			"schema owner and a direct connection to PostgreSQL.",
		Example: "  dedup archive run --dry-run\n  dedup archive run --month 2019-03",
	}
	c.Flags().BoolVar(&o.DryRun, "dry-run", false, "show what would be done, change nothing")
	c.Flags().BoolVar(&o.KeepOnline, "keep-online", false, "export but do not drop; --month may then be any month that has ended")
	return withMonth(c, func(c *cobra.Command, month archive.Month) error {
		o.Month = month
		outcomes, err := onArchive(c, p, func(_ *config.Config, a *archive.Archive) ([]archive.Outcome, error) { return a.Run(c.Context(), o) })
		if outcomes == nil {
			return err
		}
		return errors.Join(err, p.print(outcomes, func(w io.Writer) error {
			if len(outcomes) == 0 {
				_, err := fmt.Fprintln(w, nothingArchived(month, err))
				return err
			}
			t := table.New(w, "month", "result", "rows")
			for _, o := range outcomes {
				t.Row(o.Month, o.Result, o.Rows)
			}
			return t.Flush()
		}))
	})
}

// nothingArchived explains a run without outcomes.
func nothingArchived(month archive.Month, err error) string {
	switch {
	case err != nil: // the error gives the cause
		return "No month was archived."
	case month != "":
		return string(month) + " is already archived; see `dedup archive list`."
	}
	return "No month in PostgreSQL is older than months.keep, so none was archived.\n" +
		"To export a month that has ended without dropping it, use --keep-online --month YYYY-MM."
}

func newArchiveList(p *program) *cobra.Command {
	return withMonth(&cobra.Command{
		Use:     "list",
		Short:   "list the archived months",
		Long:    "Lists the months in the archive. The state is exported while a month is also in PostgreSQL.",
		Example: "  dedup archive list -o json",
	}, func(c *cobra.Command, month archive.Month) error {
		var incomplete error
		exports, err := onArchive(c, p, func(_ *config.Config, a *archive.Archive) ([]archive.Export, error) {
			if err := a.CheckCatalog(c.Context()); errors.Is(err, archive.ErrNotOwner) {
				incomplete = fmt.Errorf("the list is incomplete: %w", err)
			} else if err != nil {
				p.note("The list was not compared with the archive: %v", err)
			}
			return a.List(c.Context(), month)
		})
		if err != nil {
			return err
		}
		return errors.Join(incomplete, p.print(exports, func(w io.Writer) error {
			t := table.New(w, "month", "part", "state", "rows", "sightings", "actions", "files", "bytes", "exported", "retained until")
			for _, e := range exports {
				t.Row(e.Month, e.Part, e.State, e.Rows, e.Sightings, e.Actions, e.Files, e.Bytes, e.CreatedAt.UTC().Format(time.DateOnly), e.RetainUntil.Format(time.DateOnly))
			}
			return t.Flush()
		}))
	})
}

func newArchiveVerify(p *program) *cobra.Command {
	c := &cobra.Command{
		Use:   "verify",
		Short: "detect changed, missing or swapped files",
		Long: "Checks the chain of manifests, the catalog, and each file's hash and Object Lock. Exits with 1 on a\n" +
			"problem, or if a file is in Glacier and --skip-frozen is not given.",
		Example: "  dedup archive verify --month 2019-03",
	}
	heads := c.Flags().StringArray("head", nil, "a head `HASH` saved from an earlier run, which the chain must still contain")
	skipFrozen := c.Flags().Bool("skip-frozen", false, "of a file in Glacier, check only that it exists")
	return withMonth(c, func(c *cobra.Command, month archive.Month) error {
		for i, head := range *heads {
			(*heads)[i] = strings.ToLower(strings.TrimSpace(head))
			if hash, err := hex.DecodeString((*heads)[i]); err != nil || len(hash) != sha256.Size {
				return usage(c, fmt.Errorf("--head %q: write the 64 hex digits that `dedup archive verify` printed", head))
			}
		}
		v, err := onArchive(c, p, func(_ *config.Config, a *archive.Archive) (*archive.Verification, error) {
			return a.Verify(c.Context(), month, *heads...)
		})
		if err != nil {
			return err
		}
		if *skipFrozen {
			if n := v.SkipFrozen(); n > 0 {
				p.progress("%d files in Glacier exist; their hashes and Object Locks were not checked", n)
			}
		}
		err = p.print(v, func(w io.Writer) error {
			t := table.New(w, "month", "intact", "damaged", "frozen", "expired", "unlocked", "forgotten")
			for _, m := range v.Months {
				t.Row(m.Month, m.Intact, m.Damaged, m.Frozen, m.Expired, m.Unlocked, m.Forgotten)
			}
			fmt.Fprintf(t, "\nhead\t%s\nerased tenants\t%s\n", cmp.Or(v.Head, "none"), cmp.Or(strings.Join(v.Erased, " "), "none"))
			return t.Flush()
		})
		if err == nil && len(v.Problems) > 0 {
			return bareError(strings.Join(v.Problems, "\n"))
		}
		return err
	})
}

func newArchiveRestore(p *program) *cobra.Command {
	c := &cobra.Command{
		Use:   "restore --month MONTH",
		Short: "thaw a month and load it into tables",
		Long: "Requests the thaw of the month's files in Glacier, and exits with 1 until they can be read. Then loads\n" +
			"the month into dedup_restored_YYYY_MM for seven days, which needs the schema owner.",
		Example: "  dedup archive restore --month 2019-03",
	}
	thawOnly := c.Flags().Bool("thaw-only", false, "create no tables; enough for searches and verify")
	return withMonth(c, func(c *cobra.Command, month archive.Month) error {
		if month == "" {
			return usage(c, errors.New("--month is required, as in --month 2019-03"))
		}
		r, err := onArchive(c, p, func(_ *config.Config, a *archive.Archive) (*archive.Restored, error) {
			return a.Restore(c.Context(), month, *thawOnly)
		})
		if err != nil && !errors.Is(err, archive.ErrForgotten) {
			return err
		}
		err = errors.Join(err, p.print(r, func(w io.Writer) error {
			t := table.New(w, fmt.Sprintf("%s: %d of %d files are readable", month, int64(r.Files)-r.Thawing, r.Files))
			for _, name := range slices.Sorted(maps.Keys(r.Tables)) {
				t.Row(name, fmt.Sprint(r.Tables[name], " rows"), "until "+r.Expires.Format(time.DateOnly))
			}
			return t.Flush()
		}))
		if err == nil && r.Thawing > 0 {
			return bareError("Glacier is thawing the rest, which takes hours. Repeat this command later.")
		}
		return err
	})
}
