package doctor

import (
	"context"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"

	"dedupledger/internal/core/review"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// AnotherFlow is the repair for one ID on two topics.
const AnotherFlow = "if both clean topics need the message, give each destination a flow of its own, as in acme:billing and acme:shipping; " +
	"a service that forwards its input's headers must replace dedup-key. Then have the held messages sent again"

// crossingsSQL groups the last day's newest duplicates whose first copy came through another raw topic.
// Flows that share their keys, as a hub's channels do, have a ledger scope that is not their own.
const crossingsSQL = `
with names as (select distinct topic_id, topic::text from dedup_position),
recent as (
    select * from dedup_sighting where seen_at > now() - interval '1 day' order by seen_at desc limit 2000)
select held_on.topic, first_on.topic, min(s.scope), min(s.key)
from recent s
cross join lateral (
    select d.origin_topic from dedup_ledger d
    where d.h = dedup_digest(s.scope, coalesce(s.row_key, s.key)) and d.first_seen_at = s.row_first_seen_at
      and d.scope = s.scope limit 1) first_copy
join names held_on on held_on.topic_id = s.origin_topic
join names first_on on first_on.topic_id = first_copy.origin_topic
where held_on.topic <> first_on.topic and split_part(s.scope, ':', 2) = s.flow
  and s.reason is distinct from '` + ledger.ReasonCorrection + `'
group by held_on.topic, first_on.topic, split_part(s.key, ':', 1)
order by 1, 2`

// Crossing is a raw topic with records that were held for first copies on another one.
type Crossing struct {
	Held, First string
	Scope, Key  string // of one such record
}

// Topics identifies a crossing.
func (c *Crossing) Topics() [2]string { return [2]string{c.Held, c.First} }

// AskCrossings reads no event unless the filtered topics have at least two clean topics.
func AskCrossings(ctx context.Context, q Querier, router *topics.Router) ([]Crossing, error) {
	rows, _ := q.Query(ctx, `select distinct topic::text from dedup_position`) // CollectRows returns the error
	known, err := pgx.CollectRows(rows, pgx.RowTo[string])
	if err != nil {
		return nil, fmt.Errorf("listing the filtered topics: %w", err)
	}

	cleanTopics := map[string]bool{}
	for _, raw := range known {
		if clean, err := router.Clean(raw); err == nil {
			cleanTopics[clean] = true
		}
	}
	if len(cleanTopics) < 2 {
		return nil, nil
	}

	rows, _ = q.Query(ctx, crossingsSQL)
	all, err := pgx.CollectRows(rows, pgx.RowToStructByPos[Crossing])
	if err != nil {
		return nil, fmt.Errorf("looking for one ID on two topics: %w", err)
	}
	return all, nil
}

// MissedCopies keeps one crossing for each pair of topics where a consumer misses messages. A spare
// topic feeds the same clean topic, and a mirror takes the place of its source, so neither counts.
func MissedCopies(all []Crossing, router *topics.Router) (missed []MissedCopy) {
	for _, c := range all {
		if !review.IsProducerID(c.Key) || topics.Succeeds(c.Held, c.First) {
			continue
		}
		lacking, heldErr := router.Clean(c.Held)
		having, firstErr := router.Clean(c.First)
		if heldErr != nil || firstErr != nil || lacking == having {
			continue
		}
		missed = append(missed, MissedCopy{Crossing: c, lacking: lacking, having: having})
	}
	return slices.CompactFunc(missed, func(a, b MissedCopy) bool { return a.Topics() == b.Topics() })
}

// MissedCopy is a Crossing between topics with different clean topics.
type MissedCopy struct {
	Crossing
	lacking, having string
}

// String leaves out the key, which must stay out of the log.
func (m *MissedCopy) String() string {
	return fmt.Sprintf("%s: records are held because %s had their IDs first: %s got those messages, and %s did not. "+
		"IDs are compared within a scope, such as %s, whatever the topic", m.Held, m.First, m.having, m.lacking, m.Scope)
}

func (p *checker) checkCrossings(ctx context.Context) {
	all, err := AskCrossings(ctx, p.conn, p.router)
	if err != nil {
		p.failed(areaRecords, "", err)
		return
	}
	for _, missed := range MissedCopies(all, p.router) {
		p.found.add(Warn, areaRecords, AnotherFlow, "%s", missed.String())
	}
}
