package topics

import (
	"slices"
	"strings"

	"dedupledger/ledger"
)

// FurtherScope is the ledger scope of a tenant:flow if the route's clean topic is not the first to get
// that flow. Ledgers store the result, so it must never change.
func (t *Route) FurtherScope(tenantFlow string) string {
	tenant, flow, _ := strings.Cut(tenantFlow, ":")
	return tenant + ":" + shorten(ledger.FurtherNamespace+t.Clean+"."+flow, maxScopePart)
}

// DestinationQuery asks for the ledger scopes of flows on this route. A topic that is not listed
// shares a flow's own scope with other clean topics, as the channels of an EDI hub must.
func (t *Route) DestinationQuery(tenantFlows []string, listed bool) *ledger.DestinationQuery {
	q := &ledger.DestinationQuery{Topic: t.Raw, Clean: t.Clean, TenantFlows: tenantFlows, IfTaken: slices.Clone(tenantFlows)}
	if listed {
		for i, tenantFlow := range tenantFlows {
			q.IfTaken[i] = t.FurtherScope(tenantFlow)
		}
	}
	return q
}
