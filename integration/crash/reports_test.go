package crash

import (
	"fmt"
	"strings"
	"time"

	"dedupledger/ledger/cold"
)

// The flow of hourly reports has window_clock: record, and its rows are purged. So the audits of
// rows and counts leave it out, and only its outputs are judged.
const (
	reportsShape = "a backlog of hourly reports"
	reportsFlow  = "reports"
	reportKey    = "report"
	reportWindow = 10 * time.Minute
)

func isReport(scope string) bool { return strings.HasSuffix(scope, ":"+reportsFlow) }

func (l *lane) reportsScope() string { return l.scope(reportsFlow) }

// reports are four windows of one key, each on any partition and with a resend. They differ, so
// a report that is taken for a duplicate is a DRIFT.
func (l *lane) reports() (ms []message) {
	l.keys++
	yesterday := time.Now().Add(-24 * time.Hour)
	for hour := range 4 {
		m := message{
			scope: l.reportsScope(), key: fmt.Sprint(reportKey, l.keys), value: fmt.Sprint("hour ", hour),
			partition: l.part(l.number(partitions)), time: yesterday.Add(time.Duration(hour) * time.Hour),
		}
		resend := m
		resend.time = m.time.Add(reportWindow - time.Second)
		ms = append(ms, m, resend)
	}
	return ms
}

// purgeReports deletes as much as the purge would if the lane had last been without lag at
// l.settled. That lag goes into purge_after.
func (l *lane) purgeReports() error {
	store := cold.PurgeStore{Ledger: l.cold}
	if err := store.CaughtUp(l.ctx, group, time.Now()); err != nil {
		return err
	}
	after := map[string]int64{l.reportsScope(): int64(time.Since(l.settled).Seconds()) + 2}
	tables, err := store.Tables(l.ctx)
	for _, t := range tables {
		if _, err := store.Purge(l.ctx, t, 0, t.Pages, after); err != nil {
			return err
		}
	}
	return err
}
