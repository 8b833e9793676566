package query

import (
	"context"
	"slices"
	"time"

	"dedupledger/internal/core/review"
	"dedupledger/ledger"
)

// No index tells what kinds of message a hub has. So this reads the newest events and some open items, and
// the tables that outlast them: the scopes, the sums by partner and the answers.
var trafficSQL = `
with sample as (
    (select d.key, d.feed, ` + PartnerSQL + ` as partner
     from dedup_newest_events(null, $3, 500) d
     where ` + ofTenants("$1") + `)
    union all
    (select d.key, d.feed, ` + PartnerSQL + `
     from ` + Queue("$1") + ` d where d.state = 'open' and d.seen_at >= $2 and ` + ofTenants("$1") + ` limit 500))
select coalesce((select array_agg(distinct split_part(d.key, ':', 1)) from sample d where d.key is not null), '{}'),
       exists (select from dedup_scope d where d.max_window > 0 and ` + ofTenants("$1") + `
               and split_part(d.scope, ':', 2) in ('` + ledger.SharedNamespace + `', '` + ledger.ObservedNamespace + `')),
       exists (select from sample d where not starts_with(d.partner, '` + review.FlowPartner + `'))
           or exists (select from dedup_sum_partner d
                      where not starts_with(d.partner, '` + review.FlowPartner + `') and ($1 is null or d.tenant = any($1))),
       exists (select from sample d where d.feed is not null)
           or exists (select from (select doc->>'scope' as scope from dedup_decision
                                   where doc->>'key' like 'feed:%' or doc->>'key' like 'content:%') d
                      where ` + ofTenants("$1") + `)`

// trafficOf covers some tenants, or all for nil.
func trafficOf(ctx context.Context, s snapshot, tenants []string) (t review.Traffic, err error) {
	// With both times as parameters, the planner leaves out the earlier months.
	now := time.Now()
	recently := now.AddDate(0, 0, -31)
	var oldestItem time.Time
	if tenants != nil {
		if err := s.tx.QueryRow(ctx, oldestItemSQL, time.Time{}, now, tenants).Scan(&oldestItem); err != nil {
			return t, err
		}
	}

	var schemes []string
	err = s.tx.QueryRow(ctx, trafficSQL, tenants, oldestItem, recently).Scan(&schemes, &t.Documents, &t.Senders, &t.Feeds)

	t.Senders = t.Senders || t.Documents
	t.Documents = t.Documents || slices.ContainsFunc(schemes, func(scheme string) bool {
		return scheme != ledger.Unkeyed && !review.IsProducerID(scheme+":")
	})
	return t, err
}
