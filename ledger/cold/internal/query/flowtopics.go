package query

import (
	"context"

	"github.com/jackc/pgx/v5"

	"dedupledger/internal/core/review"
	"dedupledger/ledger"
)

const flowTopicsSQL = `
select d.tenant_flow, d.topic from dedup_destination d
where ($1::text[] is null or split_part(d.tenant_flow, ':', 1) = any($1)) and ($2::text[] is null or d.tenant_flow = any($2))
  and d.topic in (` + topicNamesSQL + `)
order by 1, 2`

// FlowTopics returns, by tenant:flow, the filtered raw topics on which it has had a message. scopes is nil for all.
func (r *Reader) FlowTopics(ctx context.Context, tenants ledger.Tenants, scopes []string) (map[string][]string, error) {
	topicsOf := map[string][]string{}
	return topicsOf, r.filtered(ctx, "listing the flows' topics", &review.Filter{Tenants: tenants}, func(ctx context.Context, s snapshot) error {
		names, err := tenantNames(ctx, s, tenants)
		if err != nil {
			return err
		}

		rows, err := collect(ctx, s, pgx.RowToStructByPos[struct{ Scope, Topic string }], flowTopicsSQL, names, scopes)
		for _, row := range rows {
			topicsOf[row.Scope] = append(topicsOf[row.Scope], row.Topic)
		}
		return err
	})
}
