package auth

import (
	"errors"
	"slices"

	"dedupledger/internal/keys/rules"
)

// Role is what a client may do.
type Role string

// Each endpoint requires one role.
const (
	RoleRegister Role = "register"
	RoleRead     Role = "read"
	RoleOperate  Role = "operate"
	RolePayload  Role = "payload"
	RoleReject   Role = "reject" // RoleOperate includes it
)

// Roles lists all roles.
func Roles() []Role { return []Role{RoleRegister, RoleRead, RoleOperate, RolePayload, RoleReject} }

// Client is an authenticated caller.
type Client struct {
	// Name is stored in origins. It never contains the slash that separates client and
	// attempt.
	Name string
	// Person is the user named by a trusted proxy or the identity provider, or "". Audit
	// events record it as the actor.
	Person  string
	Roles   []Role
	Tenants rules.Tenants
	Rate    float64 // items per second; 0 means unlimited

	// For a user of the identity provider: the entries that select the user, and the globs
	// of Tenants.
	grants []*entry
	globs  []string
	gap    string // see identity
}

// WhyNot says, for the log, why the client lacks a role.
func (c *Client) WhyNot(r Role) string {
	why := "no entry of the tokens file gives the role " + string(r)
	if c.gap != "" {
		why += "; " + c.gap
	}
	return why
}

// Is reports whether the client has a role for all of its Tenants.
func (c *Client) Is(r Role) bool {
	if c.grants == nil {
		return slices.Contains(c.Roles, r) || r == RoleReject && slices.Contains(c.Roles, RoleOperate)
	}
	with := c.For(r)
	missing := func(glob string) bool { return !slices.Contains(with.globs, glob) }
	return with.globs != nil && (with.AllTenants() || !slices.ContainsFunc(c.globs, missing))
}

// For returns the client with only the tenants for which it has a role. A user who may
// operate for acme and read for beta must not operate for beta.
func (c *Client) For(r Role) *Client {
	narrowed := *c
	if c.grants != nil || !c.Is(r) {
		narrowed.limitTo(slices.DeleteFunc(slices.Clone(c.grants), func(e *entry) bool { return !e.client.Is(r) }))
	}
	return &narrowed
}

// limitTo gives the client the tenants of some entries, and the highest of their rates.
func (c *Client) limitTo(entries []*entry) {
	c.globs, c.Rate = nil, 0
	for _, e := range entries {
		c.globs, c.Rate = append(c.globs, e.globs...), max(c.Rate, e.client.Rate)
	}
	if slices.ContainsFunc(entries, func(e *entry) bool { return e.client.Rate == 0 }) {
		c.Rate = 0
	}
	slices.Sort(c.globs)
	c.globs = slices.Compact(c.globs)
	c.Tenants, _ = rules.NewTenants(c.globs...) // each was compiled when the file was read
}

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
	// ErrSecretMissing is ErrAuthMissing on a server without a tokens file.
	ErrSecretMissing = errors.New("auth: the ledger's secret was not sent")
	// ErrProvider means that the credentials could not be checked.
	ErrProvider = errors.New("auth: the identity provider is unavailable")
)
