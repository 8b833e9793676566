package doctor

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"dedupledger/ledger"
)

const areaMonths = "months"

// headroom is how soon a missing month must be needed to count as a failure.
const headroom = 35

// Months are the partitions that are attached, by table.
type Months struct {
	Now      time.Time // PostgreSQL's clock
	Attached map[string]bool
	Pending  []string // whose detaching was interrupted
}

const monthsSQL = `
select i.inhrelid::regclass::text, i.inhdetachpending from pg_inherits i
where i.inhparent in ('public.dedup_ledger'::regclass, 'public.dedup_sighting'::regclass, 'public.dedup_pack'::regclass)`

// AskMonths lists the partitions.
func AskMonths(ctx context.Context, q Querier) (Months, error) {
	m := Months{Attached: map[string]bool{}}
	if err := q.QueryRow(ctx, "select clock_timestamp()").Scan(&m.Now); err != nil {
		return Months{}, fmt.Errorf("reading PostgreSQL's clock: %w", err)
	}
	rows, _ := q.Query(ctx, monthsSQL) // ForEachRow returns the error
	var table string
	var pending bool
	_, err := pgx.ForEachRow(rows, []any{&table, &pending}, func() error {
		if pending {
			m.Pending = append(m.Pending, table)
			return nil
		}
		m.Attached[table] = true
		return nil
	})
	if err != nil {
		return Months{}, fmt.Errorf("listing the months: %w", err)
	}
	return m, nil
}

// Judge reports missing and half-detached partitions. ahead is months.ahead.
func (m *Months) Judge(ahead int) (fs Findings) {
	for _, table := range m.Pending {
		fs.add(Fail, areaMonths, fmt.Sprintf("alter table %s detach partition %s finalize", parent(table), table), "detaching %s was interrupted: no other month can be detached until it is finished", table)
	}
	now := m.Now.UTC()
	first := time.Date(now.Year(), now.Month(), 1, 0, 0, 0, 0, time.UTC)
	last := first
	hole := false
	for i := 0; i <= ahead; i++ {
		month := first.AddDate(0, i, 0)
		whole := true
		for _, kind := range []string{"ledger", "sighting", "pack"} {
			if name := "dedup_" + kind + month.Format("_2006_01"); !m.Attached[name] {
				whole = false
				fs.add(m.level(i, month), areaMonths, "dedup migrate up", "%s is missing: the first registration in that month will wait while it is created", name)
			}
		}
		if hole = hole || !whole; !hole {
			last = month
		}
	}
	return fs.orOK(areaMonths, "%s ... %s", first.Format("2006-01"), last.Format("2006-01"))
}

// level is a failure where the month is needed within the headroom.
func (m *Months) level(ahead int, month time.Time) Level {
	if ahead == 0 || month.Sub(m.Now) < headroom*24*time.Hour {
		return Fail
	}
	return Warn
}

func parent(month string) string { return month[:max(0, len(month)-len("_2006_01"))] }

// checkMonthIndexes reports a setting of "all" that has no effect yet: only `dedup months ensure` builds indexes.
func (p *checker) checkMonthIndexes(ctx context.Context) {
	c := &p.Config.Months
	if c.PrefixIndex != "all" && c.PayloadIndex != "all" {
		return
	}
	months, err := p.tiers.Months(ctx)
	if err != nil {
		p.failed(areaMonths, "", err)
		return
	}
	var fs Findings
	check := func(setting, value string, has func(ledger.Month) bool) {
		var lacking []string
		for _, m := range months {
			if (m.State == ledger.MonthCurrent || m.State == ledger.MonthClosed) && !has(m) {
				lacking = append(lacking, m.Name)
			}
		}
		if value == "all" && len(lacking) > 0 {
			fs.add(Warn, areaMonths, "run dedup months ensure as the schema owner, with this configuration",
				"%s is all, but that index is missing in %s, up to %s", setting, counted(len(lacking), "month"), lacking[len(lacking)-1])
		}
	}
	check("months.prefix_index", c.PrefixIndex, func(m ledger.Month) bool { return m.PrefixIndex == ledger.IndexValid })
	check("months.payload_index", c.PayloadIndex, func(m ledger.Month) bool { return m.PayloadIndex == "btree" })
	p.add(fs)
}
