package cold

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgtype"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/sethvargo/go-retry"

	"dedupledger/internal/base/wait"
	"dedupledger/migrations"
)

// params are the arguments of one call, in binary format.
type params struct {
	values [][]byte
	oids   []uint32
}

func (p *params) add(oid uint32, value []byte) {
	p.values = append(p.values, value)
	p.oids = append(p.oids, oid)
}

func (p *params) array(oid uint32, a *array) { p.add(oid, a.bytes()) }

// arrays adds a parameter for each array, whose type follows from that of its elements.
func (p *params) arrays(all ...*array) {
	for _, a := range all {
		p.array(arrayOIDs[a.oid], a)
	}
}

var arrayOIDs = map[uint32]uint32{
	pgtype.BoolOID:        pgtype.BoolArrayOID,
	pgtype.ByteaOID:       pgtype.ByteaArrayOID,
	pgtype.Int4OID:        pgtype.Int4ArrayOID,
	pgtype.Int8OID:        pgtype.Int8ArrayOID,
	pgtype.TextOID:        pgtype.TextArrayOID,
	pgtype.TimestamptzOID: pgtype.TimestamptzArrayOID,
	pgtype.UUIDOID:        pgtype.UUIDArrayOID,
}

// sparse passes null for an array in which nothing is set.
func (p *params) sparse(oid uint32, a *array, set bool) {
	if !set {
		p.add(oid, nil)
		return
	}
	p.array(oid, a)
}

// function is a versioned SQL function that answers one row.
type function struct {
	name string
	sql  string
}

func newFunction(name, answer string, args int) function {
	return newBulkFunction(name, answer, args, args-1)
}

// newBulkFunction exchanges the parameter of the largest argument with the last one; see sendLast.
func newBulkFunction(name, answer string, args, largest int) function {
	marks := make([]string, args)
	for i := range marks {
		marks[i] = fmt.Sprintf("$%d", i+1)
	}
	marks[largest], marks[args-1] = marks[args-1], marks[largest]
	return function{name: name, sql: "select " + answer + " from " + name + "(" + strings.Join(marks, ", ") + ") where " + migrations.Guard()}
}

// sendLast exchanges an argument with the last one. pgx appends the arguments to an empty buffer,
// so one that follows a large argument makes it copy that again.
func (p *params) sendLast(i int) {
	last := len(p.values) - 1
	p.values[i], p.values[last] = p.values[last], p.values[i]
	p.oids[i], p.oids[last] = p.oids[last], p.oids[i]
}

// row reads the one row of an answer, column by column.
type row struct {
	types  *pgtype.Map
	result *pgconn.Result
	next   int
	err    error
}

func (r *row) scan(dst ...any) {
	for _, into := range dst {
		if r.err != nil {
			return
		}
		field := r.result.FieldDescriptions[r.next]
		if err := r.types.Scan(field.DataTypeOID, field.Format, r.result.Rows[0][r.next], into); err != nil {
			r.err = pgx.ScanArgError{ColumnIndex: r.next, FieldName: field.Name, Err: err}
		}
		r.next++
	}
}

// call runs f, retrying on lock contention, and passes the result to read.
func (l *Ledger) call(ctx context.Context, f function, p *params, read func(*row)) error {
	// Not retry.Do: on cancellation it adds the context's error, and callers classify PostgreSQL's.
	backoff := retry.WithMaxRetries(maxTries, retry.NewExponential(10*time.Millisecond))
	for try := uint64(1); ; try++ {
		err := l.callOnce(ctx, f, p, read)
		if err == nil {
			return nil
		}
		if sqlstate(err) == codeLockNotAvailable || sqlstate(err) == codeCanceled {
			l.endSilentBackends(ctx)
		}
		delay, exhausted := backoff(try - 1)
		if exhausted || !wroteNothing(err) {
			return l.failed(ctx, "calling "+f.name, err)
		}
		l.log.DebugContext(ctx, "lock contention in PostgreSQL; retrying", "function", f.name, "sqlstate", sqlstate(err), "try", try)
		if wait.For(ctx, delay) != nil {
			return l.failed(ctx, "calling "+f.name, err)
		}
	}
}

// maxTries limits retries after lock timeouts and deadlocks; then the caller gets ErrUnavailable.
const maxTries = 5

func (l *Ledger) callOnce(ctx context.Context, f function, p *params, read func(*row)) error {
	return l.send(ctx, func(sent context.Context, conn *pgxpool.Conn) error {
		binary := []int16{pgtype.BinaryFormatCode}
		pg := conn.Conn().PgConn()
		var result *pgconn.Result
		if l.config.NoStatementCache {
			result = pg.ExecParams(sent, f.sql, p.values, p.oids, binary, binary).Read()
		} else {
			if _, err := conn.Conn().Prepare(sent, f.name, f.sql); err != nil {
				return fmt.Errorf("preparing: %w", err)
			}
			result = pg.ExecPrepared(sent, f.name, p.values, binary, binary).Read()
		}
		if result.Err != nil {
			return result.Err
		}
		if len(result.Rows) != 1 {
			return fmt.Errorf("%d rows instead of one", len(result.Rows))
		}
		r := &row{types: conn.Conn().TypeMap(), result: result}
		read(r)
		return r.err
	})
}

// send honours ctx only while waiting for a connection. A cancelled statement may still
// commit, and cancelling a wait for a synchronous standby reports a false success.
func (l *Ledger) send(ctx context.Context, do func(context.Context, *pgxpool.Conn) error) error {
	if l.pinned != nil {
		return do(ctx, l.pinned)
	}
	limit := l.config.StatementTimeout + l.config.LockTimeout
	ctx, stop := context.WithTimeout(ctx, limit) // the pool may try each of its connections in turn
	defer stop()
	conn, err := l.pool.Acquire(ctx)
	if err != nil {
		return fmt.Errorf("waiting for a connection: %w", err)
	}
	defer conn.Release()
	sent, cancel := context.WithTimeoutCause(context.WithoutCancel(ctx), limit, fmt.Errorf("no answer within %s", limit))
	defer cancel()
	err = do(sent, conn)
	if err != nil && lostPrimary(err) {
		_ = conn.Conn().Close(sent)
	}
	return err
}

// exec runs a statement through send, and reports whether it affected a row.
func (l *Ledger) exec(ctx context.Context, attempt, sql string, args ...any) (affected bool, err error) {
	err = l.send(ctx, func(sent context.Context, conn *pgxpool.Conn) error {
		tag, err := conn.Exec(sent, sql, args...)
		affected = tag.RowsAffected() > 0
		return err
	})
	if err != nil {
		return false, l.failed(ctx, attempt, err)
	}
	return affected, nil
}

// column returns the values of a query with one column.
func column[T any](ctx context.Context, l *Ledger, attempt, sql string, args ...any) ([]T, error) {
	rows, _ := l.pool.Query(ctx, sql, args...) // CollectRows returns the error
	all, err := pgx.CollectRows(rows, pgx.RowTo[T])
	if err != nil {
		return nil, l.failed(ctx, attempt, err)
	}
	return all, nil
}
