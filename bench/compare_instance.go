package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/redis/go-redis/v9"

	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/dev/rig"
)

// instance is one build in one round, with its own database, Redis, group and outputs.
type instance struct {
	*rig.Hub // nil until install has succeeded
	stage    *stage
	build    rig.Binary
	names    rig.ID
	cost     cost
	verdicts verdicts

	workingTree bool // it is what the other builds are compared with
}

func (in *instance) outputs() []string {
	return []string{in.names.Clean(in.stage.id), in.names.Duplicates(), in.names.DeadLetter()}
}

func (in *instance) install(ctx context.Context, w workload) (err error) {
	in.Hub, err = in.stage.Install(ctx, in.options(w))
	if err != nil {
		return err
	}
	if w.listed { // otherwise the first start checks the entry, which is no cost of a record
		_, err = in.Program.Command(ctx, "config", "activate")
	}
	if err != nil || w.months == 0 {
		return err
	}
	return preload(ctx, in.DB, w.months*w.records, w.months)
}

// options give the build a workload's rules.
func (in *instance) options(w workload) rig.HubOptions {
	raw := in.stage.raw
	o := rig.HubOptions{ID: in.names, Dedup: in.build.Path, OwnRedis: true, Rules: in.writtenRules(w)}
	o.Env = append(readingRaw(in.names, in.stage.id+"(?:-[a-c])?"),
		"DEDUP_REDIS_TIMEOUT=2s") // on a busy machine the default skips Redis, and so saves CPU
	if w.format == formatJSON && w.scopes == 1 {
		o.Env = append(o.Env, "DEDUP_TOPICS_SCOPE_FROM=topic")
	}

	switch {
	case o.Rules == "" && w.format == formatJSON:
		o.SetUp = []string{"init", raw, "--id", "/id"}
	case o.Rules == "" && w.extract:
		o.SetUp = []string{"init", raw}
	default:
		o.SetUp = []string{"topics", "ensure", raw}
	}
	return o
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
	cacheBefore, err := rig.CPUOf(in.Redis.PID())
	if err != nil {
		return err
	}
	if err := in.Start("run"); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, in.Process.Kill()) }()
	if _, err := in.WithPostgres(in.stage.Committing(in.ID.Group(), w.records)).Watch(ctx, in.Process); err != nil {
		return err
	}

	keys, keysErr := in.awaitCache(ctx)
	own, ownErr := in.Process.Usage()
	inPostgres, postgresErr := in.PostgresCPU(ctx)
	inCache, cacheErr := rig.CPUOf(in.Redis.PID())
	if err := cmp.Or(keysErr, ownErr, postgresErr, cacheErr); err != nil {
		return err
	}
	if inPostgres == 0 {
		return fmt.Errorf("PostgreSQL's backends are not visible in /proc: set DEDUP_TEST_SERVICES=native and unset %s", devservices.EnvPostgres)
	}
	in.cost = cost{cpu: perMessage(w.records, own.CPU, inPostgres, inCache-cacheBefore), peak: own.Peak, cached: keys}
	return nil
}

// awaitCache returns the number of keys once it stops growing. Redis is written after the commit.
func (in *instance) awaitCache(ctx context.Context) (keys int64, err error) {
	client := redis.NewClient(&redis.Options{Addr: in.Redis.Addr(), DisableIdentity: true})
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
	if in.Hub != nil {
		in.Remove(ctx)
	}
	in.stage.DropTopics(ctx, "intake."+in.stage.raw)
}
