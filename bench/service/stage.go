package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/redis/go-redis/v9"

	"dedupledger/internal/devservices"
)

// readyWithin bounds the start of `dedup serve`.
const readyWithin = time.Minute

// stage is the services, a server of the program, and what bare round trips need.
type stage struct {
	sent int64 // messages of earlier backlogs, so that the next has new keys

	services *devservices.Services
	server   *devservices.Postgres
	database *devservices.Database
	dir      string
	binary   string
	child    *devservices.Child
	url      string
	bare     *devservices.Child
	bareURL  string
	http     *http.Client
	wires    wires
	pool     *pgxpool.Pool
	redis    *redis.Client
	newRate  float64 // of the batch phase
}

// newStage builds the program as it is released, starts the services and serves.
func newStage(ctx context.Context, binary string) (s *stage, err error) {
	s = &stage{http: client(), wires: wires{idle: map[string][]*wire{}}}
	if s.dir, err = os.MkdirTemp("", "dedup-bench-"); err != nil {
		return s, fmt.Errorf("making a folder: %w", err)
	}
	if s.binary = binary; binary == "" {
		say("building the program")
		s.binary = filepath.Join(s.dir, "dedup")
		if out, err := exec.CommandContext(ctx, "go", "build", "-buildvcs=false", "-o", s.binary, "dedupledger/cmd/dedup").CombinedOutput(); err != nil {
			return s, fmt.Errorf("building the program: %w\n%s", err, out)
		}
	}
	if s.services, err = devservices.Start(ctx, devservices.Options{Progress: func(what string) { say("%s", what) }}); err != nil {
		return s, err
	}
	create := s.services.CreateDatabase
	if os.Getenv(devservices.EnvPostgres) == "" { // that of the tests has little memory
		if s.server, err = s.services.StartPostgres(ctx, "shared_buffers=1GB", "wal_buffers=64MB"); err != nil {
			return s, err
		}
		create = s.server.CreateDatabase
	}
	if s.database, err = create(ctx, fmt.Sprintf("bench_service_%d", os.Getpid())); err != nil {
		return s, err
	}
	if s.pool, err = pgxpool.New(ctx, s.database.AdminURL); err != nil {
		return s, fmt.Errorf("opening PostgreSQL: %w", err)
	}
	s.redis = redis.NewClient(&redis.Options{Addr: s.services.RedisAddr})
	if err := s.prepare(ctx); err != nil {
		return s, err
	}
	return s, errors.Join(s.serve(ctx), s.startBare(ctx))
}

// environment is that of the program; what is added wins.
func (s *stage) environment(more ...string) []string {
	return slices.Concat(os.Environ(), []string{
		"DEDUP_CONFIG=" + filepath.Join(s.dir, "dedup.yaml"), "DEDUP_LOG_FORMAT=text", "DEDUP_POSTGRES_URL=" + s.database.AppURL,
		"DEDUP_KAFKA_BROKERS=" + strings.Join(s.services.KafkaBrokers, ","),
		fmt.Sprint("DEDUP_KAFKA_GROUP=service", os.Getpid()), fmt.Sprintf(`DEDUP_TOPICS_RAW=^raw-ingest\.(service%d)$`, os.Getpid()),
		"DEDUP_REDIS_ADDRS=" + s.services.RedisAddr, "DEDUP_REDIS_PREFIX=" + redisPrefix(),
	}, more)
}

// command runs the program to its end.
func (s *stage) command(ctx context.Context, env []string, args ...string) error {
	cmd := exec.CommandContext(ctx, s.binary, args...)
	cmd.Env = env
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("running dedup %s: %w\n%s", strings.Join(args, " "), err, out)
	}
	return nil
}

// prepare writes the rules, and makes what the bare round trips touch.
func (s *stage) prepare(ctx context.Context) error {
	const rules = `flows: [{match: "acme:fast*", entry: api, durability: fast}]`
	if err := os.WriteFile(filepath.Join(s.dir, "dedup.yaml"), []byte(rules), 0o600); err != nil {
		return fmt.Errorf("writing the rules: %w", err)
	}
	if _, err := s.pool.Exec(ctx, "create table bare (n text, at timestamptz)"); err != nil {
		return fmt.Errorf("making a bare table: %w", err)
	}
	if err := s.redis.Set(ctx, bareKey, strings.Repeat("x", 120), time.Hour).Err(); err != nil {
		return fmt.Errorf("setting a bare key: %w", err)
	}
	return nil
}

// serve migrates, and starts `dedup serve`.
func (s *stage) serve(ctx context.Context) error {
	listen, err := freeAddress()
	if err != nil {
		return err
	}
	s.url = "http://" + listen
	if err := s.command(ctx, s.environment("DEDUP_POSTGRES_URL="+s.database.OwnerURL), "migrate", "up"); err != nil {
		return err
	}
	log := filepath.Join(s.dir, "serve.log")
	if s.child, err = devservices.StartChildIn(s.environment("DEDUP_HTTP_LISTEN="+listen), s.binary, []string{"serve"}, log); err != nil {
		return err
	}
	return s.awaitServer(ctx, s.child, s.url+"/readyz")
}

func freeAddress() (string, error) {
	port, err := devservices.FreePort()
	return "127.0.0.1:" + strconv.Itoa(port), err
}

func (s *stage) awaitServer(ctx context.Context, server *devservices.Child, url string) error {
	ctx, cancel := context.WithTimeout(ctx, readyWithin)
	defer cancel()
	for {
		if _, err := request(ctx, s.http, http.MethodGet, url, nil); err == nil {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("%s is not ready within %s:\n%s", url, readyWithin, server.Log())
		case <-time.After(50 * time.Millisecond):
		}
	}
}

// resident is the most memory that the server had, in MB.
func (s *stage) resident() (float64, error) {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", s.child.PID()))
	if err != nil {
		return 0, fmt.Errorf("reading what the server takes: %w", err)
	}
	for line := range strings.Lines(string(status)) {
		if rest, ok := strings.CutPrefix(line, "VmHWM:"); ok {
			kb, err := strconv.ParseFloat(strings.Fields(rest)[0], 64)
			if err != nil {
				return 0, fmt.Errorf("reading what the server takes: %w", err)
			}
			return kb / 1024, nil
		}
	}
	return 0, errors.New("/proc tells no VmHWM")
}

// tick is the unit of times in /proc/PID/stat: USER_HZ, which is 100 on every Linux
// (proc_pid_stat(5), time(7)).
const tick = time.Second / 100

// cpuOf is what a process has taken so far, user and system.
func cpuOf(pid int) (time.Duration, error) {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0, fmt.Errorf("reading what the server takes: %w", err)
	}
	rest := strings.Fields(string(stat[strings.LastIndexByte(string(stat), ')')+1:]))
	const user, system = 11, 12 // fields 14 and 15, behind the name
	if len(rest) <= system {
		return 0, errors.New("/proc/PID/stat is too short")
	}
	var ticks int64
	for _, field := range []string{rest[user], rest[system]} {
		n, err := strconv.ParseInt(field, 10, 64)
		if err != nil {
			return 0, fmt.Errorf("reading what the server takes: %w", err)
		}
		ticks += n
	}
	return time.Duration(ticks) * tick, nil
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

func redisPrefix() string { return "bench" + strconv.Itoa(os.Getpid()) + ":" }

// removeEntries cleans up a Redis that outlives the run.
func (s *stage) removeEntries(ctx context.Context) error {
	for cursor := uint64(0); ; {
		keys, next, err := s.redis.Scan(ctx, cursor, redisPrefix()+"*", 1000).Result()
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
	for _, child := range []*devservices.Child{s.child, s.bare} {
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
