package archive

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
)

// Month is a UTC month, such as 2019-03.
type Month string

const monthLayout = "2006-01"

// ParseMonth validates text.
func ParseMonth(text string) (Month, error) {
	if _, err := time.Parse(monthLayout, text); err != nil {
		return "", errors.New("write a month such as 2019-03")
	}
	return Month(text), nil
}

func monthOf(t time.Time) Month { return Month(t.UTC().Format(monthLayout)) }

func (m Month) start() time.Time {
	t, _ := time.Parse(monthLayout, string(m)) // validated where it was read
	return t
}

func (m Month) end() time.Time { return m.start().AddDate(0, 1, 0) }

func (m Month) table(kind string) string {
	return "dedup_" + kind + "_" + strings.Replace(string(m), "-", "_", 1)
}

// tablePack names the partitions whose events the archive stores as sightings.
const tablePack = "pack"

func (m Month) tables() []string {
	return []string{m.table(kindLedger), m.table(kindSighting), m.table(tablePack)}
}

func (m Month) partitions() string { return strings.Join(m.tables(), ", ") }

// contains is the SQL condition that a column lies in the month.
func (m Month) contains(column string) string {
	return fmt.Sprintf("%s >= '%s' and %[1]s < '%[3]s'", column, m.start().Format(time.RFC3339), m.end().Format(time.RFC3339))
}

// Due is a month that is still in PostgreSQL although months.keep has passed.
type Due struct {
	Month   Month
	Seconds float64 // since it became due
}

const dueSQL = `
select to_char(month, 'YYYY-MM'), seconds from (
    select to_date(substring(inhrelid::regclass::text from '^dedup_ledger_(\d{4}_\d\d)$'), 'YYYY_MM') as month
    from pg_inherits where inhparent = 'dedup_ledger'::regclass) m,
lateral (select extract(epoch from (now() at time zone 'UTC') - (month + make_interval(months => $1::int + 1)))::float8 as seconds) s
where seconds >= 0 order by 1`

// DueMonths lists the online months that ended at least keep months ago, oldest first.
func DueMonths(ctx context.Context, db DB, keep int) ([]Due, error) {
	return collect(ctx, db, pgx.RowToStructByPos[Due], dueSQL, keep)
}

// onlineMonths lists the months in PostgreSQL, including partitions that were detached by hand.
func (a *Archive) onlineMonths(ctx context.Context) ([]Month, error) {
	return collect(ctx, a.Conn, pgx.RowTo[Month], `select replace(right(relname, 7), '_', '-') from pg_class
		where relnamespace = 'public'::regnamespace and relkind = 'r' and relname ~ '^dedup_ledger_\d{4}_\d\d$' order by 1`)
}
