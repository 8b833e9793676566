package health

import (
	"cmp"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/config"
	"dedupledger/internal/keys/decode"
	"dedupledger/topics"
)

// ScopeReader returns the tenant:flow of a raw or intake record, or "" if the filter would refuse it.
type ScopeReader func(*kgo.Record) string

// NewScopeReader reads scopes as a filter with this configuration does.
func NewScopeReader(c *config.Config, router *topics.Router) ScopeReader {
	input, _ := c.Input() // it was checked when the configuration was loaded
	return func(rec *kgo.Record) string {
		route, err := router.Route(cmp.Or(router.RawOf(rec.Topic), rec.Topic))
		if err != nil {
			return ""
		}
		if route.Fixed() {
			return route.Scope.String()
		}

		text := string(input.Scope(rec))
		if !route.NamesScope() {
			text = scopeOfTenant(route, rec)
		}
		scope, err := topics.ParseScope(text)
		namesAnotherTenant := route.Tenant != "" && route.Tenant != scope.Tenant
		if err != nil || namesAnotherTenant {
			return ""
		}
		return scope.String()
	}
}

// scopeOfTenant returns "" if the tenant is missing, or in an Avro value.
func scopeOfTenant(route *topics.Route, rec *kgo.Record) string {
	tenant := decode.TenantOf(route, rec)
	if len(tenant) == 0 {
		return ""
	}
	return topics.TenantName(tenant) + ":" + route.Flow
}
