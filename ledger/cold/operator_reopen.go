package cold

import (
	"context"
	"encoding/hex"
	"fmt"
	"strings"
	"time"

	"github.com/google/uuid"

	"dedupledger/ledger"
)

var reopen = newFunction("dedup_reopen", "state, coalesce(action, 0), closed", 5)

// closedRow holds the columns of dedup_ledger that a tombstone needs.
type closedRow struct {
	Key       string         `json:"key"`
	First     time.Time      `json:"first_seen_at"`
	Expires   time.Time      `json:"expires_at"`
	Retries   int64          `json:"retry_count"`
	Payload   string         `json:"payload_sha256"`
	HashMode  string         `json:"hash_mode"`
	Ingress   ledger.Ingress `json:"origin_gate"`
	Topic     uuid.UUID      `json:"origin_topic"`
	Partition int32          `json:"origin_partition"`
	Epoch     int32          `json:"origin_epoch"`
	Offset    int64          `json:"origin_offset"`
	Client    string         `json:"origin_client"`
	Attempt   string         `json:"origin_attempt"`
}

// Reopen implements ledger.Reopener.
func (l *Ledger) Reopen(ctx context.Context, r *ledger.Reopening) (*ledger.Reopened, error) {
	p := &params{}
	p.bool(r.DryRun)
	for _, text := range []string{r.Actor, r.Reason, r.Key.Scope, r.Key.Key} {
		p.text(text)
	}
	var outcome string
	var rows []closedRow
	done := &ledger.Reopened{}
	if err := l.call(ctx, reopen, p, func(r *row) { r.scan(&outcome, &done.Action, &rows) }); err != nil {
		return nil, err
	}
	switch outcome {
	case nothingThere:
		return nil, fmt.Errorf("reopening: %w", ledger.ErrNotFound)
	case "uncommitted":
		return nil, ledger.ErrUncommitted
	case "stale":
		return nil, ledger.ErrReopenedBefore
	}
	for i := range rows {
		c := &rows[i]
		e := ledger.Entry{
			Scope: r.Key.Scope, Key: c.Key, HashMode: c.HashMode, FirstSeenAt: c.First.UTC(), ExpiresAt: c.Expires.UTC(), RetryCount: c.Retries,
			Origin: ledger.Origin{Ingress: c.Ingress, Client: c.Client, Attempt: c.Attempt},
		}
		if c.Ingress == ledger.IngressKafka {
			e.Origin = ledger.Origin{Ingress: c.Ingress, Topic: ledger.TopicID(c.Topic), Partition: c.Partition, Epoch: c.Epoch, Offset: c.Offset}
		}
		if _, err := hex.Decode(e.PayloadSHA256[:], []byte(strings.TrimPrefix(c.Payload, `\x`))); err != nil {
			return nil, fmt.Errorf("reading a reopened row: %w", err)
		}
		done.Rows = append(done.Rows, e)
	}
	return done, nil
}
