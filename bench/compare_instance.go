package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/redis/go-redis/v9"

	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/dev/rig"
)

// instance is one build in one round, with its own database, Redis, group and outputs.
type instance struct {
	stage    *stage
	build    build
	names    rig.ID
	program  rig.Program
	db       *devservices.Database
	cache    *devservices.Redis
	cost     cost
	verdicts verdicts

	workingTree bool // it is what the other builds are compared with
}

func (in *instance) file(extension string) string {
	return filepath.Join(in.stage.dir, string(in.names)+extension)
}

func (in *instance) outputs() []string { return outputsOf(string(in.names), in.stage.id) }

func (in *instance) operatorTopic() string { return "dedup-operator." + string(in.names) }

// settings are variables, because `dedup init` writes a hub's rules only into a new file.
func (in *instance) settings() []string {
	return []string{
		"DEDUP_KAFKA_BROKERS=" + strings.Join(in.stage.services.KafkaBrokers, ","), "DEDUP_KAFKA_GROUP=" + in.names.Group(),
		`DEDUP_TOPICS_RAW=^raw-ingest\.(` + in.stage.id + `(?:-[a-c])?)$`, "DEDUP_TOPICS_CLEAN=" + in.names.Clean("$1"),
		"DEDUP_TOPICS_DUPLICATES=" + in.names.Duplicates(), "DEDUP_TOPICS_DEAD_LETTER=" + in.names.DeadLetter(),
		"DEDUP_TOPICS_OPERATOR=" + in.operatorTopic(), "DEDUP_TOPICS_CREATE_REPLICATION=1",
		"DEDUP_POSTGRES_URL=" + in.db.AppURL, "DEDUP_REDIS_ADDRS=" + in.cache.Addr(),
		"DEDUP_REDIS_TIMEOUT=2s", // on a busy machine the default skips Redis, and so saves CPU
	}
}

// install leaves the schema and the rules to the build itself, so that a changed default counts.
func (in *instance) install(ctx context.Context, w workload) (err error) {
	s := in.stage
	if in.db, err = s.create(context.WithoutCancel(ctx), "bench_"+string(in.names)); err != nil { // or an interrupt could leave it behind
		return err
	}
	if in.cache, err = s.services.StartRedisWith(ctx); err != nil {
		return err
	}
	address, err := rig.FreeAddress()
	if err != nil {
		return err
	}
	in.program = rig.Program{Path: in.build.path, Env: append(in.settings(), "DEDUP_HTTP_LISTEN="+address)}
	if err := in.program.Migrate(ctx, in.db.OwnerURL); err != nil {
		return err
	}
	args, err := in.configure(w)
	if err != nil {
		return err
	}
	if _, err = in.program.Command(ctx, args...); err != nil {
		_, err = in.program.Command(ctx, args...) // a lone broker that is busy knows a topic late
	}
	if err == nil && w.listed { // otherwise the first start checks the entry, which is no cost of a record
		_, err = in.program.Command(ctx, "config", "activate")
	}
	if err != nil || w.months == 0 {
		return err
	}
	conn, err := pgx.Connect(ctx, in.db.AdminURL)
	if err != nil {
		return err
	}
	defer conn.Close(ctx)
	return preload(ctx, conn, w.months*w.records, w.months)
}

// configure gives the build a workload's rules, and returns the command that sets up the topics.
func (in *instance) configure(w workload) (args []string, err error) {
	if w.format == formatJSON && w.scopes == 1 {
		in.program = in.program.With("DEDUP_TOPICS_SCOPE_FROM=topic")
	}

	raw := in.stage.raw
	ensure := []string{"topics", "ensure", raw}
	switch rules := in.writtenRules(w); {
	case rules != "":
		in.program.Config = in.file(".yaml")
		return ensure, os.WriteFile(in.program.Config, []byte(rules), 0o600)
	case w.format == formatJSON:
		in.program.Config = in.file(".yaml")
		return []string{"init", raw, "--id", "/id"}, nil
	case w.extract:
		in.program.Config = in.file(".yaml")
		return []string{"init", raw}, nil
	}
	return ensure, nil
}

// writtenRules returns a workload's configuration file, or "" if it has the rules of `dedup init` or the built-in ones.
func (in *instance) writtenRules(w workload) string {
	const byField = "extractors: [json], json_pointers: [/id]"
	switch {
	case w.alias:
		return `flows: [{match: "*:*", aliases: [document]}]`
	case w.recordClock:
		return `flows: [{match: "*:*", ` + byField + `, window_clock: record}]`
	case w.tenant != "" && in.workingTree:
		return fmt.Sprintf(`topics: {ids: {%s: {id: /id, tenant: %q, flow: orders}}}`, in.stage.raw, w.tenant)
	case w.listed:
		return fmt.Sprintf(`topics: {ids: {%s: /id}}`, in.stage.raw)
	case w.unlisted && in.workingTree:
		return fmt.Sprintf(`topics: {ids: {%[1]s-a: /id, %[1]s-b: dedup-key, %[1]s-c: content}}`, in.stage.raw)
	}
	return ""
}

// drain runs the filter until it has committed and cached the backlog, and sets the cost.
func (in *instance) drain(ctx context.Context, w workload) (err error) {
	conn, err := pgx.Connect(ctx, in.stage.postgres)
	if err != nil {
		return fmt.Errorf("connecting to PostgreSQL: %w", err)
	}
	defer conn.Close(context.WithoutCancel(ctx))
	postgres := &backends{conn: conn, database: in.db.Name, used: map[int]time.Duration{}}
	cacheBefore, err := rig.CPUOf(in.cache.PID())
	if err != nil {
		return err
	}
	filter, err := in.program.Start(in.file(".log"), "run")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, filter.Kill()) }()
	committed := in.stage.committed(in.names.Group())
	var sampleErr error
	d := drain{until: w.records, pid: filter.PID(), ended: filter.Done(), taken: func(ctx context.Context) int64 {
		sampleErr = cmp.Or(sampleErr, postgres.sample(ctx))
		return committed(ctx)
	}}
	if _, err := d.watch(ctx, func() {}); err != nil {
		return fmt.Errorf("%w; end of its log:\n%s", err, filter.Log())
	}
	keys, keysErr := in.awaitCache(ctx)
	own, ownErr := filter.Usage()
	inPostgres, postgresErr := postgres.total(ctx)
	inCache, cacheErr := rig.CPUOf(in.cache.PID())
	in.cost = cost{cpu: perMessage(w.records, own.CPU, inPostgres, inCache-cacheBefore), peak: own.Peak, cached: keys}
	return cmp.Or(sampleErr, keysErr, ownErr, postgresErr, cacheErr)
}

// awaitCache returns the number of keys once it stops growing. Redis is written after the commit.
func (in *instance) awaitCache(ctx context.Context) (keys int64, err error) {
	client := redis.NewClient(&redis.Options{Addr: in.cache.Addr(), DisableIdentity: true})
	defer client.Close()
	keys = -1
	err = rig.Poll(ctx, 300*time.Millisecond, func() (settled bool, err error) {
		before := keys
		keys, err = client.DBSize(ctx).Result()
		return keys == before, err
	})
	return keys, err
}

// remove deletes whatever install has made.
func (in *instance) remove(ctx context.Context) {
	if in.cache != nil {
		_ = in.cache.Close() // the stage closes it again, and reports a failure
	}
	if in.db != nil {
		in.stage.drop(ctx, in.db)
	}
	in.stage.dropTopics(ctx, append(in.outputs(), in.operatorTopic(), "intake."+in.stage.raw)...)
}

// backends follows the CPU time of the PostgreSQL processes that serve one database's clients.
type backends struct {
	conn     *pgx.Conn // to another database
	database string
	used     map[int]time.Duration // by PID; a backend that has ended keeps its last sample
}

func (b *backends) sample(ctx context.Context) error {
	var pids []int
	const query = "select array_agg(pid) from pg_stat_activity where datname = $1 and usename = $2"
	if err := b.conn.QueryRow(ctx, query, b.database, devservices.RoleApp).Scan(&pids); err != nil {
		return fmt.Errorf("listing PostgreSQL's backends: %w", err)
	}
	for _, pid := range pids {
		// The PID of a backend in a container or on another host names another process here, or none.
		title, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
		if used, err := rig.CPUOf(pid); err == nil && strings.Contains(string(title), b.database) {
			b.used[pid] = used
		}
	}
	return nil
}

func (b *backends) total(ctx context.Context) (sum time.Duration, err error) {
	if err := b.sample(ctx); err != nil {
		return 0, err
	}
	if len(b.used) == 0 {
		return 0, fmt.Errorf("PostgreSQL's backends are not visible in /proc: set DEDUP_TEST_SERVICES=native and unset %s", devservices.EnvPostgres)
	}
	for _, used := range b.used {
		sum += used
	}
	return sum, nil
}
