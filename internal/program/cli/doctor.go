package cli

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"dedupledger/internal/program/app"
	"dedupledger/internal/program/command/doctor"
)

func newDoctor(p *program) *cobra.Command {
	var acls, drained, deep bool
	c := &cobra.Command{
		Use:   "doctor",
		Short: "diagnose the deployment and suggest fixes",
		Long: "Checks Kafka, topics, ACLs, PostgreSQL, Redis, clocks, the consumer group, raw partition positions,\n" +
			"lag, month partitions, cache mismatches and the identity provider. Prints ok, warn or FAIL for each\n" +
			"check, with a fix. Exits with 1 if a check fails.\n\n" +
			"It changes nothing: its test transactions in Kafka and PostgreSQL are aborted, and its test keys\n" +
			"in Redis removed. Only a small test object stays in the archive's bucket. You can run it while the\n" +
			"filter runs, with the filter's credentials.",
		Example: "  dedup doctor -c /etc/dedup.yaml\n" +
			"  dedup doctor --acls -c /etc/dedup.yaml       # print commands for the missing ACLs\n" +
			"  dedup doctor --drained -c /etc/dedup.yaml    # exit 0 if every raw partition is fully processed",
		Annotations: map[string]string{heading: underRun, opens: opensAll},
		Args:        arguments(cobra.NoArgs),
		RunE: func(c *cobra.Command, _ []string) error {
			if acls && drained || acls && deep || drained && deep {
				return usage(c, errors.New("use only one of --acls, --drained and --deep"))
			}
			cfg, err := p.load()
			if err != nil {
				return err
			}
			var unresolved doctor.Findings
			if err := app.ResolvePreset(c.Context(), cfg); errors.Is(err, app.ErrPresetUnknown) && !acls {
				unresolved = doctor.Findings{{Level: doctor.Fail, Area: "rules", Text: err.Error()}}
			} else if err != nil {
				p.note("warning: %v", err) // the checks say more
			}
			if acls {
				lines, err := doctor.MissingRights(c.Context(), cfg)
				if err != nil {
					return err
				}
				return p.printRights(lines)
			}
			say := p.note
			if p.quiet {
				say = func(string, ...any) {}
			}
			found, err := app.Doctor(c.Context(), doctor.Options{Config: cfg, Drained: drained, Deep: deep, Say: say})
			if err != nil {
				return err
			}
			if found = append(unresolved, found...); !drained {
				found = slices.Concat(found, app.CheckIDs(c.Context(), cfg))
			}
			return p.printFindings(found, found.Print)
		},
	}
	c.Flags().BoolVar(&acls, "acls", false, "only print kafka-acls.sh commands for the ACLs that the filter lacks")
	c.Flags().BoolVar(&drained, "drained", false, "only check that every raw partition is fully processed and none is blocked")
	c.Flags().BoolVar(&deep, "deep", false, "also scan every ledger row for keys accepted twice within a window")
	return c
}

// diagnosis is the JSON output of `dedup doctor`.
type diagnosis struct {
	Findings doctor.Findings `json:"findings"`
	Failures int             `json:"failures"`
	Warnings int             `json:"warnings"`
}

func (p *program) printFindings(found doctor.Findings, text func(io.Writer) error) error {
	d := diagnosis{append(doctor.Findings{}, found...), found.Count(doctor.Fail), found.Count(doctor.Warn)}
	if err := p.print(d, text); err != nil {
		return err
	}
	if d.Failures > 0 {
		return errors.New(found.Summary() + "; see the fix printed with each failure")
	}
	return nil
}

// printRights prints lines that a shell can run.
func (p *program) printRights(lines []string) error {
	err := p.print(append([]string{}, lines...), func(w io.Writer) error {
		_, err := io.WriteString(w, strings.Join(append(lines, ""), "\n"))
		return err
	})
	if err != nil {
		return err
	}
	if n := len(lines); n > 0 {
		return fmt.Errorf("the filter lacks Kafka ACLs; run the %d printed commands as an administrator", n)
	}
	return nil
}
