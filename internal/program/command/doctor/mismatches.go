package doctor

import (
	"context"
	"fmt"
	"strings"
	"time"
)

const areaWitness = "witness"

// fresh is how long a cache mismatch causes a warning.
const fresh = 30 * 24 * time.Hour

// CacheMismatches counts cache mismatches: live Redis entries that had no row in PostgreSQL.
type CacheMismatches struct {
	Kafka, API int64
	LastAt     *time.Time
	Last       *string // kafka:topic id/partition/epoch/offset seen time
	Now        time.Time
}

// AskCacheMismatches reads dedup_meta.
func AskCacheMismatches(ctx context.Context, q Querier) (w CacheMismatches, err error) {
	err = q.QueryRow(ctx, "select witness_kafka, witness_api, witness_last_at, witness_last, clock_timestamp() from dedup_meta").
		Scan(&w.Kafka, &w.API, &w.LastAt, &w.Last, &w.Now)
	if err != nil {
		return CacheMismatches{}, fmt.Errorf("reading cache mismatches: %w", err)
	}
	return w, nil
}

// Judge warns of recent mismatches. name maps a topic ID to its name.
func (w *CacheMismatches) Judge(name func(id string) string) (fs Findings) {
	n := w.Kafka + w.API
	if n == 0 || w.LastAt == nil || w.Last == nil {
		return fs.orOK(areaWitness, "no mismatches between Redis and PostgreSQL")
	}
	at := w.LastAt.UTC().Format(time.RFC3339)
	if w.Now.Sub(*w.LastAt) > fresh {
		return fs.orOK(areaWitness, "%s without a row in PostgreSQL, none recently, the last at %s", counted(int(n), "cached key"), at)
	}
	fs.add(Warn, areaWitness, "", "Redis had cache entries for %s without a row in PostgreSQL, last %s at %s: PostgreSQL may have lost commits. See docs/operator/runbook.md#forgot",
		counted(int(n), "message"), w.address(name), at)
	return fs
}

// address returns topic/partition/offset of the last mismatch.
func (w *CacheMismatches) address(name func(id string) string) string {
	text, kafka := strings.CutPrefix(*w.Last, "kafka:")
	address, _, _ := strings.Cut(text, " seen ")
	parts := strings.Split(address, "/")
	if !kafka || len(parts) != 4 {
		return address
	}
	return name(parts[0]) + "/" + parts[1] + "/" + parts[3]
}
