package cold

import (
	"context"
	"slices"
	"time"

	"dedupledger/internal/core/state"
)

// It takes one index probe for each group, however many items are open.
const itemGroupsSQL = `
with recursive groups as (
    (select c.account, c.hash_rules from dedup_comparison c order by 1, 2 limit 1)
    union all
    select n.* from groups g, lateral (
        select c.account, c.hash_rules from dedup_comparison c
        where (c.account, c.hash_rules) > (g.account, g.hash_rules) order by 1, 2 limit 1) n
)
select jsonb_agg(jsonb_build_object('account', g.account, 'hashRules', g.hash_rules)) from groups g`

// ItemGroups lists the groups of the open items that are held only because their hash differs.
func (s ActionStore) ItemGroups(ctx context.Context) (groups []state.ItemGroup, err error) {
	err = s.ask(ctx, "listing the flows with open items", &groups, itemGroupsSQL)
	return groups, err
}

const countItemsSQL = `
select count(*)
from jsonb_to_recordset($1::jsonb) g (account text, "hashRules" text),
     lateral (select from dedup_comparison c where c.account = g.account and c.hash_rules = g."hashRules" offset 0) c`

// CountItemsToCompare counts the items of those groups that isCompared does not accept.
func (s ActionStore) CountItemsToCompare(ctx context.Context, isCompared func(account, hashRules string) bool) (n int64, err error) {
	groups, err := s.ItemGroups(ctx)
	groups = slices.DeleteFunc(groups, func(g state.ItemGroup) bool { return isCompared(g.TenantFlow, g.HashRules) })
	if err != nil || len(groups) == 0 {
		return 0, err
	}

	err = s.run(ctx, "counting the items to compare", countItemsSQL, groups, &n)
	return n, err
}

// ItemsToCompare returns a page of open items, each with its message's last delivery.
func (s ActionStore) ItemsToCompare(ctx context.Context, q state.ItemQuery) (items []state.OpenItem, err error) {
	err = s.run(ctx, "listing the items to compare", `select dedup_items_to_compare($1::jsonb)`, q, &items)
	return items, err
}

// RehashItems stores the hashes if the rules of rulesAt are still active, and pairs the items that are then equal.
func (s ActionStore) RehashItems(ctx context.Context, rulesAt time.Time, hashes []state.ItemHash) (pairs []state.ItemPair, err error) {
	doc := map[string]any{"rulesAt": rulesAt, "items": hashes}
	err = s.run(ctx, "storing the items' new hashes", `select dedup_rehash_items($1::jsonb)`, doc, &pairs)
	return pairs, err
}

// ItemsCompared closes the equal items, and notes that the others need no comparison under these rules.
func (s ActionStore) ItemsCompared(ctx context.Context, r state.ItemResults) (closed int, err error) {
	err = s.run(ctx, "closing equal items", `select dedup_items_compared($1::jsonb)`, r, &closed)
	return closed, err
}

// RulesAt returns when the active rules were stored.
func (s ActionStore) RulesAt(ctx context.Context) (at time.Time, err error) {
	err = s.ask(ctx, "reading the time of the active rules", &at, `select coalesce(rules_at, 'epoch') from dedup_meta`)
	return at, err
}

// A filter that adds a topic at its start activates its whole file, as the actor dedup run.
const operatorsRulesSQL = `
select (d.doc->'rules')::text from dedup_decision d
where d.id = (select a.id from dedup_decision a where a.kind = 'config.activate' and a.doc->>'actor' <> 'dedup run'
              order by a.doc->>'at' desc limit 1)`

// OperatorsRules returns the rules that a person has activated last, or "".
func (s ActionStore) OperatorsRules(ctx context.Context) (text string, err error) {
	err = s.read(ctx, "reading the activated rules", operatorsRulesSQL, nil, &text)
	return text, err
}
