// Package opencache keeps the monitors from reading an unchanged review queue again and again.
package opencache

import (
	"context"
	"slices"
	"sync/atomic"

	"github.com/jackc/pgx/v5"
)

// This reads only an index of the events. The hour covers the rare item that changes and stays open.
const versionSQL = `
select concat_ws(' ', count(*), sum(timestamp_hash(seen_at at time zone 'UTC')), date_trunc('hour', now()),
    (select sum(uuid_hash(id)) from dedup_decision where item_state = 'open'))
from dedup_sighting where state = 'open'`

// Querier is a pool or a transaction.
type Querier interface {
	Query(ctx context.Context, sql string, args ...any) (pgx.Rows, error)
	QueryRow(ctx context.Context, sql string, args ...any) pgx.Row
}

// Rows holds the result of one query about the open items. It is safe for concurrent use.
type Rows[T any] struct{ last atomic.Pointer[result[T]] }

type result[T any] struct {
	version string
	rows    []T
}

// Query runs the query if an item was opened or closed since the last call.
func (c *Rows[T]) Query(ctx context.Context, db Querier, sql string, args ...any) ([]T, error) {
	var r result[T]
	if err := db.QueryRow(ctx, versionSQL).Scan(&r.version); err != nil {
		return nil, err
	}
	if last := c.last.Load(); last != nil && last.version == r.version {
		return slices.Clone(last.rows), nil
	}
	rows, err := db.Query(ctx, sql, args...)
	if err == nil {
		r.rows, err = pgx.CollectRows(rows, pgx.RowToStructByPos[T])
	}
	if err == nil {
		c.last.Store(&r)
	}
	return slices.Clone(r.rows), err
}
