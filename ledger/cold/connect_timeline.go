package cold

import (
	"context"
	"fmt"
	"net"
	"strconv"
	"sync/atomic"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// A primary that was replaced but not stopped still accepts writes, and lacks every key
// registered since. Its timeline is older than its successor's, so a process that has seen
// the successor can refuse it. A restored backup can look the same; that takes a restart.

// history locates a server among the copies of a cluster.
type history struct {
	system   string // system identifier; another one, as after pg_upgrade, counts timelines anew
	timeline int    // not positive if unknown, as on a standby or without WAL functions
	standby  bool
}

// link is an open connection.
type link struct {
	history // written by the connection's user, with the mutex of Servers
	socket  net.Conn
	done    <-chan struct{}
	dropped atomic.Bool
}

const linkKey = "dedup"

func linkOf(conn *pgconn.PgConn) *link {
	k, _ := conn.CustomData()[linkKey].(*link)
	return k
}

func (k *link) ended() bool {
	select {
	case <-k.done:
		return true
	default:
		return false
	}
}

// drop also fails a statement in flight, whose verdicts must not be used.
func (k *link) drop() {
	k.dropped.Store(true)
	_ = k.socket.Close()
}

// notDropped keeps a pool from handing out a dropped connection.
func notDropped(_ context.Context, conn *pgx.Conn) (bool, error) {
	return !linkOf(conn.PgConn()).dropped.Load(), nil
}

const (
	timelineSQL = `select case when pg_is_in_recovery() then 0 else public.dedup_timeline() end`
	systemSQL   = `select system_identifier from pg_control_system()`
)

func identify(ctx context.Context, conn *pgconn.PgConn) (h history, err error) {
	if h, err = readTimeline(ctx, conn); err == nil && h.timeline > 0 {
		h.system, err = optionalValue(ctx, conn, systemSQL)
	}
	return h, err
}

func readTimeline(ctx context.Context, conn *pgconn.PgConn) (history, error) {
	text, err := optionalValue(ctx, conn, timelineSQL)
	timeline, _ := strconv.Atoi(text)
	return history{timeline: timeline, standby: text == "0"}, err
}

// optionalValue returns "" if the query's function is missing or refused, as before the
// first migration.
func optionalValue(ctx context.Context, conn *pgconn.PgConn, sql string) (string, error) {
	results, err := conn.Exec(ctx, sql).ReadAll()
	switch code := sqlstate(err); {
	case class(code) == "42", code == codeFeatureNotSupported, code == codeNoSchema, code == codeWrongState:
		return "", nil
	case err != nil:
		return "", fmt.Errorf("reading PostgreSQL's timeline: %w", err)
	}
	return string(results[0].Rows[0][0]), nil
}

// refuseOlder is called with the mutex held.
func (s *Servers) refuseOlder(h history) error {
	if newest := s.newest[h.system]; h.timeline > 0 && h.timeline < newest {
		return fmt.Errorf("the server is on timeline %d, but this process has used timeline %d: "+
			"stop the server if it is a former primary; if it is a restored backup, restart this process", h.timeline, newest)
	}
	return nil
}

// follow accepts h unless it is older, and drops the connections to older timelines. It is
// called with the mutex held.
func (s *Servers) follow(h history) error {
	if h.timeline > s.newest[h.system] {
		if s.newest == nil {
			s.newest = map[string]int{}
		}
		s.newest[h.system] = h.timeline
		for _, k := range s.open {
			if s.refuseOlder(k.history) != nil {
				k.drop()
			}
		}
	}
	return s.refuseOlder(h)
}

// recheck notices that an open connection has come to another timeline: its standby was
// promoted, or a pooler changed servers.
func (s *Servers) recheck(ctx context.Context, conn *pgconn.PgConn) error {
	k := linkOf(conn)
	now, err := readTimeline(ctx, conn)
	if err != nil || now.timeline == k.timeline {
		return err
	}
	if now, err = identify(ctx, conn); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	k.history = now
	if err = s.follow(now); err != nil {
		for _, k := range s.open { // the pooler has taken them along
			k.drop()
		}
	}
	return err
}

// Servers returns the value of Config.Servers, for the process's other connections.
func (l *Ledger) Servers() *Servers { return l.config.Servers }
