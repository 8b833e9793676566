package query

import (
	"context"

	"github.com/jackc/pgx/v5"

	"dedupledger/internal/core/review"
	"dedupledger/ledger"
)

// A flow gets its destination with its first key. Until then, one of its dead letters names its topic.
const flowTopicsSQL = `
select d.tenant_flow, d.topic from (
    select tenant_flow, topic from dedup_destination
    union all
    select f.tenant_flow, dead.topic
    from (select distinct unnest($2::text[])) f (tenant_flow), lateral (
        select p.topic from dedup_sighting s join dedup_position p on p.topic_id = s.origin_topic
        where s.scope = f.tenant_flow collate "C" and s.key is null and s.status = 'INVALID' and s.reason not like 'scope.%'
        limit 1) dead
    where not exists (select from dedup_destination k where k.tenant_flow = f.tenant_flow)) d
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
