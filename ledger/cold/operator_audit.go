package cold

import (
	"context"
	"encoding/json"
	"fmt"

	"dedupledger/ledger"
	"dedupledger/ledger/cold/internal/query"
)

const recordSQL = `
insert into dedup_action (actor, kind, scope, key, place, reason, detail) values ($1, $2, $3, $4, $5, $6, $7::jsonb) returning id`

// Record audits a read-only action. Callers must not proceed unless it succeeds.
func (l *Ledger) Record(ctx context.Context, of ledger.Key, a *ledger.Action) (id int64, err error) {
	if err := query.CheckText(a.Actor, a.Kind, a.Target, a.Reason, of.Scope, of.Key); err != nil {
		return 0, err
	}
	detail, err := json.Marshal(a.Detail)
	if err != nil {
		return 0, fmt.Errorf("encoding an audit event: %w", err)
	}
	// Never cancel: the outcome of a cancelled commit is unknown.
	err = l.ask(context.WithoutCancel(ctx), "recording an action", &id, recordSQL, a.Actor, a.Kind, query.OrNull(of.Scope), query.OrNull(of.Key), query.OrNull(a.Target), a.Reason, string(detail))
	return id, err
}
