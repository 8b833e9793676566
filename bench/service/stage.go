package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/redis/go-redis/v9"
	"github.com/sethvargo/go-retry"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/bench/traffic"
	"dedupledger/internal/base/wait"
	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/dev/rig"
)

// readyWithin bounds the start of `dedup serve`.
const readyWithin = time.Minute

// stage is the services, a server of the program, and what bare round trips need.
type stage struct {
	id   rig.ID
	sent int64 // messages of earlier backlogs, so that the next has new keys

	services *devservices.Services
	server   *devservices.Postgres
	database *devservices.Database
	dir      string
	program  rig.Program
	child    *rig.Process // dedup serve
	bare     *rig.Process
	http     *http.Client
	wires    wires
	pool     *pgxpool.Pool
	redis    *redis.Client
	newRate  float64 // of the batch phase
}

// newStage builds the program as it is released, starts the services and serves.
func newStage(ctx context.Context, binary string) (s *stage, err error) {
	s = &stage{id: rig.ID(fmt.Sprint("service", os.Getpid())), http: client(), wires: wires{idle: map[string][]*wire{}}}
	if s.dir, err = os.MkdirTemp("", "dedup-bench-"); err != nil {
		return s, fmt.Errorf("making a folder: %w", err)
	}
	s.program = rig.Program{Path: cmp.Or(binary, filepath.Join(s.dir, "dedup")), Config: filepath.Join(s.dir, "dedup.yaml")}
	if binary == "" {
		say("building the program")
		if err := rig.Build(ctx, s.program.Path); err != nil {
			return s, err
		}
	}
	if s.services, err = devservices.Start(ctx, devservices.Options{Progress: func(what string) { say("%s", what) }}); err != nil {
		return s, err
	}
	if os.Getenv(devservices.EnvPostgres) == "" { // that of the tests has little memory
		if s.server, err = s.services.StartPostgres(ctx, "shared_buffers=1GB", "wal_buffers=64MB"); err != nil {
			return s, err
		}
	}
	if s.database, err = s.createDatabase(ctx, fmt.Sprintf("bench_service_%d", os.Getpid())); err != nil {
		return s, err
	}
	if s.pool, err = pgxpool.New(ctx, s.database.AdminURL); err != nil {
		return s, fmt.Errorf("opening PostgreSQL: %w", err)
	}
	s.redis = redis.NewClient(&redis.Options{Addr: s.services.RedisAddr})
	if err := errors.Join(s.prepare(ctx), s.awaitCoordinator(ctx)); err != nil {
		return s, err
	}
	return s, errors.Join(s.serve(ctx), s.startBare(ctx))
}

func (s *stage) createDatabase(ctx context.Context, name string) (*devservices.Database, error) {
	if s.server != nil {
		return s.server.CreateDatabase(ctx, name)
	}
	return s.services.CreateDatabase(ctx, name)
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
	cl, err := kgo.NewClient(kgo.SeedBrokers(s.services.KafkaBrokers...))
	if err != nil {
		return fmt.Errorf("opening Kafka: %w", err)
	}
	defer cl.Close()
	err = retry.Do(ctx, wait.AtMost(readyWithin, retry.NewConstant(time.Second)), func(ctx context.Context) error {
		_, err := kadm.NewClient(cl).FetchOffsets(ctx, string(s.id))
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

// serve installs and starts `dedup serve`. Only the phases with a filter need topics.
func (s *stage) serve(ctx context.Context) error {
	err := rig.Config{
		ID: s.id, Brokers: s.services.KafkaBrokers, Redis: []string{s.services.RedisAddr}, Postgres: s.database.AppURL,
		Partitions: traffic.Partitions, Flows: `- {match: "acme:fast*", entry: api, durability: fast}`,
	}.Write(s.program.Config)
	if err := errors.Join(err, s.program.Migrate(ctx, s.database.OwnerURL)); err != nil {
		return err
	}
	if s.child, err = s.program.Serve(filepath.Join(s.dir, "serve.log"), "serve"); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, readyWithin)
	defer cancel()
	return s.child.Ready(ctx)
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

// removeEntries cleans up a Redis that outlives the run.
func (s *stage) removeEntries(ctx context.Context) error {
	for cursor := uint64(0); ; {
		keys, next, err := s.redis.Scan(ctx, cursor, s.id.RedisPrefix()+"*", 1000).Result()
		if len(keys) > 0 {
			err = s.redis.Del(ctx, keys...).Err()
		}
		if cursor = next; cursor == 0 || err != nil {
			return err
		}
	}
}

func (s *stage) close() error {
	var errs []error
	for _, child := range []*rig.Process{s.child, s.bare} {
		if child != nil {
			errs = append(errs, child.Kill())
		}
	}
	if s.pool != nil {
		s.pool.Close()
	}
	if s.redis != nil {
		errs = append(errs, s.removeEntries(context.Background()), s.redis.Close())
	}
	s.http.CloseIdleConnections()
	if s.services != nil {
		errs = append(errs, s.services.Close())
	}
	if s.dir != "" {
		errs = append(errs, os.RemoveAll(s.dir))
	}
	return errors.Join(errs...)
}
