package doctor

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"

	"dedupledger/internal/core/review"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// Two clean topics share a ledger scope only if one of their raw topics is not listed, or was not at first.
// An older release, and so a recovery or an import of its data, can have left others.

// sharersSQL lists the pairs of filtered raw topics that have one ledger scope for different clean topics,
// with one scope for each flow's name and kind of scope.
const sharersSQL = `
with ` + runningSQL + `
select b.topic, a.topic, min(a.tenant_flow), '', a.scope <> a.tenant_flow
from running a join running b on (b.tenant_flow, b.scope) = (a.tenant_flow, a.scope) and b.topic > a.topic and b.clean <> a.clean
group by b.topic, a.topic, split_part(a.tenant_flow, ':', 2), a.scope <> a.tenant_flow
order by 1, 2, 5 desc, 3`

const runningSQL = `running as not materialized (
    select * from dedup_destination where topic not in (select topic from dedup_raw_topics() where ended))`

// crossingsSQL groups the newest duplicates in the shared scopes of the raw topics $1 whose first copy came
// through another raw topic, if both topics still use that scope.
const crossingsSQL = `
with ` + runningSQL + `,
names as (select distinct topic_id, topic::text from dedup_position),
shared as (select array(select scope::text from running where topic = any($1) group by scope having count(distinct clean) > 1) as scopes),
recent as (select s.* from shared, dedup_newest_events(shared.scopes, now() - interval '30 days', 2000) s where shared.scopes <> '{}')
select held_on.topic, first_on.topic, held.tenant_flow, min(s.key), s.scope <> held.tenant_flow
from recent s
cross join lateral (
    select d.origin_topic from dedup_ledger d
    where d.h = dedup_digest(s.scope, coalesce(s.row_key, s.key)) and d.first_seen_at = s.row_first_seen_at
      and d.scope = s.scope limit 1) first_copy
join names held_on on held_on.topic_id = s.origin_topic
join names first_on on first_on.topic_id = first_copy.origin_topic
join running held on held.scope = s.scope and held.topic = held_on.topic and split_part(held.tenant_flow, ':', 2) = s.flow
join running having_it on having_it.scope = s.scope and having_it.topic = first_on.topic and having_it.clean <> held.clean
where s.reason is distinct from '` + ledger.ReasonCorrection + `'
group by held_on.topic, first_on.topic, held.tenant_flow, s.scope, split_part(s.key, ':', 1)
order by 1, 2, 3`

// Crossing is a raw topic whose records are held for first copies on another one, or would be.
type Crossing struct {
	Held, First string
	Scope, Key  string // the tenant:flow and key of one such record; no key if none is known
	Further     bool   // the ledger scope is not the flow's own
}

// Topics identifies a crossing.
func (c *Crossing) Topics() [2]string { return [2]string{c.Held, c.First} }

// Fails reports whether a record is held, or the sharing can be nobody's intention.
func (c *Crossing) Fails() bool { return c.Key != "" || c.Further }

// AskCrossings returns those with a key first. It reads no event unless two clean topics share a scope.
func AskCrossings(ctx context.Context, q Querier, router *topics.Router) ([]Crossing, error) {
	rows, _ := q.Query(ctx, sharersSQL) // CollectRows returns the error
	sharers, err := pgx.CollectRows(rows, pgx.RowToStructByPos[Crossing])
	if err != nil {
		return nil, fmt.Errorf("listing the shared flows: %w", err)
	}

	var rawTopics []string
	for _, c := range sharers {
		if _, _, differ := cleanTopics(router, &c); differ {
			rawTopics = append(rawTopics, c.Held, c.First)
		}
	}
	if len(rawTopics) == 0 {
		return nil, nil
	}

	rows, _ = q.Query(ctx, crossingsSQL, rawTopics)
	held, err := pgx.CollectRows(rows, pgx.RowToStructByPos[Crossing])
	if err != nil {
		return nil, fmt.Errorf("looking for one ID on two topics: %w", err)
	}
	return append(held, sharers...), nil
}

func cleanTopics(router *topics.Router, c *Crossing) (lacking, having string, differ bool) {
	lacking, heldErr := router.Clean(c.Held)
	having, firstErr := router.Clean(c.First)
	return lacking, having, heldErr == nil && firstErr == nil && lacking != having
}

// MissedCopies keeps one crossing for each pair of topics where a consumer misses messages. A spare
// topic feeds the same clean topic, a mirror takes the place of its source, and a namespace says that
// the IDs are shared on purpose, so none of those counts.
func MissedCopies(all []Crossing, router *topics.Router, keyer rules.Keyer) (missed []MissedCopy) {
	reported := map[[2]string]bool{}
	for _, c := range all {
		held := keyer.OnTopic(c.Held)
		listed := held.Listed() && keyer.OnTopic(c.First).Listed()
		lacking, having, differ := cleanTopics(router, &c)

		misses := listed && !reported[[2]string{c.First, c.Held}]
		if c.Key != "" {
			misses = review.IsProducerID(c.Key) && (listed || !topics.Succeeds(c.Held, c.First))
		}
		if misses && differ && !reported[c.Topics()] && !held.HasNamespace(c.Scope, c.Key) {
			reported[c.Topics()] = true
			missed = append(missed, MissedCopy{Crossing: c, lacking: lacking, having: having, listed: listed})
		}
	}
	return missed
}

// MissedCopy is a Crossing between topics with different clean topics.
type MissedCopy struct {
	Crossing
	lacking, having string
	listed          bool // both topics are
}

// String leaves out the key, which must stay out of the log.
func (m *MissedCopy) String() string {
	if m.Key == "" {
		return fmt.Sprintf("%s shares the IDs of %s with %s, so a message on both topics would reach only one of %s and %s",
			m.Held, m.Scope, m.First, m.lacking, m.having)
	}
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
		level := Warn
		if missed.Fails() {
			level = Fail
		}
		p.found.add(level, areaRecords, missed.Fix(), "%s", missed.String())
	}
}
