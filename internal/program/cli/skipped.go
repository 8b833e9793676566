package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"dedupledger/client"
)

func archiveFlag(c *cobra.Command, archive *bool) {
	c.Flags().BoolVar(archive, "archive", false, "also search archived months")
}

// mergeSkipped joins the skipped months of two pages.
func mergeSkipped(a, b []client.SkippedMonth) []client.SkippedMonth {
	all := slices.Concat(a, b)
	slices.SortFunc(all, func(x, y client.SkippedMonth) int { return strings.Compare(x.Month+x.Reason, y.Month+y.Reason) })
	return slices.Compact(all)
}

// noteSkipped names the archived months that a result leaves out. It fails if they were
// asked for.
func (p *program) noteSkipped(skipped []client.SkippedMonth) error {
	var excluded []string
	for _, m := range skipped {
		switch m.Reason {
		case client.SkippedExcluded:
			excluded = append(excluded, m.Month)
		case client.SkippedFrozen:
			p.note("%s is in Glacier and was not searched. Thaw it: dedup archive restore --month %[1]s", m.Month)
		case client.SkippedThawing:
			p.note("%s is being thawed from Glacier and was not searched. Try again later.", m.Month)
		case client.SkippedUnsupported:
			p.note("%s is archived and cannot answer this query. Search by key, hash or file.", m.Month)
		default:
			p.note("%s could not be read from the archive. See the server's log, and run: dedup archive verify --month %[1]s", m.Month)
		}
	}
	if len(excluded) > 0 {
		p.note("Archived months were not searched (%s). Add --archive to include them.",
			strings.Join(slices.Compact([]string{excluded[0], excluded[len(excluded)-1]}), " to "))
	}
	if len(excluded) < len(skipped) {
		return bareError("")
	}
	return nil
}

func (p *program) notePurged(until *client.Time) {
	if until != nil {
		p.note("Entries up to %s may be missing: purge_after has deleted them.", until)
	}
}
