package main

import (
	"context"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5"

	"dedupledger/bench/traffic"
	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/dev/rig"
)

// setting is one repetition of the filter: its own database, group and outputs.
type setting struct {
	group, config, log string
	program            rig.Program // the filter with that configuration, and without HTTP
	db                 *devservices.Database
	outputs            []string
}

// filter drains the topic with `dedup run`, with everything as it is by default
// but names, addresses and the number of sessions.
func (s *stage) filter(ctx context.Context, n int) (figures, error) {
	set, err := s.prepare(ctx, strconv.Itoa(n), s.create)
	if err != nil {
		return figures{}, err
	}
	defer s.dropTopics(context.WithoutCancel(ctx), set.outputs...)
	defer s.drop(ctx, set.db)
	var f figures
	if s.o.profile != "" {
		f, err = s.profiled(ctx, set)
	} else {
		f, err = s.drainWith(ctx, set.group, set.program, set.log, "run")
	}
	if err != nil {
		return figures{}, err
	}
	return f, s.checkAccounts(ctx, set.db, s.o.messages)
}

// prepare makes database and topics as an operator does.
func (s *stage) prepare(ctx context.Context, n string, create createDatabase) (*setting, error) {
	name := s.id + "-" + n
	set, err := s.prepareFor(ctx, name, s.id, partitions, create)
	if err == nil {
		set.outputs = outputsOf(name, s.id)
	}
	return set, err
}

// outputsOf are the outputs of the raw topic with this last part.
func outputsOf(name, last string) []string {
	id := rig.ID(name)
	return []string{id.Clean(last), id.Duplicates(), id.DeadLetter()}
}

// prepareFor is prepare for the raw topics whose last part the pattern matches;
// those that are named are made. All that is made has so many partitions.
func (s *stage) prepareFor(ctx context.Context, name, pattern string, count int, create createDatabase, raw ...string) (*setting, error) {
	set := &setting{
		group: rig.ID(name).Group(), config: filepath.Join(s.dir, name+".yaml"), log: filepath.Join(s.dir, name+".log"),
	}
	var err error
	if set.db, err = create(ctx, "bench_"+strings.ReplaceAll(name, "-", "_")); err != nil {
		return nil, err
	}
	c := rig.Config{
		ID: rig.ID(name), Brokers: s.services.KafkaBrokers, Redis: []string{s.services.RedisAddr}, Postgres: set.db.AppURL, Partitions: count,
		Settings: rig.Settings{
			"log.level": "warn", "http.listen": `""`, "processor.slot": "0",
			"topics.raw": `'^raw-ingest\.(` + pattern + `)$'`, "topics.clean": rig.ID(name).Clean("$1"),
		},
	}
	if s.o.sessions != defaultSessions {
		c.Settings["processor.sessions"] = strconv.Itoa(s.o.sessions)
	}
	set.program = rig.Program{Path: s.binary, Config: set.config}
	if set.program.Install(ctx, c, set.db.OwnerURL, raw...) == nil {
		return set, nil
	}
	return set, set.program.Install(ctx, c, set.db.OwnerURL, raw...) // a lone broker that is busy knows a topic late
}

// createDatabase is of one of the servers.
type createDatabase func(ctx context.Context, name string) (*devservices.Database, error)

func (s *stage) drop(ctx context.Context, db *devservices.Database) {
	if err := db.Drop(context.WithoutCancel(ctx)); err != nil {
		say("a database was not removed: %v", err)
	}
}

// checkAccounts compares what was decided with what was sent.
func (s *stage) checkAccounts(ctx context.Context, db *devservices.Database, messages int64) error {
	return checkVerdicts(ctx, db, messages, traffic.Resends(messages))
}

// checkVerdicts requires that again of the messages were SEEN and the rest NEW.
func checkVerdicts(ctx context.Context, db *devservices.Database, messages, again int64) error {
	var fresh, seen, others int64
	err := onDatabase(ctx, db.AdminURL, func(c *pgx.Conn) error {
		return c.QueryRow(ctx, `select coalesce(sum(count) filter (where status = 'NEW'), 0)::bigint,
			coalesce(sum(count) filter (where status = 'SEEN'), 0)::bigint,
			coalesce(sum(count) filter (where status not in ('NEW', 'SEEN')), 0)::bigint from dedup_hour`).Scan(&fresh, &seen, &others)
	})
	if err != nil {
		return fmt.Errorf("reading the accounts: %w", err)
	}
	if fresh != messages-again || seen != again || others != 0 {
		return fmt.Errorf("of %d messages with %d resends %d were decided NEW, %d SEEN, %d other", messages, again, fresh, seen, others)
	}
	return nil
}
