package doctor

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"
)

// A locked row's xmax is the transaction that holds the lock. Filters and API servers hold
// it for each batch, so they count only when they are slow.
const scopeLocksSQL = `
select a.pid, concat_ws(', ', 'role ' || a.usename, nullif(a.application_name, '')), min(s.scope::text), count(*)
from dedup_scope s join pg_stat_activity a on a.backend_xid = s.xmax and a.datname = current_database()
where a.application_name not like 'dedup%' or clock_timestamp() - a.xact_start > interval '10 seconds'
group by 1, 2 order by 1`

// askScopeLocks names the sessions that keep filters from registering a flow.
func askScopeLocks(ctx context.Context, q Querier) (fs Findings, err error) {
	var (
		pid, scopes int
		who, first  string
	)
	rows, _ := q.Query(ctx, scopeLocksSQL) // ForEachRow returns the error
	_, err = pgx.ForEachRow(rows, []any{&pid, &who, &first, &scopes}, func() error {
		if scopes > 1 {
			first += fmt.Sprintf(" and %d more", scopes-1)
		}
		fs.add(Warn, areaPostgres, fmt.Sprintf("let it finish, or end it: select pg_terminate_backend(%d)", pid),
			"session %d (%q) holds the lock of the flow %s, whose records wait meanwhile", pid, who, first)
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("looking for locked flows: %w", err)
	}
	return fs, nil
}
