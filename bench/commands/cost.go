package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/prometheus/procfs"

	"dedupledger/internal/dev/rig"
)

// cost is what one run of a job has used.
type cost struct {
	dedup      time.Duration // the command and the server
	postgres   time.Duration
	pages      int64 // that PostgreSQL's statements have read, from memory or disk
	output     string
	statements string // those that read most
}

func (c cost) cpu() time.Duration { return c.dedup + c.postgres }

const statementsSQL = `
select coalesce(sum(pages), 0)::bigint, coalesce(string_agg(line, E'\n' order by rank) filter (where rank <= 3), '')
from (select pages, row_number() over (order by pages desc) as rank,
             format('  %s pages, %s calls, %s ms: %s', pages, calls, round(total_exec_time),
                    left(regexp_replace(query, '\s+', ' ', 'g'), 400)) as line
      from pg_stat_statements, lateral (select shared_blks_hit + shared_blks_read as pages) read
      where userid <> current_user::regrole) statements`

// measure returns the least cost of a job's runs, because the server's background jobs add to some.
func (h *hub) measure(ctx context.Context, j job) (least cost, err error) {
	words, err := h.expand(ctx, j.words)
	if err != nil {
		return least, err
	}
	for run := range j.runs {
		c, err := h.measureOnce(ctx, words, j.fails)
		if err != nil {
			return least, fmt.Errorf("%s: %w", h.ID, err)
		}
		if !strings.Contains(c.output, j.want) {
			return least, fmt.Errorf("%s: the output lacks %q: %.1000s", h.ID, j.want, c.output)
		}

		if run == 0 {
			least = c
		}
		if c.cpu() < least.cpu() {
			least.dedup = c.dedup
			least.postgres = c.postgres
		}
		if c.pages < least.pages {
			least.pages = c.pages
			least.statements = c.statements
		}
	}
	return least, nil
}

func (h *hub) measureOnce(ctx context.Context, words []string, fails bool) (c cost, err error) {
	if _, err := h.DB.Exec(ctx, "select pg_stat_statements_reset()"); err != nil {
		return c, err
	}
	before, err := h.used()
	if err != nil {
		return c, err
	}
	c.output, err = h.call(ctx, words)
	if fails {
		err = expectFailure(err)
	}
	if err != nil {
		return c, err
	}
	after, err := h.used()
	if err != nil {
		return c, err
	}

	c.dedup = after.dedup - before.dedup
	c.postgres = max(0, after.postgres-before.postgres)
	err = h.DB.QueryRow(ctx, statementsSQL).Scan(&c.pages, &c.statements)
	return c, err
}

// used returns the CPU time of the hub's processes so far.
func (h *hub) used() (c cost, err error) {
	if h.Process != nil {
		c.dedup, err = rig.CPUOf(h.Process.PID())
		if err != nil {
			return c, err
		}
	}
	c.dedup += h.endedCPU
	c.postgres, err = siblingsCPU(int(h.DB.PgConn().PID()))
	return c, err
}

// siblingsCPU returns the CPU time of all other processes of a backend's server, ended ones included.
func siblingsCPU(backend int) (time.Duration, error) {
	own, err := statOf(backend)
	if err != nil {
		return 0, fmt.Errorf("PostgreSQL must be a native process: %w", err)
	}
	for {
		ended, err := endedChildrenCPU(own.PPID)
		if err != nil {
			return 0, err
		}
		running, err := rig.DescendantsCPU(own.PPID)
		if err != nil {
			return 0, err
		}
		ours, err := rig.CPUOf(backend)
		if err != nil {
			return 0, err
		}

		// A process that has ended meanwhile may be in neither sum.
		if again, err := endedChildrenCPU(own.PPID); err != nil || again == ended {
			return ended + running - ours, err
		}
	}
}

func endedChildrenCPU(pid int) (time.Duration, error) {
	const tick = 10 * time.Millisecond // USER_HZ is 100 on every Linux
	stat, err := statOf(pid)
	return time.Duration(stat.CUTime+stat.CSTime) * tick, err
}

func statOf(pid int) (procfs.ProcStat, error) {
	p, err := procfs.NewProc(pid)
	if err != nil {
		return procfs.ProcStat{}, err
	}
	return p.Stat()
}
