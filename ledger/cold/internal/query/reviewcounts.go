package query

import (
	"bytes"
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"dedupledger/internal/core/review"
	"dedupledger/ledger"
)

// $8: how many items to count.
var (
	openItemsSQL = ` from ` + Queue("$3") + ` d where d.state = 'open' and ` + MatchesFilter + ` and ` + IsItem("$9") + ` limit $8`
	countsSQL    = `select count(*) filter (where x.status <> 'INVALID'), count(*) filter (where x.status = 'INVALID'), count(distinct x.feed), count(x.feed)
from (select d.status, ` + itemsFeedSQL + ` as feed` + openItemsSQL + `) x`
	// PostgreSQL sends these rows in a quarter of the time that it needs to group them by PartnerSQL.
	groupedItemsSQL = `select d.status, ` + reasonSQL + `, d.scope, d.flow, d.key, ` + SenderSQL + `, ` + itemsFeedSQL +
		`, d.aliases` + openItemsSQL
)

const itemsFeedSQL = `case when ` + feedItemSQL + ` then d.feed end`

const openGapsSQL = `select count(*) from dedup_gap where acknowledged_at is null and kind not in ('skip', 'retired')`

type counted struct {
	Reason, Tenant, Partner string
	Count                   int64
	review.Kinds
}

// ReviewCounts counts the open items that match, and with groups also by partner and reason.
func (r *Reader) ReviewCounts(ctx context.Context, f *review.Filter, groups bool) (*review.Counts, error) {
	c := &review.Counts{}
	return c, r.filtered(ctx, "counting review items", f, func(ctx context.Context, s snapshot) error {
		if c.Until = f.Until; c.Until.IsZero() || c.Until.After(s.now) {
			c.Until = s.now
		}
		c.Until = c.Until.Truncate(time.Millisecond) // as the API prints it
		args, err := filterArgs(ctx, s, f, f.Since, c.Until)
		if err == nil {
			err = skipSettledMonths(ctx, s, f, args)
		}
		if err != nil {
			return err
		}
		if args = append(args, review.MaxCounted, ItemArg(f)); groups {
			err = countGroups(ctx, s, c, args)
		} else {
			err = s.tx.QueryRow(ctx, countsSQL, args...).Scan(&c.Drifts, &c.DeadLetters, &c.Feeds, &c.FeedItems)
		}
		if err != nil {
			return err
		}
		c.Capped = c.Drifts+c.DeadLetters == review.MaxCounted
		if !f.Tenants.AllTenants() {
			return nil
		}
		return s.tx.QueryRow(ctx, openGapsSQL).Scan(&c.Gaps)
	})
}

func countGroups(ctx context.Context, s snapshot, c *review.Counts, args []any) error {
	items, err := s.tx.Query(ctx, groupedItemsSQL, args...)
	if err != nil {
		return err
	}
	defer items.Close()
	counts := map[counted]*counted{}
	feeds := map[string]bool{}
	var rows []*counted
	for items.Next() {
		// All columns are text, and Scan is slower.
		v := items.RawValues()
		if string(v[0]) == ledger.Invalid.String() {
			c.DeadLetters++
		} else {
			c.Drifts++
		}
		if v[6] != nil {
			feeds[string(v[6])] = true
			c.FeedItems++
		}
		tenant, _, _ := bytes.Cut(v[2], []byte(":"))
		item := &ledger.RecordEvent{Flow: string(v[3]), Key: string(v[4]), Sender: string(v[5]), Aliases: string(v[7])}
		partner := review.PartnerOf(item)
		row := counts[counted{Reason: string(v[1]), Tenant: string(tenant), Partner: partner}]
		if row == nil {
			row = &counted{Reason: string(v[1]), Tenant: string(tenant), Partner: partner}
			counts[*row], rows = row, append(rows, row)
		}
		row.Count++
		row.Add(item)
	}
	c.Feeds = int64(len(feeds))
	c.Reasons, c.Partners = grouped(rows, true), grouped(rows, false)
	c.PartnerCount, c.Partners = int64(len(c.Partners)), c.Partners[:min(len(c.Partners), review.MaxGroups)]
	return items.Err()
}

// grouped sums rows by reason or by partner, the largest group first.
func grouped(rows []*counted, byReason bool) []review.Group {
	// A partner's first row then has its most frequent reason.
	slices.SortFunc(rows, func(a, b *counted) int { return cmp.Or(cmp.Compare(b.Count, a.Count), cmp.Compare(a.Reason, b.Reason)) })
	groups := map[review.Group]review.Group{}
	for _, row := range rows {
		id := review.Group{Tenant: row.Tenant, Partner: row.Partner}
		if byReason {
			id = review.Group{Reason: row.Reason}
		}
		sum, known := groups[id]
		if !known {
			sum = review.Group{Tenant: id.Tenant, Partner: id.Partner, Reason: row.Reason}
		}
		sum.Count += row.Count
		sum.Documents = sum.Documents || row.Documents
		sum.Payments = sum.Payments || row.Payments
		groups[id] = sum
	}
	return slices.SortedFunc(maps.Values(groups), func(a, b review.Group) int {
		return cmp.Or(cmp.Compare(b.Count, a.Count), cmp.Compare(a.Tenant, b.Tenant), cmp.Compare(a.Partner, b.Partner), cmp.Compare(a.Reason, b.Reason))
	})
}
