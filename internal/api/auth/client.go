package auth

import (
	"errors"
	"slices"

	"dedupledger/internal/rules"
)

// Role is what a client may do.
type Role string

// Each endpoint requires one role.
const (
	RoleRegister Role = "register"
	RoleRead     Role = "read"
	RoleOperate  Role = "operate"
	RolePayload  Role = "payload"
)

// Roles lists all roles.
func Roles() []Role { return []Role{RoleRegister, RoleRead, RoleOperate, RolePayload} }

// Client is an authenticated caller.
type Client struct {
	// Name is stored in origins. It never contains the slash that separates client and
	// attempt.
	Name string
	// Person is the user named by a trusted proxy, or "". Audit events record it as the
	// actor.
	Person  string
	Roles   []Role
	Tenants rules.Tenants
	Rate    float64 // items per second; 0 means unlimited
}

// Is reports whether the client has a role.
func (c *Client) Is(r Role) bool { return slices.Contains(c.Roles, r) }

// MayTenant reports whether the client may access a tenant.
func (c *Client) MayTenant(tenant string) bool { return c.Tenants.Has(tenant) }

// AllTenants reports whether the client may access every tenant, and so also records without
// a valid one.
func (c *Client) AllTenants() bool { return c.Tenants.All() }

// OnlyTenant returns the tenant of a single-tenant client.
func (c *Client) OnlyTenant() (tenant string, only bool) { return c.Tenants.Only() }

// Authentication errors.
var (
	ErrAuthMissing = errors.New("auth: no credentials")
	ErrAuthInvalid = errors.New("auth: unknown or expired credentials")
	// ErrAuthUnset means that there is no tokens file and the caller is remote.
	ErrAuthUnset = errors.New("auth: no tokens are set, only loopback is served")
)
