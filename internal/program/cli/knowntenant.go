package cli

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"

	"github.com/spf13/cobra"

	"dedupledger/client"
)

// checkTenant explains an empty result by a misspelt tenant, glob or flow. A known one without open
// items is no error, so that a script can repeat its action.
func (p *program) checkTenant(c *cobra.Command, tenant, flow string) error {
	if tenant == "" && flow == "" {
		return nil
	}
	server, err := p.client(c)
	if err != nil {
		return err
	}

	ever := map[string]string{"tenant": tenant, "flow": flow, "by": "month", "since": "2000-01-01T00:00:00Z", "limit": "1"}
	counts, err := server.Hours(c.Context(), nonEmptyValues(ever))
	if problem, is := errors.AsType[*client.Error](err); is && problem.Status == http.StatusForbidden {
		return nil // a redrive does not need the role read
	}
	if err != nil || len(counts.Items) > 0 {
		return err
	}
	return fmt.Errorf("the ledger has counted no message of %q; check the spelling, or list the tenants and flows with dedup report",
		cmp.Or(tenant, "*")+":"+cmp.Or(flow, "*"))
}
