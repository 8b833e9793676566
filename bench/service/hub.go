package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/prometheus/procfs"

	"dedupledger/bench/traffic"
	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/dev/released"
	"dedupledger/internal/dev/rig"
)

// hub is `dedup serve` of one build, with the preset and a ledger of its own.
type hub struct {
	name     string
	program  rig.Program
	database *devservices.Database
	admin    *pgx.Conn
	server   *rig.Process

	attempts atomic.Int64 // one for each request, and for each item of a batch
}

// buildOf returns the program that name stands for: a path, or a commit, which it compiles.
func (s *stage) buildOf(ctx context.Context, name string) (path string, err error) {
	if info, err := os.Stat(name); err == nil && !info.IsDir() {
		return filepath.Abs(name)
	}

	say("building %s", name)
	source, err := os.MkdirTemp(s.dir, "source-")
	if err != nil {
		return "", err
	}
	if err := (released.Release{Version: name, Commit: name}).Unpack(ctx, source); err != nil {
		return "", err
	}
	path = filepath.Join(source, "dedup")
	return path, released.Build(ctx, source, path)
}

// start installs and serves the nth hub of a run. Call stop even if it fails.
func (h *hub) start(ctx context.Context, s *stage, n int) (err error) {
	name := fmt.Sprintf("bench_hub_%d_%d", os.Getpid(), n)
	if h.database, err = s.createDatabase(ctx, name); err != nil {
		return err
	}
	if h.admin, err = pgx.Connect(ctx, h.database.AdminURL); err != nil {
		return fmt.Errorf("opening PostgreSQL: %w", err)
	}

	config := rig.Config{
		ID: s.id, Brokers: s.services.KafkaBrokers, Redis: []string{s.services.RedisAddr}, Postgres: h.database.AppURL,
		Partitions: traffic.Partitions, Settings: rig.Settings{"preset": "hub"}, Flows: `- {match: "*:keys", entry: api}`,
	}
	h.program.Config = filepath.Join(s.dir, name+".yaml")
	if err := config.Write(h.program.Config); err != nil {
		return err
	}
	if err := h.program.Migrate(ctx, h.database.OwnerURL); err != nil {
		return err
	}

	if h.server, err = h.program.Serve(filepath.Join(s.dir, name+".log"), "serve"); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, readyWithin)
	defer cancel()
	return h.server.Ready(ctx)
}

func (h *hub) stop(ctx context.Context) (err error) {
	if h.server != nil {
		err = h.server.Kill()
	}
	if h.admin != nil {
		err = errors.Join(err, h.admin.Close(ctx))
	}
	if h.database != nil {
		err = errors.Join(err, h.database.Drop(ctx))
	}
	return err
}

// awaitCounts waits until PostgreSQL has counted every request exactly once.
func (h *hub) awaitCounts(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, answerWithin)
	defer cancel()

	var counted int64
	err := rig.Until(ctx, func() (bool, error) {
		err := h.admin.QueryRow(ctx, `select sum(count) from dedup_hour`).Scan(&counted)
		return counted == h.attempts.Load(), err
	})
	if err != nil {
		return fmt.Errorf("%s has counted %d of %d requests: %w", h.name, counted, h.attempts.Load(), err)
	}
	return nil
}

// usage is what a hub has used so far.
type usage struct {
	server   time.Duration
	backends map[int]time.Duration // by process ID; empty unless PostgreSQL is a native process
	cached   float64               // answers from Redis
}

func (h *hub) usage(ctx context.Context) (u usage, err error) {
	const backends = `select array(select pid from pg_stat_activity where datname = current_database() and usename = 'dedup_app')`
	var pids []int
	if err := h.admin.QueryRow(ctx, backends).Scan(&pids); err != nil {
		return u, fmt.Errorf("listing PostgreSQL's backends: %w", err)
	}

	u.backends = map[int]time.Duration{}
	for _, pid := range pids {
		if used, err := rig.CPUOf(pid); err == nil && isPostgres(pid) {
			u.backends[pid] = used
		}
	}

	if u.server, err = rig.CPUOf(h.server.PID()); err != nil {
		return u, err
	}
	u.cached, err = h.server.Metric(ctx, "dedup_hot_repeats_total", `outcome="answered"`)
	return u, err
}

func isPostgres(pid int) bool {
	process, err := procfs.NewProc(pid)
	if err != nil {
		return false
	}
	name, err := process.Comm()
	return err == nil && name == "postgres"
}
