package query

import (
	"context"
	"slices"

	"dedupledger/internal/core/review"
	"dedupledger/ledger"
)

// No index tells what kinds of message a hub has. So this reads the newest events and open items, and
// the tables that outlast them: the scopes, the sums by partner and the answers.
var trafficSQL = `
with sample as (
    (select * from dedup_sighting where seen_at > now() - interval '31 days' order by seen_at desc limit 500)
    union all
    (select * from dedup_sighting where state = 'open' order by seen_at desc limit 500))
select coalesce((select array_agg(distinct split_part(d.key, ':', 1)) from sample d where d.key is not null), '{}'),
       exists (select from dedup_scope where max_window > 0
               and split_part(scope, ':', 2) in ('` + ledger.SharedNamespace + `', '` + ledger.ObservedNamespace + `')),
       exists (select from sample d where not starts_with(` + PartnerSQL + `, '` + review.FlowPartner + `'))
           or exists (select from dedup_sum_partner where not starts_with(partner, '` + review.FlowPartner + `')),
       exists (select from sample d where d.feed is not null)
           or exists (select from dedup_decision where doc->>'key' like 'feed:%' or doc->>'key' like 'content:%')`

// trafficOf covers all tenants, because it names none.
func trafficOf(ctx context.Context, s snapshot) (t review.Traffic, err error) {
	var schemes []string
	err = s.tx.QueryRow(ctx, trafficSQL).Scan(&schemes, &t.Documents, &t.Senders, &t.Feeds)

	t.Senders = t.Senders || t.Documents
	t.Documents = t.Documents || slices.ContainsFunc(schemes, func(scheme string) bool {
		return scheme != ledger.Unkeyed && !review.IsProducerID(scheme+":")
	})
	return t, err
}
