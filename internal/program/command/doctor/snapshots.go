package doctor

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
)

// oldSnapshot is longer than any statement of the filter or the API runs by default.
const oldSnapshot = 5 * time.Minute

// manyTransactions stands in for the age of a holder whose start is unknown.
const manyTransactions = 20_000

// Holder is what keeps PostgreSQL from removing old row versions.
type Holder struct {
	Kind         string // session, prepared transaction or replication slot
	ID           string // its PID, GID or name
	Who          string
	Age          time.Duration // 0 if unknown
	Transactions int64         // started since its snapshot
}

// Other roles' sessions show their xmin but not their start, unless the role has
// pg_read_all_stats. Sessions without a database are standbys with hot_standby_feedback.
// Vacuum, whose snapshot holds nothing back, has no user when it is automatic.
const holdersSQL = `
select 'session', pid::text, concat_ws(', ', 'role ' || usename, nullif(application_name, '')),
	coalesce(clock_timestamp() - xact_start, '0'), greatest(age(backend_xmin), age(backend_xid))::bigint
from pg_stat_activity
where (datname = current_database() or datname is null) and usename is not null and pid <> pg_backend_pid()
	and (backend_xmin is not null or backend_xid is not null) and pid not in (select pid from pg_stat_progress_vacuum)
union all
select 'prepared transaction', quote_literal(gid), 'role ' || owner, clock_timestamp() - prepared, age(transaction)
from pg_prepared_xacts where database = current_database()
union all
select 'replication slot', slot_name, slot_type, '0', age(xmin) from pg_replication_slots where xmin is not null
order by 5 desc`

// AskHolders lists the holders of snapshots that affect the ledger's database, oldest first.
func AskHolders(ctx context.Context, q Querier) (all []Holder, err error) {
	rows, _ := q.Query(ctx, holdersSQL) // CollectRows returns the error
	all, err = pgx.CollectRows(rows, pgx.RowToStructByPos[Holder])
	if err != nil {
		return nil, fmt.Errorf("looking for old snapshots: %w", err)
	}
	return all, nil
}

// JudgeHolders warns of the oldest snapshot. Every batch updates its position and counts,
// and must step over all their versions since then.
func JudgeHolders(all []Holder) (fs Findings) {
	for _, h := range all {
		if h.Age < oldSnapshot && (h.Age > 0 || h.Transactions < manyTransactions) {
			continue
		}
		age := fmt.Sprintf("%d transactions", h.Transactions)
		if h.Age > 0 {
			age = h.Age.Round(time.Second).String() + " and " + age
		}
		fs.add(Warn, areaPostgres, h.repair(), "%s %s (%q) holds a snapshot that is %s old: dead rows cannot be removed, and registrations get slower", h.Kind, h.ID, h.Who, age)
		break
	}
	return fs
}

func (h Holder) repair() string {
	switch h.Kind {
	case "session":
		return "let it finish if it is a backup or an archive run; otherwise end it: select pg_terminate_backend(" + h.ID + ")"
	case "prepared transaction":
		return "have its owner run commit prepared or rollback prepared"
	}
	return "end the long query on its standby, or drop the slot if that standby is gone"
}

func (p *checker) checkSnapshots(ctx context.Context) {
	if p.conn == nil {
		return
	}
	ctx, cancel := withTimeout(ctx)
	defer cancel()
	holders, err := AskHolders(ctx, p.conn)
	if err != nil {
		p.failed(areaPostgres, "", err)
		return
	}
	p.add(JudgeHolders(holders))
}
