package cold

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"
)

// A transaction-mode pooler cannot be detected by a portable query. The probe instead
// provokes it into lending our idle backend to another transaction.
const (
	probeRounds = 16
	probeBeside = 2 // transactions held open at once beside our connection
)

// requireOwnProcess checks that the connection has a dedicated backend. While it is idle,
// other connections hold transactions open. There is a pooler if one of them gets our
// backend, or if our next statement gets a different one.
//
// A busy pool can hide both signs, so the probe runs several rounds and slotLock.confirm
// keeps checking.
func (s *Slots) requireOwnProcess(ctx context.Context, t *slotLock) error {
	setup, cancel := answerWithin(ctx)
	defer cancel()
	err := t.conn.QueryRow(setup, `select pid, backend_start from pg_stat_activity where pid = pg_backend_pid()`).Scan(&t.pid, &t.since)
	if err != nil {
		return s.failed("reading the backend PID of the slot's connection", err)
	}
	var others []*pgx.Conn
	defer func() {
		for _, c := range others {
			_ = c.Close(context.WithoutCancel(ctx))
		}
	}()
	for range probeBeside {
		c, err := s.connect(ctx) // each host has its own timeout
		if err != nil {
			return s.failed("opening a connection to detect a pooler", err)
		}
		others = append(others, c)
	}
	for range probeRounds {
		if err := s.probe(ctx, t, others); err != nil {
			return err
		}
	}
	return nil
}

// probe is one round. It has its own timeout: the rounds add up on a slow link.
//
// Each transaction begins right after a statement of ours. A pooler that lends the backend that
// was freed last then gives it ours, and one that takes turns gives our next statement another.
func (s *Slots) probe(ctx context.Context, t *slotLock, others []*pgx.Conn) error {
	ctx, cancel := answerWithin(ctx)
	defer cancel()
	for _, c := range others {
		if err := t.confirm(ctx); err != nil {
			return err
		}

		tx, err := c.Begin(ctx)
		if err != nil {
			return s.failed("beginning a transaction to detect a pooler", err)
		}
		defer func() { _ = tx.Rollback(ctx) }()
		var pid int
		if err := tx.QueryRow(ctx, "select pg_backend_pid()").Scan(&pid); err != nil {
			return s.failed("reading a backend PID to detect a pooler", err)
		}
		if pid == t.pid {
			return pooled(t.pid, pid)
		}
	}
	return nil
}

func pooled(ours, other int) error {
	if ours == other {
		return fmt.Errorf("%w (server process %d answered two connections)", ErrPooled, ours)
	}
	return fmt.Errorf("%w (one connection was answered by the server processes %d and %d)", ErrPooled, ours, other)
}
