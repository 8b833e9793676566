package health

import (
	"cmp"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/config"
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

		scope, err := topics.ParseScope(string(input.Scope(rec)))
		namesAnotherTenant := route.Tenant != "" && route.Tenant != scope.Tenant
		if err != nil || namesAnotherTenant {
			return ""
		}
		return scope.String()
	}
}
