package app

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"dedupledger/internal/config"
	"dedupledger/internal/program/command/doctor"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// TenantCheck tells the user of `dedup import` and `dedup send` when a tenant is new, because a
// mistyped tenant's resends are all delivered. It is not safe for concurrent use.
type TenantCheck struct {
	Config *config.Config
	Say    func(text string)

	checked map[string]bool
	known   doctor.Tenants
	stale   time.Time // from when known is read again
}

// Check must be called before the tenant's first document is written. It speaks once for each
// tenant. A sender needs no ledger, so a failure stops nothing.
func (c *TenantCheck) Check(ctx context.Context, tenant string) {
	if _, known := c.known[tenant]; known || c.checked[tenant] || c.Config.Postgres.URL.Empty() {
		return
	}
	if c.checked == nil {
		c.checked = map[string]bool{}
	}
	c.checked[tenant] = true
	if !hasTopic(c.Config, tenant) {
		c.Say("warning: no record can belong to the tenant " + tenant + ", because each topic has one fixed scope, such as default:TOPIC; " +
			"its keys hold back only API requests. If record keys name tenants, see docs/operator/separate-tenants.md")
	}

	if time.Now().After(c.stale) {
		c.read(ctx)
	}
	if c.known == nil {
		return
	}
	if text := c.known.IfNew(tenant); text != "" {
		c.Say(text)
	}
}

// hasTopic is false if every raw topic has a fixed scope of another tenant.
func hasTopic(c *config.Config, tenant string) bool {
	allFixed := slices.Contains(c.Topics.ScopeFrom, topics.ScopeFromTopic) && c.Topics.Names.TenantFromTopic == ""
	if !allFixed || tenant == topics.DefaultTenant {
		return true
	}
	for topic := range c.Topics.IDs {
		if e, _ := c.Entry(topic); e.Tenant != topics.TenantNone {
			return true
		}
	}
	return slices.ContainsFunc(slices.Collect(maps.Values(c.Topics.Scopes)), func(scope string) bool { return ledger.Tenant(scope) == tenant })
}

func (c *TenantCheck) read(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, adviceTimeout)
	defer cancel()

	var err error
	c.known, err = askLedger(ctx, c.Config, func(ctx context.Context, conn *pgx.Conn) (doctor.Tenants, error) {
		return doctor.AskTenants(ctx, conn)
	})
	c.stale = time.Now().Add(time.Second) // one query serves the many tenants of a file or a scan
	if err != nil {
		c.stale = time.Now().Add(time.Minute) // or each of them would wait for the timeout
		c.Say("cannot check whether the tenant is new: " + err.Error())
	}
}
