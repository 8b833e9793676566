package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"dedupledger/internal/base/wait"
	"dedupledger/internal/dev/rig"
)

const stepLimit = 15 * time.Minute

// step does what jobs.txt cannot say with a command.
func (h *hub) step(ctx context.Context, name string) error {
	ctx, cancel := context.WithTimeout(ctx, stepLimit)
	defer cancel()

	switch name {
	case "filter the backlog":
		return h.filterBacklog(ctx)
	case "save the items":
		return h.saveItems(ctx)
	case "add the past":
		return h.addPast(ctx)
	case "await the sums":
		return h.await(ctx, "select count(distinct day) >= 30 from dedup_day")
	case "idle for five seconds":
		return wait.For(ctx, 5*time.Second)
	case "await the replays":
		return h.await(ctx, "select not exists (select from dedup_replay where state = 'running')")
	case "analyze":
		_, err := h.DB.Exec(ctx, "vacuum analyze")
		return err
	case "stop the filter":
		return h.stopFilter(ctx)
	case "give the orders tenants":
		return h.giveOrdersTenants()
	case "replace the raw topics":
		return h.replaceRawTopics(ctx)
	}
	return fmt.Errorf("there is no step %q", name)
}

func (h *hub) await(ctx context.Context, condition string) error {
	return rig.Until(ctx, func() (done bool, err error) {
		err = h.DB.QueryRow(ctx, condition).Scan(&done)
		return done, errors.Join(err, h.Process.Ended())
	})
}

func (h *hub) filterBacklog(ctx context.Context) error {
	if err := h.Start("run"); err != nil {
		return err
	}
	_, err := h.Counting(int64(h.tenants*h.records)).Watch(ctx, h.Process)
	return err
}

// saveItems spares the minute for which a new item waits.
func (h *hub) saveItems(ctx context.Context) error {
	if _, err := h.DB.Exec(ctx, "update dedup_unsaved set due_at = now()"); err != nil {
		return err
	}
	return h.await(ctx, "select not exists (select from dedup_unsaved)")
}

// pastMonth is old enough for the archive.
func pastMonth() time.Time {
	now := time.Now().UTC()
	return time.Date(now.Year(), now.Month()-16, 1, 0, 0, 0, 0, time.UTC)
}

// The filter cannot write the past. So half of its rows are copied into an old month, and its
// counts into four hours of each of the last 30 days. Without its lease, the daily sums are due.
const pastSQL = `
create temporary table past as select * from dedup_ledger where h % 2 = 0;
update past set first_seen_at = month + (now() - first_seen_at), last_seen_at = month + interval '1 day',
                expires_at = month + interval '20 days', window_end = null,
                origin_topic = '01000000-0000-0000-0000-000000000000'
from (select current_setting('bench.month')::timestamptz as month) old;
insert into dedup_ledger select * from past;
insert into dedup_hour (scope, hour, status, count, bytes)
select scope, hour - n * interval '6 hours', status, count, bytes from dedup_hour, generate_series(1, 124) n;
delete from dedup_lease where name like '%sum%'`

func (h *hub) addPast(ctx context.Context) error {
	const prepare = "select set_config('bench.month', $1::timestamptz::text, false), dedup_month($1)"
	if _, err := h.DB.Exec(ctx, prepare, pastMonth()); err != nil {
		return err
	}
	_, err := h.DB.Exec(ctx, pastSQL)
	return err
}

// stopFilter also empties the consumer group, as the commands for a stopped hub require.
func (h *hub) stopFilter(ctx context.Context) error {
	if _, err := h.Program.Command(ctx, "run", "--leave", fmt.Sprint(h.Process.PID())); err != nil {
		return err
	}
	used, err := rig.CPUOf(h.Process.PID())
	if err != nil {
		return err
	}
	server := h.Process
	h.Process = nil
	h.endedCPU += used
	return server.Terminate(ctx)
}

func (h *hub) giveOrdersTenants() error {
	text, err := os.ReadFile(h.Program.Config)
	if err != nil {
		return err
	}
	text = regexp.MustCompile(`tenant: "?none"?`).ReplaceAll(text, []byte("tenant: /tenant"))
	return os.WriteFile(h.Program.Config, text, 0o600)
}

// replaceRawTopics gives the raw and intake topics new IDs, as a failover does.
func (h *hub) replaceRawTopics(ctx context.Context) error {
	names, err := h.Topics(ctx)
	if err != nil {
		return err
	}
	names = slices.DeleteFunc(names, func(name string) bool { return !strings.Contains(name, "raw-ingest.") })

	admin := h.stage.Admin
	if _, err := admin.DeleteTopics(ctx, names...); err != nil {
		return err
	}
	for _, name := range names {
		// The broker answers before it has deleted the old topic.
		err := rig.Until(ctx, func() (bool, error) {
			_, err := admin.CreateTopic(ctx, 2, 1, nil, name)
			return err == nil, nil
		})
		if err != nil {
			return fmt.Errorf("creating %s again: %w", name, err)
		}
	}
	return nil
}
