package cold

import (
	"context"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"

	"dedupledger/ledger"
)

// Live implements ledger.LiveReader for keys of one ledger scope. It reads the primary, because
// a replica may lack a row. It returns ErrBehind if PostgreSQL may lack committed records.
func (l *Ledger) Live(ctx context.Context, keys []ledger.LiveKey) ([]ledger.LiveRow, error) {
	if len(keys) == 0 {
		return nil, nil
	}
	digests, names := make([]int64, len(keys)), make([]string, len(keys))
	for i, k := range keys {
		digests[i], names[i] = k.Digest(), k.Key.Key
	}
	var (
		line  int
		topic pgtype.UUID
		e     = ledger.Entry{Scope: keys[0].Scope}
		o     = &e.Origin
		found = make([]ledger.LiveRow, len(keys))
	)
	columns := []any{&line, &e.FirstSeenAt, &e.ExpiresAt, &o.Ingress, &topic, &o.Partition, &o.Epoch, &o.Offset, &o.Client, &o.Attempt}
	const query = `select * from dedup_live($1::text, $2::boolean, $3::bigint[], $4::text[])`
	rows, _ := l.pool.Query(ctx, query, e.Scope, keys[0].Both, digests, names) // ForEachRow returns the error
	_, err := pgx.ForEachRow(rows, columns, func() error {
		if o.Ingress == ledger.IngressAPI && o.Client == keys[line-1].NotBy {
			return nil
		}
		e.Key, o.Topic = names[line-1], topic.Bytes
		found[line-1] = ledger.LiveRow{ID: e.ID(l.ID()), FirstSeenAt: e.FirstSeenAt.UTC(), ExpiresAt: e.ExpiresAt.UTC()}
		return nil
	})
	if err != nil {
		return nil, l.failed(ctx, "looking up keys", err)
	}
	return found, nil
}
