package query

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"dedupledger/internal/review"
	"dedupledger/ledger"
)

// $8: whether to tell partners apart; $9: how many items to count.
var countsSQL = `
select x.status, x.reason, x.tenant, x.partner, count(*)
from (select d.status, coalesce(` + reasonSQL + `, '') as reason, case when $8 then split_part(d.scope, ':', 1) else '' end as tenant,
             case when $8 then ` + PartnerSQL + ` else '' end as partner
      from dedup_sighting d where d.state = 'open' and ` + MatchesFilter + ` limit $9) x
group by 1, 2, 3, 4`

const openGapsSQL = `select count(*) from dedup_gap where acknowledged_at is null and kind not in ('skip', 'retired')`

type counted struct {
	Status, Reason, Tenant, Partner string
	Count                           int64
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
		if err != nil {
			return err
		}
		rows, err := collect(ctx, s, pgx.RowToStructByPos[counted], countsSQL, append(args, groups, review.MaxCounted)...)
		if err != nil {
			return err
		}
		for _, row := range rows {
			if row.Status == ledger.Invalid.String() {
				c.DeadLetters += row.Count
			} else {
				c.Drifts += row.Count
			}
		}
		c.Capped = c.Drifts+c.DeadLetters == review.MaxCounted
		if groups {
			c.Reasons, c.Partners = grouped(rows, true), grouped(rows, false)
			c.PartnerCount, c.Partners = int64(len(c.Partners)), c.Partners[:min(len(c.Partners), review.MaxGroups)]
		}
		if !f.Tenants.AllTenants() {
			return nil
		}
		return s.tx.QueryRow(ctx, openGapsSQL).Scan(&c.Gaps)
	})
}

// grouped sums rows by reason or by partner, the largest group first.
func grouped(rows []counted, byReason bool) []review.Group {
	// A partner's first row then has its most frequent reason.
	slices.SortFunc(rows, func(a, b counted) int { return cmp.Or(cmp.Compare(b.Count, a.Count), cmp.Compare(a.Reason, b.Reason)) })
	groups := map[review.Group]review.Group{}
	for _, row := range rows {
		id := review.Group{Tenant: row.Tenant, Partner: row.Partner}
		if byReason {
			id = review.Group{Reason: row.Reason}
		}
		sum := groups[id]
		groups[id] = review.Group{Tenant: id.Tenant, Partner: id.Partner, Reason: cmp.Or(sum.Reason, row.Reason), Count: sum.Count + row.Count}
	}
	return slices.SortedFunc(maps.Values(groups), func(a, b review.Group) int {
		return cmp.Or(cmp.Compare(b.Count, a.Count), cmp.Compare(a.Tenant, b.Tenant), cmp.Compare(a.Partner, b.Partner), cmp.Compare(a.Reason, b.Reason))
	})
}
