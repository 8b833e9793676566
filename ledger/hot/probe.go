package hot

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/google/uuid"

	"dedupledger/ledger"
)

// probeKeys are enough to reach every node of a Cluster of several dozen.
const probeKeys = 512

// Probe writes cache entries in many hash slots and reads them back. If cfg.FastQueue is
// set, it also passes a reservation through the queue. It works under a random ledger ID,
// so it meets no live key or queue, and removes what it wrote.
func Probe(ctx context.Context, cfg Config) error {
	cfg.LedgerID, cfg.TTLCap, cfg.Timeout = uuid.NewString(), 0, max(cfg.Timeout, ioTimeout)
	h, err := Open(cfg)
	if err != nil {
		return err
	}
	defer func() { _ = h.Close() }()
	now := ledger.Clock{Postgres: time.Now().UTC().Truncate(time.Second), Local: time.Now()}
	entries, keys := make([]ledger.CacheEntry, probeKeys+1), make([]ledger.Key, probeKeys+1)
	for i := range entries {
		keys[i] = ledger.Key{Scope: "dedup-doctor:probe", Key: strconv.Itoa(i)}
		entries[i] = ledger.CacheEntry{
			Scope: keys[i].Scope, Key: keys[i].Key, HashMode: ledger.HashRaw, Inserted: i%2 == 0, // SET NX, or the script
			Origin:      ledger.Origin{Ingress: ledger.IngressAPI, Client: "dedup-doctor", Attempt: keys[i].Key},
			FirstSeenAt: now.Postgres, ExpiresAt: now.Postgres.Add(time.Minute),
		}
	}
	defer h.removeProbe(ctx, keys)
	if err := h.probeCache(ctx, now, entries[:probeKeys], keys[:probeKeys]); err != nil || cfg.FastQueue == 0 {
		return err
	}
	if err := h.probeQueue(ctx, &entries[probeKeys]); err != nil {
		return fmt.Errorf("durability: fast does not work; it needs Redis 7 or later and the ACL rules %s: %w", FastRules, err)
	}
	return nil
}

func (h *Hot) probeCache(ctx context.Context, now ledger.Clock, entries []ledger.CacheEntry, keys []ledger.Key) error {
	if _, err := h.PutEntries(ctx, now, entries); err != nil {
		return err
	}
	read, err := h.GetEntries(ctx, keys)
	if err != nil {
		return err
	}
	missing := 0
	for i := range read {
		if !read[i].FirstSeenAt.Equal(now.Postgres) {
			missing++
		}
	}
	if missing > 0 {
		return fmt.Errorf("%d of %d cache entries were written but cannot be read back", missing, len(keys))
	}
	return nil
}

func (h *Hot) probeQueue(ctx context.Context, e *ledger.CacheEntry) error {
	r := ledger.Reservation{Row: ledger.Queued{CacheEntry: *e, TenantFlow: e.Scope}}
	for _, result := range h.Reserve(ctx, []ledger.Reservation{r, r}) {
		if result.Err != nil {
			return result.Err
		}
	}
	rows, _, err := h.Take(ctx, 2)
	if err != nil {
		return err
	}
	if len(rows) != 1 {
		return errors.New("a reserved key was not queued exactly once")
	}
	return h.Acknowledge(ctx, []ledger.StreamEntryID{rows[0].StreamID})
}

// removeProbe ignores errors, because every key has a TTL.
func (h *Hot) removeProbe(ctx context.Context, keys []ledger.Key) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), ioTimeout)
	defer cancel()
	if h.fastQueue > 0 {
		pipe := h.client.Pipeline()
		for _, stream := range h.streams {
			pipe.PExpire(ctx, stream, 0)
		}
		_, _ = pipe.Exec(ctx)
	}
	_ = h.Evict(ctx, keys)
}
