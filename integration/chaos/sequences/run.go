package main

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"dedupledger/internal/dev/rig"
)

// run is one execution of a sequence.
type run struct {
	*worker
	id    string // in the names of its topics, group and Redis keys
	dir   string
	began time.Time
	trace io.Writer
	model *model
	kafka *cluster
	db    *pgx.Conn // nil until needed

	filter *rig.Process // nil while stopped
	// inSync means that the filter has finished its recovery. doubtful means that /readyz
	// cannot show this, so a record must pass through each partition.
	inSync, doubtful bool
	gaps             map[gap]bool
	consumed         map[figure]int64
	sent             []*output // by the action in progress

	backup                   string
	timeline, backupTimeline int
	deletedRaw               []string // IDs of deleted raw topics
	replayed                 string   // ID of the last complete replay
	commands, copies         int
	firstTopics              []string
	redisServers             int // lost so far

	recordClock bool // see withWindows
	archiving   bool // an archive is configured
	restored    bool // since the archive was last adopted
}

// result is the outcome of a run. err is a *violation, or a failure of the run itself.
type result struct {
	err    error
	steps  int // how many were begun
	counts map[string]int
}

// stepLimit outlasts the product's longest wait, that for records which only Redis knows.
const stepLimit = (maxPartitions + 2) * time.Minute

// mode is a way to run and judge a sequence: *run or *steady.
type mode interface {
	open(context.Context) error
	take(context.Context, step) error
	finish(context.Context) error
	close(context.Context) error
}

// execute runs a sequence and describes each step to trace.
func (w *worker) execute(ctx context.Context, q sequence, trace io.Writer) (end result) {
	r := &run{worker: w, id: "seq-" + strings.ToLower(rand.Text()[:10]), trace: trace, model: newModel(), gaps: map[gap]bool{}, consumed: map[figure]int64{}}
	r.began = time.Now()
	r.archiving = slices.ContainsFunc(q, step.needsArchive)
	r.model.preset = slices.ContainsFunc(q, step.isPreset)
	r.firstTopics = q.firstTopics()
	r.split = r.split || r.model.preset
	end.counts = r.model.counts
	var m mode = r
	if w.steady != nil {
		m = newSteady(r, q)
	}
	defer func() { end.err = errors.Join(end.err, m.close(context.WithoutCancel(ctx))) }()
	limited := func(name string, do func(context.Context) error) {
		ctx, cancel := context.WithTimeout(ctx, stepLimit)
		defer cancel()
		began := time.Now()
		fmt.Fprintln(trace, name)
		if err := do(ctx); err != nil {
			end.err = fmt.Errorf("%s: %w", name, err)
		}
		r.note("%.1f s", time.Since(began).Seconds())
	}
	for limited("set-up", m.open); end.err == nil && end.steps < len(q); end.steps++ {
		s := q[end.steps]
		limited(s.String(), func(ctx context.Context) error { return m.take(ctx, s) })
	}
	if end.err == nil {
		limited("final resends", m.finish)
	}
	return end
}

func (r *run) take(ctx context.Context, s step) error { return s.operation.do(r, ctx, s) }

func (r *run) note(format string, args ...any) { fmt.Fprintf(r.trace, "    "+format+"\n", args...) }

func (r *run) open(ctx context.Context) (err error) {
	if r.dir, err = os.MkdirTemp("", r.id); err != nil {
		return err
	}
	partitions := map[string]int32{}
	for _, role := range append([]string{clean, duplicates, deadLetter}, r.firstTopics...) {
		partitions[role] = firstPartitions
	}
	if r.kafka, err = openCluster(ctx, r.services.KafkaBrokers, r.id, partitions); err != nil {
		return err
	}
	return errors.Join(r.configure(), r.postgres.RestoreData(ctx, r.migrated))
}

func (r *run) close(ctx context.Context) (err error) {
	ctx, cancel := context.WithTimeout(ctx, stepLimit)
	defer cancel()
	if r.filter != nil {
		err = r.filter.Kill()
	}
	if r.kafka != nil {
		err = errors.Join(err, r.kafka.close(ctx))
	}
	r.disconnect(ctx)
	log, _ := os.ReadFile(r.logFile()) // absent if no filter started
	fmt.Fprintf(r.trace, "the filter's log:\n%s", log)
	return errors.Join(err, os.RemoveAll(r.dir), os.RemoveAll(r.backup))
}

func (r *run) configFile() string { return filepath.Join(r.dir, "dedup.yaml") }

func (r *run) logFile() string { return filepath.Join(r.dir, "filter.log") }

func (r *run) dedup() rig.Program {
	return rig.Program{Path: r.program, Config: r.configFile(), Env: []string{
		"DEDUP_HTTP_LISTEN=" + r.listen, "DEDUP_SERVER=http://" + r.listen, "DEDUP_ACTOR=sequences",
	}}
}

func (r *run) configure() error {
	c := r.config()
	return errors.Join(r.addArchive(c.Settings), c.Write(r.configFile()))
}

func (r *run) config() rig.Config {
	c := rig.Config{
		ID: rig.ID(r.id), Brokers: r.services.KafkaBrokers,
		Postgres: r.database.AppURL, Partitions: 1, Flows: r.withWindows(ruleSets[r.model.rules]),
		Settings: rig.Settings{
			"kafka.group": r.id, "topics.clean": r.id + ".clean", "topics.operator": r.id + ".operator",
			"topics.duplicates": r.id + ".duplicates", "topics.dead_letter": r.id + ".dead-letter", "topics.max_record_bytes": "64KiB",
			"processor.sessions": "1", "processor.slot": "0", "processor.static_membership": "false", "processor.batch_wait": "1ms",
			"postgres.pool": "{max: 4}",
		},
	}
	r.addTopics(c.Settings)
	if r.split {
		c.Settings["topics.intake"] = "'{raw}.intake'"
	}
	if r.model.preset {
		r.addPreset(&c)
	}
	if !r.noRedis {
		c.Redis, c.Settings["redis.timeout"] = []string{r.services.RedisAddr}, "2s"
		c.Settings["redis.prefix"] = fmt.Sprintf(`"dedup:%s-%d:"`, r.id, r.redisServers)
		c.Settings["redis.ttl_cap"] = "15m" // entries expire by themselves soon after the run
	}
	return c
}

// reply is what a command printed, and whether it exited with 0.
type reply struct {
	succeeded bool
	text      string
}

// command runs an operator's command with a reason of its own. Exit code 1 is no error.
func (r *run) command(ctx context.Context, args ...string) (reply, error) {
	r.commands++
	cmd := r.dedup().With(rig.LessGC).Cmd(ctx, args...)
	if args[0] == "tenant" && args[1] == "hold" { // the reason names the hold, and the model has one per tenant
		cmd.Args = append(cmd.Args, "--reason", "the case")
	} else if takesReason(args) {
		cmd.Args = append(cmd.Args, "--reason", fmt.Sprint("command ", r.commands))
	}
	if args[0] == "tenant" {
		cmd.Env = append(cmd.Env, "DEDUP_POSTGRES_URL="+r.database.OwnerURL)
	}
	said, err := cmd.CombinedOutput()
	r.note("dedup %s: %s\n      %s", strings.Join(args, " "), cmd.ProcessState, bytes.ReplaceAll(bytes.TrimSpace(said), []byte("\n"), []byte("\n      ")))
	if exit, is := errors.AsType[*exec.ExitError](err); is && exit.ExitCode() == 1 {
		r.model.counts["failed command: "+args[0]]++
		return reply{false, string(said)}, nil
	} else if err != nil {
		return reply{}, fmt.Errorf("dedup %s: %w\n%s", args[0], err, said)
	}
	return reply{true, string(said)}, nil
}

func takesReason(args []string) bool {
	if args[0] == "archive" {
		return args[1] == "adopt" // the others are not audited
	}
	return args[0] != "init"
}

// mustSucceed runs a command, and then again with each fallback added until it succeeds.
func (r *run) mustSucceed(ctx context.Context, args []string, fallbacks ...string) (reply, error) {
	said, err := r.command(ctx, args...)
	switch {
	case err != nil || said.succeeded:
		return said, err
	case len(fallbacks) == 0:
		return said, violated("refused", "dedup %s: %s", strings.Join(args, " "), said.text)
	}
	return r.mustSucceed(ctx, append(args, fallbacks[0]), fallbacks[1:]...) //nolint:gosec // the switch has checked the length
}

// finish resends each payload of each message, which shows what the ledger knows.
func (r *run) finish(ctx context.Context) error {
	if err := r.settle(ctx); err != nil {
		return err
	}
	if r.archiving {
		if err := r.finishCustody(ctx); err != nil {
			return err
		}
	}
	type payload struct {
		message
		revision int
	}
	resent := map[payload]bool{}
	for _, old := range r.model.records {
		if p := (payload{old.message, old.revision}); !resent[p] && old.revision != tombstone {
			resent[p] = true
			resend := &record{message: old.message, revision: old.revision, value: r.model.lastCopy(old)}
			if err := r.produceTo(ctx, roleFor(old.message, 0), int(old.at.number)+1, resend); err != nil {
				return err
			}
		}
	}
	if err := r.traffic(ctx, step{}); err != nil {
		return err
	}
	if _, err := r.openItems(ctx); err != nil {
		return err
	}
	return r.checkReport(ctx)
}
