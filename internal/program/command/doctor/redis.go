package doctor

import (
	"context"
	"fmt"
	"time"
)

const areaRedis = "redis"

// Memory is what Redis reports in INFO.
type Memory struct {
	Policy      string // maxmemory-policy; "" if unreadable
	Used, Limit int64  // bytes; Limit 0: none
	Evicted     int64
	Time        time.Time
}

// Redis is the cache under examination.
type Redis interface {
	// Check makes a test write.
	Check(ctx context.Context) error
	// Probe exercises the cache in many hash slots, and the queue if it is in use.
	Probe(ctx context.Context) error
	Memory(ctx context.Context) (Memory, error)
	Close() error
}

// AskRedis checks the Redis at addr and reads its clock.
func AskRedis(ctx context.Context, r Redis, addr string) (fs Findings, clock Reading) {
	if err := r.Check(ctx); err != nil {
		if unreachable(err) {
			fs.add(Fail, areaRedis, "", "Redis at %s is unreachable. Start it or check redis.addrs. Cause: %s", addr, err)
		} else {
			fs.add(Fail, areaRedis, "check Redis's login, TLS settings, ACLs and free memory", "Redis at %s rejects writes: %s", addr, err)
		}
		return fs, Reading{}
	}
	if err := r.Probe(ctx); err != nil {
		fs.add(Fail, areaRedis, "", "Redis at %s answers, but its trial run failed: %s", addr, err)
		return fs, Reading{}
	}
	before := time.Now()
	m, err := r.Memory(ctx)
	after := time.Now()
	if err != nil {
		fs.add(Warn, areaRedis, "", "accepts writes, but its memory use and policy cannot be read: %s", err)
		return fs, Reading{}
	}
	return m.Judge(), Reading{Who: "Redis", Before: before, Theirs: m.Time, After: after}
}

// withoutRedis says what an installation without Redis lacks. It is a choice, not a fault.
func withoutRedis() (fs Findings) {
	fs.add(OK, areaRedis, "", "not configured (redis.addrs). The filter does not need it. The API asks PostgreSQL for every duplicate, "+
		"answers nothing while PostgreSQL is down, and has no durability: fast")
	return fs
}

// full is the percentage of maxmemory that triggers a warning.
const full = 90

// Judge reports eviction and nearly exhausted memory.
func (m *Memory) Judge() (fs Findings) {
	if m.Policy != "" && m.Policy != "noeviction" {
		fs.add(Warn, areaRedis, "", "maxmemory-policy %s: evictions send more requests to PostgreSQL (%d keys evicted so far)", m.Policy, m.Evicted)
	}
	limit := "no maxmemory"
	if m.Limit > 0 {
		limit = "of " + bytes(m.Limit)
		if m.Policy == "noeviction" && m.Used > m.Limit/100*full {
			fs.add(Warn, areaRedis, "raise maxmemory, or set redis.ttl_cap", "%s of %s used: once full, Redis rejects writes and requests go to PostgreSQL", bytes(m.Used), bytes(m.Limit))
		}
	}
	return fs.orOK(areaRedis, "accepts writes; %s used, %s, %s", bytes(m.Used), limit, m.Policy)
}

// bytes formats a size in binary units.
func bytes(n int64) string {
	units := []string{"B", "KiB", "MiB", "GiB", "TiB"}
	f, u := float64(n), 0
	for f >= 1024 && u < len(units)-1 {
		f, u = f/1024, u+1
	}
	if u == 0 {
		return fmt.Sprintf("%d B", n)
	}
	return fmt.Sprintf("%.1f %s", f, units[u])
}
