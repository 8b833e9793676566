package doctor

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
)

const areaTenants = "tenants"

// A scope has no gate while only imports and releases have written to it. A dead letter sets none, so
// the counts show that traffic. An erasure leaves the tenant's scopes, so an erased tenant counts only
// if it has had traffic or an import of documents since.
const tenantsSQL = `
with last_action as (
    select distinct on (tenant) tenant, kind
    from dedup_action,
         split_part(case kind when 'import' then detail->>'scope' else place end, ':', 1) as tenant
    where kind in ('import', 'tenant.erase')
    order by tenant, id desc
), tenants as (
    select split_part(scope, ':', 1) as tenant, bool_or(gate is not null) as has_gate
    from dedup_scope
    where max_window > 0
    group by 1
)
select t.tenant, t.has_gate or c.has_counts
from tenants t
cross join lateral (
    select exists (select from dedup_hour h where h.scope >= t.tenant || ':' and h.scope < t.tenant || ';') as has_counts) c
left join last_action a on a.tenant = t.tenant
where a.kind is distinct from 'tenant.erase' or c.has_counts`

// Tenants tells for each tenant with keys in the ledger whether it has had traffic, or only imports.
type Tenants map[string]bool

// AskTenants reads the ledger's tenants.
func AskTenants(ctx context.Context, q Querier) (Tenants, error) {
	var (
		all        = Tenants{}
		name       string
		hasTraffic bool
	)
	rows, _ := q.Query(ctx, tenantsSQL) // ForEachRow returns the error
	_, err := pgx.ForEachRow(rows, []any{&name, &hasTraffic}, func() error {
		all[name] = hasTraffic
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("listing the tenants: %w", err)
	}
	return all, nil
}

// Judge warns of tenants that may be mistyped.
func (all Tenants) Judge() (fs Findings) {
	var idle, twins []string
	spellings := map[string][]string{}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		lower := strings.ToLower(name)
		spellings[lower] = append(spellings[lower], name)
		if !all[name] {
			idle = append(idle, name)
		}
	}
	for _, lower := range slices.Sorted(maps.Keys(spellings)) {
		if len(spellings[lower]) > 1 {
			twins = append(twins, strings.Join(spellings[lower], " and "))
		}
	}

	const repair = "if a name is mistyped, use the right one and erase the other (docs/start/go-live.md#a-mistyped-tenant)"
	if len(twins) > 0 {
		fs.add(Warn, areaTenants, repair, "tenants that differ only in case share no documents: %s", firstTenants(twins))
	}
	if len(idle) > 0 {
		fs.add(Warn, areaTenants, "none while they are going live; "+repair, "imports, but no traffic yet: %s", firstTenants(idle))
	}
	return fs
}

// IfNew says that a tenant is new, and names the known ones that are nearly the same. It returns ""
// for a known tenant.
func (all Tenants) IfNew(tenant string) string {
	if _, known := all[tenant]; known {
		return ""
	}
	var similar []string
	for name := range all {
		if oneTypoApart(strings.ToLower(name), strings.ToLower(tenant)) {
			similar = append(similar, name)
		}
	}
	slices.Sort(similar)

	text := tenant + " is a new tenant: the ledger has none of its documents"
	if len(similar) > 0 {
		text += ". Did you mean " + firstTenants(similar) + "?"
	}
	return text
}

// oneTypoApart allows one missing, added or wrong character, or two neighbours in the wrong order.
func oneTypoApart(a, b string) bool {
	for a != "" && b != "" && a[0] == b[0] {
		a = a[1:]
		b = b[1:]
	}
	for a != "" && b != "" && a[len(a)-1] == b[len(b)-1] {
		a = a[:len(a)-1]
		b = b[:len(b)-1]
	}
	swapped := len(a) == 2 && len(b) == 2 && a[0] == b[1] && a[1] == b[0]
	return swapped || len(a) <= 1 && len(b) <= 1
}

func firstTenants(names []string) string {
	const shown = 20
	if len(names) <= shown {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:shown], ", "), len(names)-shown)
}

func (p *checker) checkTenants(ctx context.Context) {
	all, err := AskTenants(ctx, p.conn)
	if err != nil {
		p.failed(areaTenants, "", err)
		return
	}
	p.add(all.Judge())
}
