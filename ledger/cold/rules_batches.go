package cold

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5"

	"dedupledger/internal/base/pgtimeout"
	"dedupledger/internal/core/docalias"
)

const batchScopesSQL = `
select distinct split_part(d.scope, ':', 1) || ':' || d.flow from dedup_ledger d
where d.first_seen_at > clock_timestamp() - $1::interval and d.origin_gate = dedup_gate_kafka() and d.key like $2
order by 1`

// ScopesWithBatches returns each tenant:flow on which several numbered documents have lately passed as one record.
func (l *Ledger) ScopesWithBatches(ctx context.Context, within time.Duration) (scopes []string, err error) {
	err = pgx.BeginTxFunc(ctx, l.pool, pgx.TxOptions{AccessMode: pgx.ReadOnly}, func(tx pgx.Tx) error {
		if _, err := tx.Exec(ctx, pgtimeout.LiftForTransaction); err != nil {
			return err
		}
		rows, _ := tx.Query(ctx, batchScopesSQL, within, docalias.Prefix+"%/"+docalias.BatchType+"%") // CollectRows returns the error
		scopes, err = pgx.CollectRows(rows, pgx.RowTo[string])
		return err
	})
	if err != nil {
		return nil, classify("looking for unsplit batches", err)
	}
	return scopes, nil
}
