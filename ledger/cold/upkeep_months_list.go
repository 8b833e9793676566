package cold

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5"

	"dedupledger/ledger"
	"dedupledger/ledger/cold/internal/query"
	"dedupledger/migrations"
)

// Rows are never deleted, so the higher estimate is the better one: the planner's
// lags, and the running count is zero on a replica and after a crash.
const listMonthsSQL = `
select c.relname, ` + query.MonthName + `, greatest(c.reltuples::bigint, pg_stat_get_live_tuples(c.oid)),
       coalesce(pg_total_relation_size(c.oid), 0) + coalesce(pg_total_relation_size(to_regclass('public.dedup_sighting' || right(c.relname, 8))), 0)
           + coalesce(pg_total_relation_size(to_regclass('public.dedup_pack' || right(c.relname, 8))), 0),
       case when i.inhdetachpending then 'detaching'
            when ` + query.MonthName + ` < to_char(now() at time zone 'UTC', 'YYYY-MM') then 'closed'
            when ` + query.MonthName + ` = to_char(now() at time zone 'UTC', 'YYYY-MM') then 'current' else 'ready' end,
       ` + query.ServesPrefixes + `,
       (select coalesce(jsonb_object_agg(substr(xc.relname, length(c.relname) + 1), x.indisvalid), '{}')
        from pg_index x join pg_class xc on xc.oid = x.indexrelid where x.indrelid = c.oid and starts_with(xc.relname, c.relname))` + query.FromMonths + ` order by 1`

// listed is a month with what Ensure needs to know of it.
type listed struct {
	ledger.Month
	table string
	valid map[string]bool // of each index, by what follows the table in its name
}

// ListMonths lists the ledger's months, oldest first. It reads the catalog only, so
// a role that may only read will do. A schema of another version or a refused login
// is a ledger.ErrSchema, a server that does not answer a ledger.ErrUnavailable.
func ListMonths(ctx context.Context, c Config) ([]ledger.Month, error) {
	conn, err := connectChecked(ctx, c)
	if err != nil {
		return nil, err
	}
	defer disconnect(ctx, conn)
	all, err := listMonths(ctx, conn)
	if err != nil {
		return nil, err
	}
	months := make([]ledger.Month, len(all))
	for i := range all {
		months[i] = all[i].Month
	}
	return months, nil
}

func listMonths(ctx context.Context, conn *pgx.Conn) ([]listed, error) {
	rows, _ := conn.Query(ctx, listMonthsSQL) // CollectRows has the error
	all, err := pgx.CollectRows(rows, readListed)
	if err != nil {
		return nil, classify("listing the months", err)
	}
	return all, nil
}

func readListed(r pgx.CollectableRow) (m listed, err error) {
	var indexed bool
	if err := r.Scan(&m.table, &m.Name, &m.Rows, &m.Bytes, &m.State, &indexed, &m.valid); err != nil {
		return m, fmt.Errorf("reading a month: %w", err)
	}
	switch {
	case indexed:
		m.PrefixIndex = ledger.IndexValid
	case m.unfinished(prefixIndex):
		m.PrefixIndex = ledger.IndexUnfinished
	default:
		m.PrefixIndex = ledger.IndexMissing
	}
	switch {
	case m.valid[payloadTree.suffix] || m.valid[sharedTreePart]:
		m.PayloadIndex = "btree"
	case m.valid[payloadBloom.suffix]:
		m.PayloadIndex = "bloom"
	default:
		m.PayloadIndex = "no"
	}
	return m, nil
}

func (m *listed) unfinished(x monthIndex) bool {
	valid, exists := m.valid[x.suffix]
	return exists && !valid
}

// connectChecked connects to a schema that fits this program.
func connectChecked(ctx context.Context, c Config) (*pgx.Conn, error) {
	conn, err := Connect(ctx, c)
	if err != nil {
		return nil, err
	}
	if err = migrations.Check(ctx, conn); err == nil {
		return conn, nil
	}
	disconnect(ctx, conn)
	if version, ok := errors.AsType[*migrations.VersionError](err); ok {
		return nil, fmt.Errorf("%w: %w", ledger.ErrSchema, version)
	}
	return nil, atStart("checking the schema", err)
}

// disconnect closes a connection and waits for the driver, which cancels an interrupted
// statement in the background: a program that ended first would leave it running.
func disconnect(ctx context.Context, conn *pgx.Conn) {
	_ = conn.Close(context.WithoutCancel(ctx)) // nothing depends on it
	<-conn.PgConn().CleanupDone()
}
