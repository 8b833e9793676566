package doctor

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/jackc/pgx/v5"

	"dedupledger/internal/keys/changed"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
)

// ItemBacklog shows the flows in which review items pile up.
type ItemBacklog struct {
	// Usual lists the flows in which most recent duplicates have an open item, because they differ.
	Usual []string
	// Equal lists those whose items are equal files instead.
	Equal []string
	// Unpurged counts the items that keep a row past its purge_after, by flow.
	Unpurged map[string]int
	// Changed has a sample of the open items, by flow.
	Changed map[string][]changed.Pair
}

const (
	usualItemsSQL = `
select split_part(scope, ':', 1) || ':' || flow
from dedup_newest_events(null, now() - interval '7 days', 10000) s
where status <> 'INVALID' group by 1
having count(*) filter (where state = 'open') >= greatest(20, 0.8 * count(*))
   and $1 = (2 * count(*) filter (where reason = '` + ledger.ReasonEqualFile + `') > count(*))
order by 1`

	oldestItemsSQL = `
select split_part(scope, ':', 1) || ':' || flow, coalesce(row_key, key), extract(epoch from now() - seen_at)::float8,
       extract(epoch from now() - dedup_window_start(record_time, seen_at))::float8
from dedup_sighting where state = 'open' and status = 'DRIFT' order by seen_at limit 10000`
)

// AskItemBacklog reads the newest events and the oldest open items.
func AskItemBacklog(ctx context.Context, q Querier, set *rules.Set) (o ItemBacklog, err error) {
	o.Unpurged = map[string]int{}
	rows, _ := q.Query(ctx, usualItemsSQL, true) // CollectRows returns the error
	o.Equal, err = pgx.CollectRows(rows, pgx.RowTo[string])
	if err != nil {
		return o, fmt.Errorf("reading open review items: %w", err)
	}

	rows, _ = q.Query(ctx, usualItemsSQL, false)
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
	const repair = "if repeats carry their own timestamp, name it in hash_ignore and run dedup config activate, which closes their items; " +
		"then decide the items that dedup review lists"
	const forEqual = "if they have an ID, dedup try TOPIC suggests it and dedup init TOPIC --id X sets it; " +
		"if they are files of an unknown format, declare their type. Then decide the items that dedup review lists"

	if len(o.Equal) > 0 {
		fs.add(Warn, areaRules, forEqual, "most recent duplicates of %s were equal files without an ID, and each has a review item", firstFew(o.Equal))
	}

	unexplained := slices.Clone(o.Usual)
	for _, scope := range slices.Sorted(maps.Keys(o.Changed)) {
		if f, found := judgeChanged(scope, o.Changed[scope], slices.Contains(o.Usual, scope)); found {
			fs = append(fs, f)
			unexplained = slices.DeleteFunc(unexplained, func(usual string) bool { return usual == scope })
		}
	}
	if len(unexplained) > 0 {
		fs.add(Warn, areaRules, repair, "most recent duplicates of %s differ from their original, and each opens a review item", firstFew(unexplained))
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

// judgeChanged names the fields in which a flow's open items differ. usual says that most of its duplicates open one.
func judgeChanged(scope string, pairs []changed.Pair, usual bool) (f Finding, found bool) {
	advice := changed.Advise(pairs)
	f = Finding{Level: Warn, Area: areaRules, Repair: advice.Remedy}
	f.Text = fmt.Sprintf("%s has open review items: in a sample, %s", scope, advice.Finding)

	switch equal := len(pairs) - advice.Copies; {
	case equal >= fewestChanged && len(pairs[0].Ignored) > 0 && len(advice.Rules) == 0:
		f.Text = fmt.Sprintf("%s has open review items: %d of a sample of %d are equal under the hash_ignore of this configuration", scope, equal, len(pairs))
		f.Repair = "run dedup config activate, unless you have: a restart closes no item. dedup status shows how many are left to compare"
	case len(advice.Fields) == 0:
		return f, false
	case len(advice.Rules) > 0:
		f.Repair += ". Then run dedup config activate, which closes the items that are equal under the rule"
	case !usual: // real changes are routine
		f.Level = OK
		f.Repair = ""
	}
	return f, true
}

func (p *checker) checkItemBacklog(ctx context.Context) {
	set, err := p.Config.Rules()
	if err != nil {
		return // reported by the topics check
	}
	o, backlogErr := AskItemBacklog(ctx, p.conn, set)
	items, sampleErr := askChangedItems(ctx, p.conn)
	if err := cmp.Or(backlogErr, sampleErr); err != nil {
		p.failed(areaGrowth, "", err)
		return
	}

	o.Changed = p.readPairs(ctx, set, items)
	p.add(o.Judge())
}
