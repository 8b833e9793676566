package main

import (
	"context"
	"fmt"
	"time"

	"dedupledger/internal/dev/rig"
)

// shortWindow is that of the flows named short.
const (
	shortWindow = "5s"
	shortFor    = 5 * time.Second
)

// largest is the most a record may have; the traffic's large ones have more.
const largest = 64 << 10

const flows = `
- {match: "s*:short", window: ` + shortWindow + `}
- {match: "t*:aliased", extractors: [edifact], aliases: [header]}
- {match: "t*:watched", mode: observe}`

// config has short timeouts, so that a campaign sees many of them end. Without -default-sizes,
// batches and chunks are small, so that each fault leaves a backlog of several, which one
// session overlaps.
func (s *stage) config() rig.Config {
	c := rig.Config{
		ID: rig.ID(s.id), Brokers: s.kafka.Addrs(), Postgres: s.url("dedup_app", s.primary.Addr()), Flows: flows,
		Settings: rig.Settings{
			"kafka.group": s.group, "kafka.session_timeout": "6s", "kafka.rebalance_timeout": "10s", "kafka.transaction_timeout": "15s",
			"topics.max_record_bytes": "64KiB", "topics.create": fmt.Sprintf("{partitions: %d, replication: %d}", partitions, brokers),
			"processor.slot": "auto", "postgres.pool": "{max: 6}",
		},
	}
	if s.o.split {
		c.Settings["topics.intake"], c.Flows = intakePrefix+"{raw}", flows+"\n"+`- {match: "t*:batch", message_level: message}`
	}
	if s.o.preset {
		c.Settings["preset"] = "hub"
	}
	if !s.o.defaultSizes {
		c.Settings["processor.batch_records"], c.Settings["processor.chunk_records"] = "50", "10"
	}
	switch {
	case s.o.noRedis:
	case s.o.cluster:
		for _, r := range s.redis {
			c.Redis = append(c.Redis, r.Addr())
		}
	default:
		c.Redis, c.Settings["redis.master_name"] = []string{s.sentinel.Addr()}, sentinel
	}
	return c
}

func (s *stage) url(user, addr string) string {
	return "postgres://" + user + "@" + addr + "/" + s.database + "?sslmode=disable"
}

// command runs the program to its end, on what is the primary now.
func (s *stage) command(ctx context.Context, env []string, args ...string) (string, error) {
	s.pgMu.Lock()
	at := s.primary.Addr()
	s.pgMu.Unlock()
	return s.program.With("DEDUP_POSTGRES_URL="+s.url("dedup_app", at)).With(env...).Command(ctx, args...)
}
