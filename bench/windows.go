package main

import (
	"context"
	"fmt"
	"os"
	"slices"

	"github.com/jackc/pgx/v5"
)

// windowLane is one way to filter the topic. Its rate is compared with that of the lane before.
type windowLane struct {
	name, settings string
	expired        bool // the ledger starts with as many expired rows as there are messages
	purges         bool
}

const expiredRowsSQL = `
with s as (insert into dedup_scope (scope) values ('expired:rows')),
c as (insert into dedup_caught_up (group_name, caught_up_at) values ($2, now()))
insert into dedup_ledger (h, first_seen_at, last_seen_at, expires_at, window_end, origin_gate, scope, key, payload_sha256, hash_mode, flow)
select hashint8extended(i, 0), t, t, t + interval '1s', t + interval '1s', 3, 'expired:rows', 'key-' || i, sha256(int8send(i)), 'raw', 'rows'
from generate_series(1, $1::bigint) i, lateral (select now() - interval '1 minute' as t) x`

// runWindows compares window_clock: record with ledger, and a filter beside a purge with one alone.
func (s *stage) runWindows(ctx context.Context) error {
	if err := s.fill(ctx); err != nil {
		return err
	}
	defer s.dropTopics(context.WithoutCancel(ctx), s.raw)
	lanes := []windowLane{
		{name: "ledger", settings: "window_clock: ledger"},
		{name: "record", settings: "window_clock: record"},
		{name: "record, expired rows", settings: "window_clock: record", expired: true},
		{name: "record, purging them", settings: "window_clock: record, purge_after: 1s", expired: true, purges: true},
	}
	rates := make([][]float64, len(lanes))
	for n := range s.o.repeat {
		for i, lane := range lanes {
			rate, err := s.measureWindows(ctx, lane, fmt.Sprintf("w%d-%d", n, i))
			if err != nil {
				return fmt.Errorf("%s: %w", lane.name, err)
			}
			rates[i] = append(rates[i], rate)
		}
	}
	middle := func(i int) float64 { return slices.Sorted(slices.Values(rates[i]))[s.o.repeat/2] }
	for i, lane := range lanes {
		ratio := ""
		if i%2 == 1 {
			ratio = fmt.Sprintf("  %.2f of that", middle(i)/middle(i-1))
		}
		fmt.Fprintf(os.Stdout, "%-22s %7.0f records/s%s\n", lane.name, middle(i), ratio)
	}
	return nil
}

func (s *stage) measureWindows(ctx context.Context, lane windowLane, name string) (perSecond float64, err error) {
	set, err := s.prepare(ctx, name, s.create)
	if err != nil {
		return 0, err
	}
	defer s.dropTopics(context.WithoutCancel(ctx), set.outputs...)
	defer s.drop(ctx, set.db)
	text, err := os.ReadFile(set.config)
	if err == nil {
		err = os.WriteFile(set.config, fmt.Appendf(text, "flows: [{match: \"*:*\", %s}]\n", lane.settings), 0o600)
	}
	if err == nil && lane.expired {
		err = addExpiredRows(ctx, set, lane.purges, s.o.messages)
	}
	if err != nil {
		return 0, err
	}
	s.checkpoint(ctx)
	f, err := s.drainWith(ctx, set.group, set.program, set.log, "run")
	if err != nil {
		return 0, err
	}
	var left int64
	if err := onDatabase(ctx, set.db.AdminURL, func(c *pgx.Conn) error {
		return c.QueryRow(ctx, `select count(*) from dedup_ledger where scope = 'expired:rows'`).Scan(&left)
	}); err != nil {
		return 0, err
	}
	say("%-22s %8.0f msg/s, %d expired rows left", lane.name, f.PerSecond, left)
	return f.PerSecond, s.checkAccounts(ctx, set.db, s.o.messages)
}

// addExpiredRows first activates the rules, which a ledger with rows must have.
func addExpiredRows(ctx context.Context, set *setting, purges bool, rows int64) error {
	if out, err := set.program.Cmd(ctx, "config", "activate", "--reason", "benchmark").CombinedOutput(); err != nil {
		return fmt.Errorf("activating the rules: %w: %s", err, out)
	}
	return onDatabase(ctx, set.db.AdminURL, func(c *pgx.Conn) error {
		if _, err := c.Exec(ctx, `select dedup_month_1(now() - interval '1 minute'), dedup_payload_tree_1(now()) where $1`, purges); err != nil {
			return err
		}
		_, err := c.Exec(ctx, expiredRowsSQL, rows, set.group)
		return err
	})
}
