package doctor

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/keys/rules"
)

const (
	areaWindows = "windows"
	areaGrowth  = "growth"

	bytesPerRecord = 340 // a row or an event, with its indexes
	notableGrowth  = 1e9 // bytes a month
	notableDelay   = 6 * time.Hour
)

// Windows is what the ledger shows about its growth.
type Windows struct {
	// Monthly is the growth in bytes, at the last week's rate, of the flows without purge_after.
	Monthly float64
	Short   []string // those of them with a window under a day
	// Waiting lists the consumer groups whose lag has held back the purge for long.
	Waiting []string
	// Bloom means that a flow is purged while a large current month has a bloom index.
	Bloom bool
}

const (
	// A ledger younger than a day counts as a day old, or a first backlog would look like a flood.
	growthSQL = `
select scope, sum(count)::float8 * 30 * 86400 / greatest(86400, extract(epoch from now() - min(min(hour)) over ()))::float8
from dedup_hour where hour > now() - interval '7 days' group by scope order by scope`

	bloomSQL = `
select exists (select from pg_index where pg_relation_size(indrelid) > 64 << 20
               and indexrelid = to_regclass('dedup_ledger' || to_char(now() at time zone 'UTC', '_YYYY_MM') || '_payload_bloom'))`

	waitingSQL = `
select distinct p.group_name from dedup_filtered_positions() p left join dedup_caught_up c using (group_name)
where coalesce(c.caught_up_at, (select min(hour) from dedup_hour), now()) < now() - make_interval(secs => $1) order by 1`
)

// AskWindows reads the hourly counts.
func AskWindows(ctx context.Context, q Querier, set *rules.Set) (Windows, error) {
	var w Windows
	var account string
	var number float64
	rows, _ := q.Query(ctx, growthSQL) // ForEachRow returns the error
	_, err := pgx.ForEachRow(rows, []any{&account, &number}, func() error {
		flow, known := set.Flow(account)
		if !known || flow.PurgeAfter == 0 {
			w.Monthly += number * bytesPerRecord
		}
		if known && flow.PurgeAfter == 0 && flow.Decide("").Window < setting.Day {
			w.Short = append(w.Short, account)
		}
		return nil
	})
	if err == nil && set.Purges() {
		rows, _ = q.Query(ctx, waitingSQL, notableDelay.Seconds())
		w.Waiting, err = pgx.CollectRows(rows, pgx.RowTo[string])
	}
	if err == nil && set.Purges() {
		err = q.QueryRow(ctx, bloomSQL).Scan(&w.Bloom)
	}
	if err != nil {
		return w, fmt.Errorf("reading the ledger's growth: %w", err)
	}
	return w, nil
}

// Judge warns of a ledger that only grows.
func (w *Windows) Judge(archived bool) (fs Findings) {
	if len(w.Waiting) > 0 {
		fs.add(Warn, areaGrowth, "run each group's filter with purge_after set, clear its lag, or retire its topics with dedup topics retire",
			"nothing new is purged: group %s has not been seen without lag for %s", firstFew(w.Waiting), days(notableDelay))
	}
	if w.Bloom {
		fs.add(Warn, areaGrowth, "run dedup months ensure as the schema owner, with this configuration",
			"this month has a payload bloom index: registrations into purged pages are several times slower")
	}
	if archived || w.Monthly == 0 {
		return fs
	}
	level, repair := OK, ""
	if w.Monthly >= notableGrowth || len(w.Short) > 0 {
		level, repair = Warn, "set purge_after for the flows, or configure an archive; see docs/engineer/how-long-keys-are-kept.md"
	}
	rate := fmt.Sprintf("%.1f GB", w.Monthly/1e9)
	if w.Monthly < 1e9 {
		rate = fmt.Sprintf("%.1f MB", w.Monthly/1e6)
	}
	fs.add(level, areaGrowth, repair, "the ledger grows by about %s a month: neither an archive nor purge_after removes its expired rows", rate)
	return fs
}

func firstFew(names []string) string {
	const shown = 3
	if len(names) > shown {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:shown], ", "), len(names)-shown)
	}
	return strings.Join(names, ", ")
}

func (p *checker) checkWindows(ctx context.Context) {
	set, err := p.Config.Rules()
	if err != nil {
		return // reported by the topics check
	}
	if w, err := AskWindows(ctx, p.conn, set); err != nil {
		p.failed(areaWindows, "", err)
	} else {
		p.add(w.Judge(p.Config.Archive.Dir != "" || p.Config.Archive.S3.Bucket != ""))
	}
}
