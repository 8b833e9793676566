// Package deadline works out until when open review items can be released or redriven. The ledger
// keeps an item until somebody decides it, but Kafka keeps its payload only for a topic's retention.
package deadline

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/twmb/franz-go/pkg/kadm"

	"dedupledger/client"
	"dedupledger/internal/config"
	"dedupledger/internal/core/review/opencache"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// Soon is how long before a deadline the status warns. The alert DedupReviewDeadline has the same.
const Soon = 7 * 24 * time.Hour

// Calculator is safe for concurrent use.
type Calculator struct {
	Config   *config.Config
	Router   *topics.Router
	Kafka    *kadm.Client // nil without kafka.brokers
	ReadOnly func(context.Context, func(context.Context, pgx.Tx) error) error

	retentions retentions
	open       opencache.Rows[group]
}

// group is open items whose payloads lie in the same topics.
type group struct {
	Tenant, Flow, Raw string // Raw is "" for API requests
	Invalid           bool
	OnlyInRaw         bool // their outputs have no payload
	Oldest            time.Time
	Count             int
	Stamps            []time.Time // from which retention counts; the earliest 10,000
	Indexes           []int       // of the caller's events
	Rejected          bool        // they are rejected deliveries, which lie in clean
	WindowEnds        []time.Time // of those, in the order of Stamps

	kept    time.Duration
	assumed bool
}

// deadline returns that of the ith item, or zero if it has none.
func (g *group) deadline(i int) (at time.Time) {
	if g.kept != forever {
		at = g.Stamps[i].Add(g.kept)
	}
	if g.Rejected {
		at = earlier(at, g.WindowEnds[i])
	}
	return at
}

// groupsSQL groups the events d of a subquery. $1: duplicates.payload_copies. An event's number
// counts all copies, and its row's counter all changed ones, so both are upper bounds of the
// number that the filter compared. A deadline is then early rather than late. The limit applies
// only to items that a rejection opened later, or that are older than schema 76.
func groupsSQL(events string) string {
	return `
select x.tenant, x.flow, coalesce((select p.topic::text from dedup_position p where p.topic_id = x.topic limit 1), ''),
       x.invalid, x.only_in_raw, x.oldest, x.count, x.stamps[:10000], x.indexes, x.rejected, x.window_ends[:10000]
from (select split_part(d.scope, ':', 1) as tenant, d.flow::text, d.origin_topic as topic, d.status = 'INVALID' as invalid,
             coalesce(case when d.status = 'INVALID' then d.reason in ('` + topics.CodeRecordTooLarge + `', '` + topics.CodeOutputRejected + `')
                           when d.retry_number > $1::bigint and (d.reason = 'drift.rejected' or d.seen_at < (select min(tstamp) from dedup_migration where version_id = 76)) then (
                               select l.drift_count > $1 from dedup_ledger l
                               where l.h = dedup_digest(d.scope, coalesce(d.row_key, d.key)) and l.first_seen_at = d.row_first_seen_at limit 1) end, false) as only_in_raw,
             d.window_end is not null as rejected,
             array_agg(d.window_end order by d.n, d.stamp, d.window_end) filter (where d.window_end is not null) as window_ends,
             min(d.seen_at) as oldest, count(*), array_agg(d.stamp order by d.n, d.stamp) as stamps,
             array_agg(d.n order by d.n) filter (where d.n is not null) as indexes
      from (` + events + `) d group by 1, 2, 3, 4, 5, 6) x`
}

const (
	heldColumns = `d.*, least(d.seen_at, d.record_time) as stamp, null::timestamptz as window_end`
	// The same of the item d of the rejection r.
	rejectedColumns = `d.*, least((r.doc#>>'{rejected,deliveredAt}')::timestamptz, d.record_time),
        (r.doc#>>'{rejected,review,expiresAt}')::timestamptz`

	openEvents = `
    select ` + heldColumns + `, null::bigint as n from dedup_sighting d where d.state = 'open'
    union all
    select ` + rejectedColumns + `, null from dedup_decision r, dedup_rejection_item(r) d
    where r.item_state = 'open'`

	givenEvents = `
    select d.*, e.n - 1 as n
    from unnest($2::uuid[], $3::integer[], $4::bigint[], $5::timestamptz[], $6::text[], $7::text[])
             with ordinality e (topic, partition, "offset", at, client, attempt, n),
    lateral (select ` + heldColumns + ` from dedup_sighting d
             where d.origin_topic = e.topic and d.origin_partition = e.partition and d.origin_offset = e."offset" and d.state is not null
             union all
             select ` + rejectedColumns + `
             from dedup_rejections_at(array[e.topic], e.partition, e."offset", e.client, e.attempt) r, dedup_rejection_item(r) d
             offset 0) d
    where d.seen_at = e.at and d.state = 'open'`
)

func (c *Calculator) groups(ctx context.Context, events string, args ...any) (all []group, err error) {
	err = c.ReadOnly(ctx, func(ctx context.Context, tx pgx.Tx) error {
		if _, err := tx.Exec(ctx, `select set_config('jit', 'off', true), set_config('work_mem', '32MB', true)`); err != nil {
			return err
		}
		if events == openEvents {
			all, err = c.open.Query(ctx, tx, groupsSQL(events), c.Config.Duplicates.PayloadCopies)
			return err
		}
		rows, err := tx.Query(ctx, groupsSQL(events), append([]any{c.Config.Duplicates.PayloadCopies}, args...)...)
		if err == nil {
			all, err = pgx.CollectRows(rows, pgx.RowToStructByPos[group])
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("reading the open review items: %w", err)
	}
	c.setRetentions(ctx, all)
	return all, nil
}

func (c *Calculator) setRetentions(ctx context.Context, all []group) {
	routes, needs := map[string]*topics.Route{}, make([]map[string]time.Duration, len(all))
	var names []string
	for i, g := range all {
		if _, known := routes[g.Raw]; !known {
			routes[g.Raw], _ = c.Router.Route(g.Raw) // without a route, nothing can be sent anyway
		}
		needs[i] = c.topicsOf(&g, routes[g.Raw])
		names = slices.AppendSeq(names, maps.Keys(needs[i]))
	}
	slices.Sort(names)
	found := c.retentions.read(ctx, c.Kafka, slices.Compact(names))
	for i := range all {
		g := &all[i]
		g.kept = forever
		for topic, configured := range needs[i] {
			kept, known := found[topic]
			if !known {
				kept, g.assumed = fromMillis(configured.Milliseconds()), true
			}
			g.kept = min(g.kept, kept)
		}
	}
}

// topicsOf returns the topics that a release or redrive reads, with the retention of new ones.
func (c *Calculator) topicsOf(g *group, route *topics.Route) map[string]time.Duration {
	if route == nil {
		return nil
	}
	scope, _ := topics.ParseScope(g.Tenant + ":" + g.Flow) // zero if it was unreadable
	create := &c.Config.Topics.Create
	if g.Rejected {
		return map[string]time.Duration{route.Clean: create.CleanRetention}
	}
	needs := map[string]time.Duration{route.Duplicates(scope): create.DuplicatesRetention}
	if g.Invalid {
		needs = map[string]time.Duration{route.DeadLetter(scope): create.DeadLetterRetention}
	}
	if g.OnlyInRaw {
		needs[route.Raw] = create.RawRetention
	}
	return needs
}

// Of returns the deadlines of the open items among events, by index.
func (c *Calculator) Of(ctx context.Context, events []ledger.RecordEvent) (map[int]*client.Deadline, error) {
	n := len(events)
	ids, partitions, offsets, times := make([][16]byte, n), make([]int32, n), make([]int64, n), make([]time.Time, n)
	clients, attempts := make([]string, n), make([]string, n)
	for i := range events {
		x := &events[i]
		clients[i], attempts[i] = x.Origin.Client, x.Origin.Attempt
		ids[i], partitions[i], offsets[i], times[i] = x.Origin.Topic, x.Origin.Partition, x.Origin.Offset, x.SeenAt
	}
	groups, err := c.groups(ctx, givenEvents, ids, partitions, offsets, times, clients, attempts)
	all := map[int]*client.Deadline{}
	for _, g := range groups {
		for i := 0; i < len(g.Stamps) && !g.deadline(i).IsZero(); i++ {
			all[g.Indexes[i]] = &client.Deadline{At: client.Time(g.deadline(i).UTC()), Assumed: g.assumed}
		}
	}
	return all, err
}

// Queue names a tenant's drifts or dead letters, as the labels of dedup_open_items do.
type Queue struct{ Tenant, Kind string }

// Summary describes the open items.
type Summary struct {
	Open, Overdue int
	MoreOverdue   bool                // Overdue stopped at the limit of a group
	Oldest        time.Time           // when it was held
	Next          time.Time           // the first deadline that has not passed, or zero
	Earliest      map[Queue]time.Time // deadline, passed or not
	Assumed       bool                // as in client.Deadline
}

// Summarize reads the open items of all tenants.
func (c *Calculator) Summarize(ctx context.Context, now time.Time) (*Summary, error) {
	groups, err := c.groups(ctx, openEvents)
	s := &Summary{Earliest: map[Queue]time.Time{}}
	for _, g := range groups {
		s.Open, s.Oldest, s.Assumed = s.Open+g.Count, earlier(s.Oldest, g.Oldest), s.Assumed || g.assumed
		if g.deadline(0).IsZero() {
			continue
		}
		q := Queue{g.Tenant, "drift"}
		if g.Invalid {
			q.Kind = "invalid"
		}
		s.MoreOverdue = s.MoreOverdue || g.Count > len(g.Stamps) && !g.deadline(len(g.Stamps)-1).After(now)
		for i := range g.Stamps {
			at := g.deadline(i)
			s.Earliest[q] = earlier(s.Earliest[q], at)
			if at.After(now) {
				s.Next = earlier(s.Next, at)
			} else {
				s.Overdue++
			}
		}
	}
	return s, err
}

// earlier takes a zero time for none.
func earlier(a, b time.Time) time.Time {
	if a.IsZero() || b.Before(a) {
		return b
	}
	return a
}
