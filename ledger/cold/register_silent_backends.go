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
  and a.pid in `

// The locks for which endSilentSQL ends a backend.
const (
	holdsLedgerLock = `(select pid from pg_locks where relation in ('dedup_scope'::regclass, 'dedup_position'::regclass, 'dedup_flush'::regclass))`
	blocksAnother   = `(select unnest(pg_blocking_pids(w.pid)) from pg_stat_activity w where w.datname = current_database() and w.wait_event_type = 'Lock')`
)

// endSilentBackends rolls back such statements of any process with this role. It runs
// after a lock timeout, at most once a second.
func (l *Ledger) endSilentBackends(ctx context.Context) {
	last := l.silentCheckedAt.Load()
	if last != nil && time.Since(*last) < time.Second || !l.silentCheckedAt.CompareAndSwap(last, new(time.Now())) {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second) // without a free connection, a later call or Ping does it
	defer cancel()
	err := l.send(ctx, func(sent context.Context, conn *pgxpool.Conn) error {
		return l.endSilent(sent, conn, holdsLedgerLock)
	})
	if err != nil {
		l.log.WarnContext(ctx, "cannot look for silent PostgreSQL connections that hold a lock", "error", err)
	}
}

// endSilentBlockers rolls back those that any statement waits for, such as a session's
// fencing write to the position that its own lost registration has locked.
func (l *Ledger) endSilentBlockers(ctx context.Context, conn *pgxpool.Conn) {
	if err := l.endSilent(ctx, conn, blocksAnother); err != nil {
		l.log.DebugContext(ctx, "cannot look for silent PostgreSQL connections that block others", "error", err)
	}
}

func (l *Ledger) endSilent(ctx context.Context, conn *pgxpool.Conn, which string) error {
	var ended int
	err := conn.QueryRow(ctx, endSilentSQL+which).Scan(&ended)
	if ended > 0 {
		l.log.WarnContext(ctx, "terminated PostgreSQL connections that went silent while holding a lock", "count", ended)
	}
	return err
}
