package auth

import (
	"errors"
	"slices"

	"dedupledger/internal/rules"
)

// Role is what a client may do.
type Role string

// The roles; an endpoint needs one.
const (
	RoleRegister Role = "register"
	RoleRead     Role = "read"
	RoleOperate  Role = "operate"
	RolePayload  Role = "payload"
)

// Roles are all roles, in the order of the documentation.
func Roles() []Role { return []Role{RoleRegister, RoleRead, RoleOperate, RolePayload} }

// Client is who asks, as the token or the certificate tells.
type Client struct {
	// Name is the client of an origin: 1 to 64 of A-Z a-z 0-9 . _ @ + -, so never with
	// the slash that stands between client and attempt.
	Name string
	// Person is recorded as the actor of what operators do: told by a proxy that may, or "".
	Person  string
	Roles   []Role
	Tenants rules.Tenants
	Rate    float64 // items a second; 0 is without a limit
}

// Is reports whether the client has a role.
func (c *Client) Is(r Role) bool { return slices.Contains(c.Roles, r) }

// MayTenant reports whether the client may ask about a tenant.
func (c *Client) MayTenant(tenant string) bool { return c.Tenants.Has(tenant) }

// AllTenants reports whether it may ask about every tenant: only then it is told of
// what has no readable one.
func (c *Client) AllTenants() bool { return c.Tenants.All() }

// OnlyTenant is the tenant of a client that is bound to one.
func (c *Client) OnlyTenant() (tenant string, only bool) { return c.Tenants.Only() }

// Why a request is refused before anything is read of it.
var (
	ErrAuthMissing = errors.New("auth: no credentials")
	ErrAuthInvalid = errors.New("auth: unknown or expired credentials")
	// ErrAuthUnset: there are no tokens, and the caller is not on this machine.
	ErrAuthUnset = errors.New("auth: no tokens are set, only loopback is served")
)
