package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/redis/go-redis/v9"
	"github.com/sethvargo/go-retry"
	"github.com/twmb/franz-go/pkg/kerr"

	"dedupledger/bench/traffic"
	"dedupledger/internal/base/wait"
	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/dev/rig"
)

// readyWithin bounds the start of `dedup serve`.
const readyWithin = time.Minute

// stage is the servers, a hub that serves, and what bare round trips need.
type stage struct {
	*rig.Stage
	hub   *rig.Hub
	child *rig.Process // the hub's dedup serve
	sent  int64        // messages of earlier backlogs, so that the next has new keys

	bare    *rig.Process
	http    *http.Client
	wires   wires
	pool    *pgxpool.Pool
	redis   *redis.Client
	newRate float64 // of the batch phase
}

// open serves the stage's program. Call close even if it fails.
func (s *stage) open(ctx context.Context) (err error) {
	if os.Getenv(devservices.EnvPostgres) == "" {
		if err := s.StartPostgres(ctx, "shared_buffers=1GB", "wal_buffers=64MB"); err != nil {
			return err
		}
	}
	if err := s.awaitCoordinator(ctx); err != nil {
		return err
	}
	s.hub, err = s.serve(ctx, "service", s.Dedup, `flows: [{match: "acme:fast*", entry: api, durability: fast}]`)
	if err != nil {
		return err
	}
	s.child = s.hub.Process

	s.pool, err = pgxpool.New(ctx, s.hub.Database.AdminURL)
	if err != nil {
		return fmt.Errorf("opening PostgreSQL: %w", err)
	}
	s.redis = redis.NewClient(&redis.Options{Addr: s.Services.RedisAddr})
	return errors.Join(s.prepare(ctx), s.startBare(ctx))
}

// prepare makes what the bare round trips touch.
func (s *stage) prepare(ctx context.Context) error {
	if _, err := s.pool.Exec(ctx, "create table bare (n text, at timestamptz)"); err != nil {
		return fmt.Errorf("making a bare table: %w", err)
	}
	if err := s.redis.Set(ctx, bareKey, strings.Repeat("x", 120), time.Hour).Err(); err != nil {
		return fmt.Errorf("setting a bare key: %w", err)
	}
	return nil
}

// awaitCoordinator makes a new broker create __consumer_offsets. That takes a core for seconds,
// and the server would cause it during the first phase.
func (s *stage) awaitCoordinator(ctx context.Context) error {
	err := retry.Do(ctx, wait.AtMost(readyWithin, retry.NewConstant(time.Second)), func(ctx context.Context) error {
		_, err := s.Admin.FetchOffsets(ctx, "no-group")
		if errors.Is(err, kerr.GroupIDNotFound) {
			return nil
		}
		return retry.RetryableError(err)
	})
	if err != nil {
		return fmt.Errorf("waiting for Kafka's group coordinator: %w", err)
	}
	return nil
}

// serve installs a hub and starts its `dedup serve`. Only the phases with a filter need topics.
func (s *stage) serve(ctx context.Context, name, path, rules string) (*rig.Hub, error) {
	h, err := s.Install(ctx, rig.HubOptions{
		ID: rig.ID(fmt.Sprint(name, "-", os.Getpid())), Dedup: path, Rules: rules,
		Env: []string{fmt.Sprint("DEDUP_TOPICS_CREATE_PARTITIONS=", traffic.Partitions)},
	})
	if err != nil {
		return nil, err
	}

	ctx, cancel := context.WithTimeout(ctx, readyWithin)
	defer cancel()
	err = h.Start("serve")
	if err == nil {
		err = h.Process.Ready(ctx)
	}
	if err != nil {
		h.Remove(ctx)
		return nil, err
	}
	return h, nil
}

// redisCPU is what Redis has taken so far, in seconds, as its INFO tells.
func (s *stage) redisCPU(ctx context.Context) (sum float64, err error) {
	info, err := s.redis.Info(ctx, "cpu").Result()
	if err != nil {
		return 0, fmt.Errorf("asking Redis what it takes: %w", err)
	}
	for line := range strings.Lines(info) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ":")
		if name != "used_cpu_sys" && name != "used_cpu_user" {
			continue
		}
		n, err := strconv.ParseFloat(value, 64)
		if err != nil {
			return 0, fmt.Errorf("reading what Redis takes: %w", err)
		}
		sum += n
	}
	return sum, nil
}

func (s *stage) close(ctx context.Context) (err error) {
	if s.bare != nil {
		err = s.bare.Kill()
	}
	if s.pool != nil {
		s.pool.Close()
	}
	if s.redis != nil {
		err = errors.Join(err, s.redis.Close())
	}
	if s.hub != nil {
		s.hub.Remove(ctx)
	}
	s.http.CloseIdleConnections()
	return errors.Join(err, s.Close())
}
