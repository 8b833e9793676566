package doctor

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/jackc/pgx/v5"

	"dedupledger/internal/keys/rules"
)

// ItemBacklog shows the flows in which review items pile up.
type ItemBacklog struct {
	// Usual lists the flows in which most recent duplicates have an open item.
	Usual []string
	// Unpurged counts the items that keep a row past its purge_after, by flow.
	Unpurged map[string]int
}

const (
	usualItemsSQL = `
select split_part(scope, ':', 1) || ':' || flow
from (select * from dedup_sighting where seen_at > now() - interval '7 days' order by seen_at desc limit 10000) s
where status <> 'INVALID' group by 1 having count(*) filter (where state = 'open') >= greatest(20, 0.8 * count(*)) order by 1`

	oldestItemsSQL = `
select split_part(scope, ':', 1) || ':' || flow, coalesce(row_key, key), extract(epoch from now() - seen_at)::float8,
       extract(epoch from now() - dedup_window_start_1(record_time, seen_at))::float8
from dedup_sighting where state = 'open' and status = 'DRIFT' order by seen_at limit 10000`
)

// AskItemBacklog reads the newest events and the oldest open items.
func AskItemBacklog(ctx context.Context, q Querier, set *rules.Set) (o ItemBacklog, err error) {
	o.Unpurged = map[string]int{}
	rows, _ := q.Query(ctx, usualItemsSQL) // CollectRows returns the error
	if o.Usual, err = pgx.CollectRows(rows, pgx.RowTo[string]); err == nil && set.Purges() {
		var account, key string
		var age, recordAge float64
		rows, _ = q.Query(ctx, oldestItemsSQL)
		_, err = pgx.ForEachRow(rows, []any{&account, &key, &age, &recordAge}, func() error {
			flow, known := set.Flow(account)
			if !known || flow.PurgeAfter == 0 {
				return nil
			}
			if !flow.RecordClock {
				recordAge = age
			}
			if min(age, recordAge-flow.Decide(key).Window.Seconds()) > flow.PurgeAfter.Seconds() {
				o.Unpurged[account]++
			}
			return nil
		})
	}
	if err != nil {
		return o, fmt.Errorf("reading open review items: %w", err)
	}
	return o, nil
}

// Judge warns of repeats that each need a person, and of the rows that they keep.
func (o *ItemBacklog) Judge() (fs Findings) {
	const repair = "if repeats carry their own timestamp, name it in hash_ignore, and if they are equal files of an unknown format, declare their type; then decide the items that dedup review lists. " +
		"on_drift: drop also ends the reviews, but loses every real correction"
	if len(o.Usual) > 0 {
		fs.add(Warn, areaRules, repair, "most recent duplicates of %s differ from their original, and each opens a review item", firstFew(o.Usual))
	}
	items := 0
	for _, n := range o.Unpurged {
		items += n
	}
	if items > 0 {
		fs.add(Warn, areaGrowth, repair, "the purge keeps expired rows of %s for their open review items (at least %d)",
			firstFew(slices.Sorted(maps.Keys(o.Unpurged))), items)
	}
	return fs
}
