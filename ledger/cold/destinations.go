package cold

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"

	"dedupledger/ledger"
)

// Destinations returns a ledger scope for each flow of the query.
func (l *Ledger) Destinations(ctx context.Context, q *ledger.DestinationQuery) (scopes []string, err error) {
	const sql = `select dedup_destinations($1, $2, $3, $4, $5, nullif($6, ''))`
	if err := l.pool.QueryRow(ctx, sql, q.Topic, q.Clean, q.TenantFlows, q.IfTaken, q.Store, q.Server).Scan(&scopes); err != nil {
		return nil, l.failed(ctx, "reading the destinations of flows", err)
	}
	if scopes == nil {
		return nil, fmt.Errorf("storing the destinations of flows: %w: the PostgreSQL server has changed", ledger.ErrFenced)
	}
	return scopes, nil
}

// A further scope replaces the flow's own, because the topic may have been separated since the backup.
const recoverDestinationsSQL = `
insert into dedup_destination as d (tenant_flow, topic, clean, scope)
select x.tenant_flow, $1, $2, x.scope from unnest($3::text[], $4::text[]) x (tenant_flow, scope) order by x.tenant_flow
on conflict (tenant_flow, topic) do update set scope = excluded.scope
where d.scope = d.tenant_flow and excluded.scope <> d.scope`

// RecoverDestinations stores the ledger scopes that a raw topic's outputs name, by tenant:flow.
func (l *Ledger) RecoverDestinations(ctx context.Context, topic, clean string, scopeOf map[string]string) error {
	var tenantFlows, scopes []string
	for tenantFlow, scope := range scopeOf {
		tenantFlows = append(tenantFlows, tenantFlow)
		scopes = append(scopes, scope)
	}

	if _, err := l.pool.Exec(ctx, recoverDestinationsSQL, topic, clean, tenantFlows, scopes); err != nil {
		return l.failed(ctx, "recovering the destinations of flows", err)
	}
	return nil
}

// FurtherScopes returns the ledger scopes that a tenant:flow has besides its own.
func (l *Ledger) FurtherScopes(ctx context.Context, tenantFlow string) ([]string, error) {
	const sql = `select distinct scope from dedup_destination where tenant_flow = $1 and scope <> $1 order by scope`
	rows, _ := l.pool.Query(ctx, sql, tenantFlow) // CollectRows returns the error
	scopes, err := pgx.CollectRows(rows, pgx.RowTo[string])
	if err != nil {
		return nil, l.failed(ctx, "reading the destinations of a flow", err)
	}
	return scopes, nil
}
