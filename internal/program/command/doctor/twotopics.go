package doctor

import (
	"context"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"

	"dedupledger/internal/core/review"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// Two clean topics share a flow's IDs only if one of their raw topics is not listed, or if they did so
// before the ledger had destinations.

// sharersSQL lists the raw topics of each flow whose own ledger scope has several.
const sharersSQL = `
select tenant_flow, array_agg(topic) from dedup_destination where scope = tenant_flow group by 1 having count(*) > 1`

// crossingsSQL groups the newest duplicates in the ledger scopes $1 whose first copy came through another raw
// topic, if both topics still use that scope.
const crossingsSQL = `
with names as (select distinct topic_id, topic::text from dedup_position),
recent as (
    select * from dedup_sighting where scope = any($1) and seen_at > now() - interval '30 days' order by seen_at desc limit 2000)
select held_on.topic, first_on.topic, s.scope, min(s.key)
from recent s
cross join lateral (
    select d.origin_topic from dedup_ledger d
    where d.h = dedup_digest(s.scope, coalesce(s.row_key, s.key)) and d.first_seen_at = s.row_first_seen_at
      and d.scope = s.scope limit 1) first_copy
join names held_on on held_on.topic_id = s.origin_topic
join names first_on on first_on.topic_id = first_copy.origin_topic
where held_on.topic <> first_on.topic and split_part(s.scope, ':', 2) = s.flow
  and s.reason is distinct from '` + ledger.ReasonCorrection + `'
  and 2 = (select count(*) from dedup_destination d
           where d.tenant_flow = s.scope and d.scope = s.scope and d.topic in (held_on.topic, first_on.topic))
group by held_on.topic, first_on.topic, s.scope, split_part(s.key, ':', 1)
order by 1, 2, 3`

// Crossing is a raw topic with records that were held for first copies on another one.
type Crossing struct {
	Held, First string
	Scope, Key  string // of one such record
}

// Topics identifies a crossing.
func (c *Crossing) Topics() [2]string { return [2]string{c.Held, c.First} }

// AskCrossings reads no event unless two clean topics share a flow.
func AskCrossings(ctx context.Context, q Querier, router *topics.Router) ([]Crossing, error) {
	var shared, rawTopics []string
	var tenantFlow string
	rows, _ := q.Query(ctx, sharersSQL) // ForEachRow returns the error
	_, err := pgx.ForEachRow(rows, []any{&tenantFlow, &rawTopics}, func() error {
		if countCleanTopics(router, rawTopics) > 1 {
			shared = append(shared, tenantFlow)
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("listing the shared flows: %w", err)
	}
	if len(shared) == 0 {
		return nil, nil
	}

	rows, _ = q.Query(ctx, crossingsSQL, shared)
	all, err := pgx.CollectRows(rows, pgx.RowToStructByPos[Crossing])
	if err != nil {
		return nil, fmt.Errorf("looking for one ID on two topics: %w", err)
	}
	return all, nil
}

func countCleanTopics(router *topics.Router, rawTopics []string) int {
	cleanTopics := map[string]bool{}
	for _, raw := range rawTopics {
		if clean, err := router.Clean(raw); err == nil {
			cleanTopics[clean] = true
		}
	}
	return len(cleanTopics)
}

// MissedCopies keeps one crossing for each pair of topics where a consumer misses messages. A spare
// topic feeds the same clean topic, a mirror takes the place of its source, and a namespace says that
// the IDs are shared on purpose, so none of those counts.
func MissedCopies(all []Crossing, router *topics.Router, keyer rules.Keyer) (missed []MissedCopy) {
	for _, c := range all {
		held := keyer.OnTopic(c.Held)
		if !review.IsProducerID(c.Key) || topics.Succeeds(c.Held, c.First) || held.HasNamespace(c.Scope, c.Key) {
			continue
		}
		lacking, heldErr := router.Clean(c.Held)
		having, firstErr := router.Clean(c.First)
		if heldErr != nil || firstErr != nil || lacking == having {
			continue
		}
		listed := held.Listed() && keyer.OnTopic(c.First).Listed()
		missed = append(missed, MissedCopy{Crossing: c, lacking: lacking, having: having, listed: listed})
	}
	return slices.CompactFunc(missed, func(a, b MissedCopy) bool { return a.Topics() == b.Topics() })
}

// MissedCopy is a Crossing between topics with different clean topics.
type MissedCopy struct {
	Crossing
	lacking, having string
	listed          bool // both topics are
}

// String leaves out the key, which must stay out of the log.
func (m *MissedCopy) String() string {
	return fmt.Sprintf("%s: records are held because %s had their IDs first: %s got those messages, and %s did not. "+
		"The two topics share the IDs of %s", m.Held, m.First, m.having, m.lacking, m.Scope)
}

// Fix names both remedies, because only the operator knows whether both clean topics need the messages.
func (m *MissedCopy) Fix() string {
	scope, _ := topics.ParseScope(m.Scope) // the filter has stored it
	first := ""
	if !m.listed {
		first = "give both topics an entry in topics.ids, and "
	}
	return fmt.Sprintf("if each clean topic needs every message, %srun `dedup topics separate %s --own-ids --reason WHY`. "+
		"If one copy is enough, activate the rule {match: '*:%s', namespace: %[3]s}", first, m.Held, scope.Flow)
}

func (p *checker) checkCrossings(ctx context.Context) {
	if p.inUse == nil { // checkRules has said why
		return
	}
	all, err := AskCrossings(ctx, p.conn, p.router)
	if err != nil {
		p.failed(areaRecords, "", err)
		return
	}
	for _, missed := range MissedCopies(all, p.router, rules.NewKeyer(p.inUse)) {
		p.found.add(Fail, areaRecords, missed.Fix(), "%s", missed.String())
	}
}
