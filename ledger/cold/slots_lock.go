package cold

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"strconv"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"

	"dedupledger/ledger"
)

// slotLock is a slot held by the advisory lock of a connection.
type slotLock struct {
	conn  *pgx.Conn
	slot  int
	pid   int       // of the server process
	since time.Time // backend start time, because PIDs are reused

	gone    sync.Once
	lost    chan struct{}
	stop    context.CancelFunc // ends the watching
	watched chan struct{}      // closed when it has ended
}

func (t *slotLock) lose() { t.gone.Do(func() { close(t.lost) }) }

func (t *slotLock) end() {
	t.stop()
	<-t.watched
}

// confirm checks that the lock's connection is alive. It ignores cancellation of ctx,
// which would close the connection.
func (t *slotLock) confirm(ctx context.Context) error {
	ctx, cancel := answerWithin(ctx)
	defer cancel()
	var pid int
	if err := t.conn.QueryRow(ctx, "select pg_backend_pid()").Scan(&pid); err != nil {
		return classify("checking the slot lock", err)
	}
	if pid != t.pid {
		return pooled(t.pid, pid)
	}
	return nil
}

func answerWithin(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeoutCause(context.WithoutCancel(ctx), slotAnswer, errors.New("no answer within "+slotAnswer.String()))
}

// open locks the previous slot or the lowest free one, except but, on a new connection.
func (s *Slots) open(ctx context.Context, before *slotLock, but int) (*slotLock, error) {
	conn, err := s.connect(ctx)
	if err != nil {
		return nil, s.failed("connecting for the slot's lock", err)
	}
	t := &slotLock{conn: conn, lost: make(chan struct{}), watched: make(chan struct{})}
	if err := s.acquire(ctx, t, before, but); err != nil {
		_ = conn.Close(context.WithoutCancel(ctx))
		return nil, err
	}
	return t, nil
}

func (s *Slots) acquire(ctx context.Context, t, before *slotLock, but int) error {
	if err := s.requireOwnProcess(ctx, t); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, zombieTimeout+s.config.StatementTimeout) // the connection may go silent
	defer cancel()
	first := noSlot
	if before != nil && before.slot != but {
		first = before.slot
		if err := t.endZombie(ctx, before); err != nil {
			return s.failed("ending the connection that held the slot", err)
		}
	}
	if err := s.lockLowest(ctx, t, first, but); err != nil {
		return err
	}
	if err := t.introduce(ctx); err != nil {
		return s.failed("setting the keepalives of the slot's connection", err)
	}
	return nil
}

// failed is classify, except that a refused first login is fatal.
func (s *Slots) failed(attempt string, err error) error {
	if s.held == nil {
		return atStart(attempt, err)
	}
	return classify(attempt, err)
}

// connect opens a dedicated connection with the pool's settings.
func (s *Slots) connect(ctx context.Context) (*pgx.Conn, error) {
	pool, err := poolConfig(s.config)
	if err != nil {
		return nil, err
	}
	config := pool.ConnConfig.Copy()
	// Prepared statements may fail through a pooler.
	config.DefaultQueryExecMode = pgx.QueryExecModeExec
	if err := pool.BeforeConnect(ctx, config); err != nil {
		return nil, err
	}
	return pgx.ConnectConfig(ctx, config)
}

// endZombie terminates the backend of an abandoned connection. After a stall it may still
// hold our lock, which would force a new slot and rebuild all sessions.
func (t *slotLock) endZombie(ctx context.Context, old *slotLock) error {
	_, err := t.conn.Exec(ctx, `select pg_terminate_backend(pid, $3) from pg_stat_activity
		where pid = $1 and backend_start = $2 and usename = current_user`,
		old.pid, old.since, zombieTimeout.Milliseconds())
	return err
}

// lockLowest tries one slot after the other.
func (s *Slots) lockLowest(ctx context.Context, t *slotLock, first, but int) error {
	for n := range inOrder(first, but) {
		var ours bool
		if err := t.conn.QueryRow(ctx, "select pg_try_advisory_lock($1, $2)", s.class, n).Scan(&ours); err != nil {
			return s.failed("taking the lock of slot "+strconv.Itoa(n), err)
		}
		if ours {
			t.slot = n
			return nil
		}
	}
	return fmt.Errorf("taking a slot: %w: all of 0 to %d are taken", ledger.ErrUnavailable, maxSlot)
}

// inOrder yields first and then all other slots in ascending order, except but.
func inOrder(first, but int) iter.Seq[int] {
	return func(yield func(int) bool) {
		if first != noSlot && !yield(first) {
			return
		}
		for n := range maxSlot + 1 {
			if n != first && n != but && !yield(n) {
				return
			}
		}
	}
}

// introduce names the connection and sets keepalives, so a dead host's lock is freed in 25
// seconds instead of two hours. It runs after the pooler check: PgBouncer refuses these
// startup parameters, and a shared backend would keep them.
func (t *slotLock) introduce(ctx context.Context) error {
	_, err := t.conn.Exec(ctx, `select set_config('application_name', $1, false), set_config('tcp_keepalives_idle', '10', false),
		set_config('tcp_keepalives_interval', '5', false), set_config('tcp_keepalives_count', '3', false),
		set_config('tcp_user_timeout', '25000', false)`, fmt.Sprintf("dedup slot %d lock", t.slot))
	return err
}
