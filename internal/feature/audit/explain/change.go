package explain

import (
	"context"
	"time"

	"dedupledger/internal/core/changes"
	"dedupledger/ledger"
)

// findChange looks up a Debezium record by its address. Its key can depend on the records
// before it, so the recorded one takes the place of what the record alone gives.
func (in *Inspector) findChange(ctx context.Context, q *inspection, place ledger.RecordAddress) error {
	q.span = ledger.Span{Since: time.Unix(0, 0)}
	if err := in.findRecorded(ctx, q, place, nil); err != nil {
		return err
	}
	q.Searched = ledger.Span{}
	if scope, key := q.keyOf(); changes.MayBecome(q.reg, key) {
		q.reg.Keys, q.reg.Reason = []ledger.Key{{Scope: scope, Key: key}}, ""
	}
	return nil
}
