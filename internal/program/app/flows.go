package app

import (
	"context"
	"errors"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	"dedupledger/internal/config"
)

const scopeElsewhereSQL = `
select split_part(scope, ':', 1) || ':' || flow
from dedup_ledger
where flow = any($1::text[]) and origin_topic <> all($2::uuid[]) and closed_at is null and expires_at > now()
limit 1`

// ScopeElsewhere returns a scope of one of the flows that has a live key from another topic than
// those with the IDs, or "".
func ScopeElsewhere(ctx context.Context, cfg *config.Config, flows []string, topicIDs []uuid.UUID) (string, error) {
	if cfg.Postgres.URL.Empty() {
		return "", nil
	}
	return askLedger(ctx, cfg, func(ctx context.Context, conn *pgx.Conn) (scope string, err error) {
		err = conn.QueryRow(ctx, scopeElsewhereSQL, flows, topicIDs).Scan(&scope)
		if errors.Is(err, pgx.ErrNoRows) {
			return "", nil
		}
		return scope, err
	})
}
