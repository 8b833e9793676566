package api

import (
	"strings"

	"dedupledger/client"
	"dedupledger/internal/config/auth"
	"dedupledger/topics"
)

// scopeOf parses a scope and checks tenant access. A bare flow gets the client's only
// tenant or the default tenant. at is the field's location, for errors.
func (s *server) scopeOf(c *auth.Client, text, at string) (topics.Scope, *Problem) {
	refuse := func(code, message string) (topics.Scope, *Problem) {
		return topics.Scope{}, newProblem(code, at+": "+message, client.FieldError{Location: at, Message: message, Value: excerpt(text)})
	}
	whole := text
	if text != "" && !strings.Contains(text, ":") {
		tenant, only := c.OnlyTenant()
		if !only {
			tenant = s.cfg.DefaultTenant
		}
		if tenant == "" {
			if _, err := topics.ParseScope("tenant:" + text); err == nil {
				return refuse(client.CodeTenantMissing, "must be tenant:flow: the client has several tenants and http.default_tenant is not set")
			}
		}
		whole = tenant + ":" + text
	}
	scope, err := topics.ParseScope(whole)
	if err != nil {
		return refuse(client.CodeScopeMalformed, "must be tenant:flow, each 1 to 40 characters from A-Z a-z 0-9 . _ -, such as acme:as4")
	}
	if !c.MayTenant(scope.Tenant) {
		return refuse(client.CodeScopeForbidden, "the client has no access to this tenant")
	}
	return scope, nil
}
