package query

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"dedupledger/ledger"
)

// hoursPage reads one page of counts. A statement sums all of its range before its limit applies,
// so the range starts small and doubles until the page is full. All pages together then read each
// count a few times, however many there are.
type hoursPage struct {
	*pager
	snapshot snapshot
	names    []string // nil for all tenants
	flow     string
	by       ledger.By
	items    []ledger.Hour // one more than the limit shows that a page follows
}

func (p *hoursPage) isFull() bool { return len(p.items) > p.limit }

func (p *hoursPage) fill(ctx context.Context) error {
	from := micro(p.Since)
	end := micro(p.Till)
	if p.begun {
		if err := p.finishPeriod(ctx); err != nil {
			return err
		}
		from = following(micro(p.At), p.by)
	}

	for periods := 1; from.Before(end) && !p.isFull(); periods *= 2 {
		till := from
		for n := 0; n < periods && till.Before(end); n++ {
			till = following(till, p.by)
		}
		if err := p.read(ctx, p.names, from, till); err != nil {
			return err
		}
		from = till
	}
	return nil
}

// finishPeriod reads the period in which the last page has ended, from that page's last tenant on.
func (p *hoursPage) finishPeriod(ctx context.Context) error {
	first := ledger.Tenant(p.key(0)) + ":"
	for size := p.limit + 2; !p.isFull(); size *= 2 {
		names, err := p.tenantsFrom(ctx, first, size)
		if err != nil || len(names) == 0 {
			return err
		}
		if err := p.read(ctx, names, micro(p.At), following(micro(p.At), p.by)); err != nil || len(names) < size {
			return err
		}
		first = names[size-1] + ";"
	}
	return nil
}

// tenantsFrom lists the caller's tenants from a scope on. They sort as their scopes do, in which a-b comes before a.
func (p *hoursPage) tenantsFrom(ctx context.Context, scope string, limit int) ([]string, error) {
	if p.names == nil {
		return collect(ctx, p.snapshot, pgx.RowTo[string], tenantsSQL, scope, limit)
	}
	names := slices.DeleteFunc(slices.Clone(p.names), func(name string) bool { return name+":" < scope })
	slices.SortFunc(names, func(a, b string) int { return strings.Compare(a+":", b+":") })
	return names[:min(limit, len(names))], nil
}

func (p *hoursPage) read(ctx context.Context, names []string, from, till time.Time) error {
	var after any
	if p.begun {
		after = micro(p.At)
	}
	more, err := collect(ctx, p.snapshot, readHour, hoursSQL, names, OrNull(p.flow), string(p.by), from, till, after, p.key(0), p.limit+1-len(p.items))
	p.items = append(p.items, more...)
	return err
}
