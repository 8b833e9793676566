package cli

import (
	"io"

	"github.com/spf13/cobra"

	"dedupledger/internal/archive"
	"dedupledger/internal/config"
	"dedupledger/internal/table"
)

func newTenantHold(p *program) *cobra.Command {
	var o archive.TenantOptions
	c := &cobra.Command{
		Use:   "hold TENANT",
		Short: "put a tenant under a legal hold, or release it",
		Long: "Keeps the tenant's rows, hourly counts and archived files from being erased or expired. In a bucket\n" +
			"with Object Lock, also sets each file's legal hold. Needs the schema owner.",
		Example: "  dedup tenant hold acme --reason 'case 4711'\n  dedup tenant hold acme --release --reason 'case closed'",
	}
	release := c.Flags().Bool("release", false, "end the hold")
	return withTenant(c, &o, func() error {
		h, err := onArchive(c, p, func(_ *config.Config, a *archive.Archive) (*archive.Hold, error) {
			return a.HoldTenant(c.Context(), &o, *release)
		})
		if err != nil {
			return err
		}
		return p.print(h, func(w io.Writer) error {
			result := "held"
			if !h.Held {
				result = "released"
			}
			t := table.New(w, h.Tenant, wouldBe(o.DryRun, result))
			if !o.DryRun {
				t.Row("legal holds changed in S3", h.Files)
			}
			return t.Flush()
		})
	})
}
