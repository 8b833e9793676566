package cold

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
)

// A statement commits at the protocol's Sync message, which is sent with it. If the
// connection goes silent in between, the backend keeps its locks. It counts as active, so
// neither statement_timeout nor idle_in_transaction_session_timeout ends it.
const endSilentSQL = `
select count(*) filter (where pg_terminate_backend(a.pid)) from pg_stat_activity a
where a.datname = current_database() and a.usename = session_user
  and a.state = 'active' and a.wait_event = 'ClientRead' and a.backend_xid is not null
  and a.query_start < clock_timestamp() - interval '2 seconds'
  and a.pid in (select pid from pg_locks where relation in ('dedup_scope'::regclass, 'dedup_position'::regclass, 'dedup_flush'::regclass))`

// endSilentBackends rolls back such statements of any process with this role. It runs
// after a lock timeout, at most once a second.
func (l *Ledger) endSilentBackends(ctx context.Context) {
	last := l.silentCheckedAt.Load()
	if last != nil && time.Since(*last) < time.Second || !l.silentCheckedAt.CompareAndSwap(last, new(time.Now())) {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
	defer cancel()
	var ended int
	err := l.send(ctx, func(sent context.Context, conn *pgxpool.Conn) error {
		return conn.QueryRow(sent, endSilentSQL).Scan(&ended)
	})
	if err != nil {
		l.log.WarnContext(ctx, "cannot look for silent PostgreSQL connections that hold a lock", "error", err)
	} else if ended > 0 {
		l.log.WarnContext(ctx, "terminated PostgreSQL connections that went silent while holding a lock", "count", ended)
	}
}
