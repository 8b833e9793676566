package api

import (
	"strings"

	"dedupledger/client"
	"dedupledger/internal/api/auth"
	"dedupledger/topics"
)

// scopeOf reads a scope and completes a bare flow from what the client is bound to,
// or from the default tenant. A tenant that is not the client's is refused here,
// before anything of it is looked up; at names the place of the text in the request.
func (s *server) scopeOf(c *auth.Client, text, at string) (topics.Scope, *Problem) {
	refuse := func(code, message string) (topics.Scope, *Problem) {
		return topics.Scope{}, newProblem(code, at+": "+message, client.FieldError{Location: at, Message: message, Value: shown(text)})
	}
	whole := text
	if text != "" && !strings.Contains(text, ":") {
		tenant, only := c.OnlyTenant()
		if !only {
			tenant = s.cfg.DefaultTenant
		}
		if tenant == "" {
			if _, err := topics.ParseScope("tenant:" + text); err == nil {
				return refuse(client.CodeTenantMissing, "write tenant:flow: the client has several tenants and http.default_tenant is not set")
			}
		}
		whole = tenant + ":" + text
	}
	scope, err := topics.ParseScope(whole)
	if err != nil {
		return refuse(client.CodeScopeMalformed, "write tenant:flow, both of 1 to 40 characters A-Z a-z 0-9 . _ -, as acme:as4")
	}
	if !c.MayTenant(scope.Tenant) {
		return refuse(client.CodeScopeForbidden, "the client may not ask about this tenant")
	}
	return scope, nil
}
