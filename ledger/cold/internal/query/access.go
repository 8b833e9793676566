package query

import (
	"context"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/jackc/pgx/v5"

	"dedupledger/ledger"
)

// Authorize checks access to scope and validates the query's texts. An empty scope passes;
// the query must then filter by tenant.
func Authorize(tenants ledger.Tenants, scope string, texts ...string) error {
	if err := CheckText(append(texts, scope)...); err != nil {
		return err
	}
	switch {
	case tenants == nil:
		return fmt.Errorf("%w: the query names no caller", ledger.ErrForbidden)
	case scope == "" || tenants.AllTenants():
		return nil
	case scope == ledger.UnreadableScope || !tenants.MayTenant(ledger.Tenant(scope)):
		return ledger.ErrForbidden
	}
	return nil
}

// CheckText refuses text that PostgreSQL cannot store.
func CheckText(texts ...string) error {
	for _, text := range texts {
		if !utf8.ValidString(text) || strings.ContainsRune(text, 0) {
			return fmt.Errorf("%w: text must be valid UTF-8 without NUL bytes", ledger.ErrQuery)
		}
	}
	return nil
}

// Lists tenants by skip-scanning two small indexes. A tenant's scopes sort between
// "tenant:" and "tenant;", and the list has their order. $1: the first scope; $2: the limit, null is none.
const tenantsSQL = `
with recursive
s(tenant) as (
    (select split_part(scope, ':', 1) from dedup_scope where scope >= $1 order by scope limit 1)
    union all
    select (select split_part(d.scope, ':', 1) from dedup_scope d where d.scope >= s.tenant || ';' order by d.scope limit 1) from s where s.tenant is not null),
h(tenant) as (
    (select split_part(scope, ':', 1) from dedup_hour where scope >= $1 order by scope limit 1)
    union all
    select (select split_part(d.scope, ':', 1) from dedup_hour d where d.scope >= h.tenant || ';' order by d.scope limit 1) from h where h.tenant is not null)
select tenant from (
    (select tenant from s where tenant is not null limit $2) union (select tenant from h where tenant is not null limit $2)) t
order by tenant || ':' limit $2`

// tenantNames returns the caller's known tenants, or nil for unrestricted access.
func tenantNames(ctx context.Context, q snapshot, tenants ledger.Tenants) ([]string, error) {
	if tenants.AllTenants() {
		return nil, nil
	}
	if only, ok := tenants.OnlyTenant(); ok {
		return []string{only}, nil
	}
	known, err := collect(ctx, q, pgx.RowTo[string], tenantsSQL, "", nil)
	if err != nil {
		return nil, err
	}
	names := []string{}
	for _, name := range known {
		if name != ledger.Tenant(ledger.UnreadableScope) && tenants.MayTenant(name) {
			names = append(names, name)
		}
	}
	return names, nil
}

// $1: tenants, null is all.
const scopesSQL = `
select s.scope from dedup_scope s where $1::text[] is null
union all
select s.scope from unnest($1::text[]) t cross join lateral (select d.scope from dedup_scope d where d.scope >= t || ':' and d.scope < t || ';') s`

// scopesOf returns scope or, if it is empty, all of the caller's ledger scopes.
func scopesOf(ctx context.Context, q snapshot, tenants ledger.Tenants, scope string) ([]string, error) {
	if scope != "" {
		return []string{scope}, nil
	}
	names, err := tenantNames(ctx, q, tenants)
	if err != nil {
		return nil, err
	}
	return collect(ctx, q, pgx.RowTo[string], scopesSQL, names)
}
