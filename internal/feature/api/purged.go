package api

import (
	"context"
	"time"

	"dedupledger/client"
	"dedupledger/ledger"
)

// purgedUntil returns the time up to which purge_after has deleted rows of a scope, or nil.
// If scope is empty or no valid scope, it covers all of the caller's.
func (s *server) purgedUntil(ctx context.Context, scope string) *client.Time {
	if s.cfg.Purged == nil {
		return nil
	}
	all, err := s.cfg.Purged(ctx)
	if err != nil {
		return optional(time.Now()) // in doubt, do not let a result pass for complete
	}
	c := clientOf(ctx)
	asked, problem := s.scopeOf(c, scope, "query.scope")
	var until time.Time
	for _, p := range all {
		tenant := ledger.Tenant(p.TenantFlow)
		inNamespace := p.Scope != p.TenantFlow && tenant == asked.Tenant
		if c.MayTenant(tenant) && (problem != nil || inNamespace || p.TenantFlow == asked.String()) && p.Until.After(until) {
			until = p.Until
		}
	}
	return optional(until.UTC())
}
