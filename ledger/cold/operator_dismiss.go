package cold

import (
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5/pgtype"

	"dedupledger/ledger"
	"dedupledger/ledger/cold/internal/query"
)

var dismiss = newFunction("dedup_dismiss", "state, action, what, scope, key", 10)

// nothingThere is the state that dedup_dismiss returns if no item matches.
const nothingThere = "none"

// Dismiss closes the review items at an address.
func (l *Ledger) Dismiss(ctx context.Context, d *ledger.Dismissal) (*ledger.Dismissed, error) {
	const attempt = "dismissing"
	if err := query.Authorize(d.Tenants, "", d.Actor, d.Reason, d.Address.Text, d.Address.Topic, d.Address.Client, d.Address.Attempt); err != nil {
		return nil, err
	}
	if d.Actor == "" || d.Reason == "" || d.Address.Partition < 0 || d.Address.Offset < 0 || d.Address.Offset == math.MaxInt64 {
		return nil, fmt.Errorf("%w: an actor, a reason and a valid record address are required", ledger.ErrQuery)
	}
	topics, err := l.topicsNamed(ctx, d.Address.Topic)
	if err != nil {
		return nil, err
	}
	scopes, err := l.scopesAt(ctx, d, topics)
	if err != nil {
		return nil, err
	}
	var state string
	var action *int64
	var what, scope, key pgtype.Text
	err = l.call(ctx, dismiss, dismissParams(d, scopes, topics), func(r *row) {
		r.scan(&state, &action, &what, &scope, &key)
	})
	if err != nil {
		return nil, err
	}
	if state == nothingThere {
		return nil, fmt.Errorf("%s: %w", attempt, ledger.ErrNotFound)
	}
	answer := &ledger.Dismissed{State: state, What: what.String, Scope: scope.String, Key: key.String}
	if action != nil {
		answer.Action = *action
	}
	if action == nil || !d.Attribute {
		return answer, nil
	}
	by := &answer.By
	return answer, ActionStore{l}.read(ctx, attempt, `select actor, reason, at from dedup_action where id = $1`, []any{*action}, &by.Actor, &by.Reason, &by.At)
}

func dismissParams(d *ledger.Dismissal, scopes []string, topics []uuid.UUID) *params {
	p := &params{}
	p.bool(d.DryRun)
	p.text(d.Actor)
	p.text(d.Reason)
	p.text(d.Address.Text)
	p.sparse(pgtype.TextArrayOID, textArray(scopes), scopes != nil)
	ids := uuids(len(topics))
	for _, id := range topics {
		ids.raw(id[:])
	}
	p.arrays(ids)
	p.int4(d.Address.Partition)
	p.int8(d.Address.Offset)
	if d.Address.Attempt == "" {
		p.add(pgtype.TextOID, nil)
		p.add(pgtype.TextOID, nil)
		return p
	}
	p.text(d.Address.Client)
	p.text(d.Address.Attempt)
	return p
}

const topicsNamedSQL = `select distinct p.topic_id from dedup_position p where p.topic = $1 or p.topic_id::text = $1`

// topicsNamed are the ids that topics of this name have had.
func (l *Ledger) topicsNamed(ctx context.Context, name string) ([]uuid.UUID, error) {
	if name == "" {
		return nil, nil
	}
	return column[uuid.UUID](ctx, l, "looking for a topic's ids", topicsNamedSQL, name)
}

// An event's scope never changes, so it can be read before the update.
const scopesAtSQL = `
select distinct s.scope from dedup_sighting s
where s.origin_topic = any($1::text[]::uuid[]) and s.origin_partition = $2 and s.origin_offset = $3 and s.state is not null
union
select s.scope from dedup_sighting s
where s.origin_client = $4 and s.origin_attempt = $5 and s.origin_client is not null and s.state is not null
union
select d.doc->>'scope' from dedup_rejections_at($1::text[]::uuid[], $2, $3, $4, $5) d`

// scopesAt returns the caller's scopes at an address, or nil for unrestricted access.
func (l *Ledger) scopesAt(ctx context.Context, d *ledger.Dismissal, topics []uuid.UUID) ([]string, error) {
	if d.Tenants.AllTenants() {
		return nil, nil
	}
	ids := make([]string, len(topics))
	for i := range topics {
		ids[i] = topics[i].String()
	}
	all, err := column[string](ctx, l, "looking up a record address", scopesAtSQL, ids, d.Address.Partition, d.Address.Offset, query.OrNull(d.Address.Client), query.OrNull(d.Address.Attempt))
	may := slices.DeleteFunc(all, func(scope string) bool { return query.Authorize(d.Tenants, scope) != nil })
	return append([]string{}, may...), err // nil would permit every scope
}
