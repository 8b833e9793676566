package cold

import (
	"context"

	"dedupledger/ledger"
)

// A database without a position that was ever in sync may have been restored to before the first start.
const usageSQL = `
select array(select distinct topic::text from dedup_position where retired_at is null and not intake), array(select scope::text from dedup_scope where max_window > 0),
       (select bool_and(known_by is not distinct from (select dedup_server())) is not true from dedup_filtered_positions()),
       not exists (select from dedup_position where known_by <> '')
       and exists (select from dedup_action where kind = 'config.activate' and detail ? 'fromReceipt')`

const fingerprintsSQL = `
select array(select distinct f from dedup_action a, unnest(array[a.place::text, a.detail->>'was']) f
             where a.kind = 'config.activate' and f is not null)`

// Usage returns the topics and scopes in use.
func (l *Ledger) Usage(ctx context.Context) (*ledger.Usage, error) {
	u, err := QueryUsage(ctx, l.pool)
	if err != nil {
		return nil, l.failed(ctx, "checking which topics and scopes are in use", err)
	}
	return u, nil
}

// QueryUsage is Usage over a connection from Connect.
func QueryUsage(ctx context.Context, from Querier) (*ledger.Usage, error) {
	u, err := queryKeyUsage(ctx, from)
	if err != nil {
		return nil, err
	}
	return u, from.QueryRow(ctx, fingerprintsSQL).Scan(&u.Fingerprints)
}

// queryKeyUsage leaves out the fingerprints, because filters wait while an activation runs it.
func queryKeyUsage(ctx context.Context, from Querier) (u *ledger.Usage, err error) {
	u = new(ledger.Usage)
	if u.At, u.Expiry, err = latestExpiry(ctx, from); err != nil {
		return nil, err
	}
	return u, from.QueryRow(ctx, usageSQL).Scan(&u.Topics, &u.Scopes, &u.Incomplete, &u.Emptied)
}

// FilteredTopics returns the raw topics that a filter has started.
func (l *Ledger) FilteredTopics(ctx context.Context) ([]string, error) {
	return column[string](ctx, l, "listing the filtered topics", `select distinct topic::text from dedup_position where retired_at is null and not intake`)
}
