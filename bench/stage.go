package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	"dedupledger/bench/traffic"
	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/dev/rig"
	"dedupledger/internal/program/command/doctor"
)

// stage is what all phases share: the servers, the program and the filled topic.
type stage struct {
	*rig.Stage
	o     *options
	redis *devservices.Redis // that phase outage takes away, else nil
	self  string             // this program, which is also the copy
	id    string             // of this run, in names of topics, groups and databases
	raw   string
	flows []traffic.Flow
}

func newStage(ctx context.Context, o *options) (*stage, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, fmt.Errorf("finding this program: %w", err)
	}
	shared, err := rig.NewStage(ctx, o.program, say)
	if err != nil {
		return nil, err
	}

	id := uuid.NewString()[:8]
	s := &stage{Stage: shared, o: o, self: self, id: id, raw: "raw-ingest." + id, flows: traffic.Flows()}
	if err := s.startOwnServers(ctx); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// startOwnServers starts a PostgreSQL with memory for millions of rows, unless the environment names
// one. Phase outage stops PostgreSQL and Redis, so it needs its own in any case.
func (s *stage) startOwnServers(ctx context.Context) (err error) {
	if s.chosen(titleOutage) {
		s.redis, err = s.Services.StartRedis(ctx)
	}
	if err == nil && (s.chosen(titleOutage) || os.Getenv(devservices.EnvPostgres) == "") {
		err = s.StartPostgres(ctx, s.postgresMemory()...)
	}
	return err
}

// keyIndexPerRow is in bytes, with room for the steps in which a hash index grows.
const keyIndexPerRow = 36

// postgresMemory returns what dedup doctor asks for with a ledger of -rows rows.
func (s *stage) postgresMemory() []string {
	month := keyIndexPerRow * s.o.rows / max(1, s.o.months)
	server := doctor.Server{LargerKeyIndex: month, KeyIndexes: month * min(2, s.o.months)}
	return []string{
		"shared_buffers=" + cmp.Or(s.o.buffers, fmt.Sprint(server.EnoughBuffers()>>30, "GB")),
		fmt.Sprint("max_wal_size=", server.LeastWAL()>>20, "MB"), "wal_buffers=64MB",
	}
}

func (s *stage) chosen(name string) bool { return slices.Contains(s.o.only, name) }

// checkpoint writes out what the phase before left in memory, which the next
// would have to wait for. A server that is not ours may forbid it.
func (s *stage) checkpoint(ctx context.Context) {
	if err := s.onPostgres(ctx, func(c *pgx.Conn) error {
		_, err := c.Exec(ctx, "checkpoint")
		return err
	}); err != nil {
		say("no checkpoint before the phase: %v", err)
	}
}

func (s *stage) onPostgres(ctx context.Context, do func(*pgx.Conn) error) error {
	return onDatabase(ctx, s.PostgresURL(), do)
}

func onDatabase(ctx context.Context, url string, do func(*pgx.Conn) error) error {
	c, err := pgx.Connect(ctx, url)
	if err != nil {
		return fmt.Errorf("connecting to PostgreSQL: %w", err)
	}
	defer c.Close(context.WithoutCancel(ctx))
	return do(c)
}
