package marks

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
)

// Stamp orders the events of one entity, whatever order they arrive in.
type Stamp struct {
	// Version is the producer's sequence number or timestamp.
	Version int64
	// ID is the event's ID. It breaks ties, so that all receivers pick the same winner.
	ID string
}

// IsNewer reports whether incoming supersedes stored.
func IsNewer(incoming, stored Stamp) bool {
	return cmp.Or(cmp.Compare(incoming.Version, stored.Version), cmp.Compare(incoming.ID, stored.ID)) > 0
}

// Row is a row of a table that has the columns stamp_version bigint and stamp_id text.
type Row struct {
	Table pgx.Identifier
	// Key holds the columns of a unique constraint, and Values the others.
	Key, Values map[string]any
	Stamp       Stamp
}

// UpsertIfNewer writes row unless the stored row's stamp is the same or newer, and reports
// whether it wrote.
func UpsertIfNewer(ctx context.Context, tx pgx.Tx, row Row) (bool, error) {
	return row.upsert(func(statement string, args ...any) (int64, error) {
		tag, err := tx.Exec(ctx, statement, args...)
		return tag.RowsAffected(), err
	})
}

// UpsertIfNewerSQL is [UpsertIfNewer] for database/sql.
func UpsertIfNewerSQL(ctx context.Context, tx SQLTx, row Row) (bool, error) {
	return row.upsert(func(statement string, args ...any) (int64, error) { return affected(ctx, tx, statement, args...) })
}

func (row Row) upsert(exec func(statement string, args ...any) (int64, error)) (bool, error) {
	if len(row.Table) == 0 || len(row.Key) == 0 {
		return false, fmt.Errorf("%w: the row needs a table and a key", ErrInvalid)
	}
	var columns, parameters []string
	var args []any
	for _, values := range []map[string]any{row.Key, row.Values, {"stamp_version": row.Stamp.Version, "stamp_id": row.Stamp.ID}} {
		for _, name := range slices.Sorted(maps.Keys(values)) {
			args = append(args, values[name])
			columns = append(columns, pgx.Identifier{name}.Sanitize())
			parameters = append(parameters, fmt.Sprintf("$%d", len(args)))
		}
	}
	key, rest := columns[:len(row.Key)], columns[len(row.Key):]
	written, err := exec(fmt.Sprintf(`
		insert into %s as stored (%s) values (%s) on conflict (%s) do update set (%s) = (excluded.%s)
		where ((excluded.stamp_version, excluded.stamp_id collate "C") > (stored.stamp_version, stored.stamp_id)) is not false`,
		row.Table.Sanitize(), strings.Join(columns, ", "), strings.Join(parameters, ", "),
		strings.Join(key, ", "), strings.Join(rest, ", "), strings.Join(rest, ", excluded.")), args...)
	if err != nil {
		return false, fmt.Errorf("inbox: upserting into %s: %w", row.Table.Sanitize(), err)
	}
	return written > 0, nil
}
