package doctor

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"

	"dedupledger/internal/core/docalias"
)

const areaOrder = "order"

// maxSpread caps the count.
const maxSpread = 1000

// Spread counts recent duplicates that arrived on a different partition than their
// original.
type Spread struct {
	Repeats int // at most maxSpread
	First   Row // an example
	// Were and Are are the partitions of the example's original and duplicate.
	Were, Are int32
}

// Another flow has another record key, so its copies are expected elsewhere.
var spreadSQL = `
select s.scope, s.key, l.first_seen_at, l.origin_partition, s.origin_partition
from dedup_event s join lateral (
	select l.first_seen_at, l.origin_partition from dedup_ledger l
	where l.h = ` + docalias.DigestSQL("s.scope", "coalesce(s.row_key, s.key)") + `
	  and l.scope = s.scope and l.key = coalesce(s.row_key, s.key) and l.first_seen_at = s.row_first_seen_at and l.origin_topic = s.origin_topic and l.flow = s.flow
) l on l.origin_partition <> s.origin_partition
where s.seen_at > clock_timestamp() - interval '7 days' and s.key is not null limit $1`

// AskSpread reads the last seven days of duplicate events.
func AskSpread(ctx context.Context, q Beginner) (s Spread, err error) {
	tx, err := q.BeginTx(ctx, pgx.TxOptions{AccessMode: pgx.ReadOnly})
	if err != nil {
		return Spread{}, fmt.Errorf("beginning: %w", err)
	}
	defer func() { _ = tx.Rollback(context.WithoutCancel(ctx)) }() // nothing was written
	if _, err := tx.Exec(ctx, deepSettings); err != nil {
		return Spread{}, fmt.Errorf("preparing: %w", err)
	}
	rows, _ := tx.Query(ctx, spreadSQL, maxSpread) // ForEachRow returns the error
	var r Row
	var were, are int32
	_, err = pgx.ForEachRow(rows, []any{&r.Scope, &r.Key, &r.FirstSeen, &were, &are}, func() error {
		if s.Repeats++; s.Repeats == 1 {
			s.First, s.Were, s.Are = r, were, are
		}
		return nil
	})
	if err != nil {
		return Spread{}, fmt.Errorf("reading duplicate events: %w", err)
	}
	return s, nil
}

// Judge warns of inconsistent partitioning, which affects ordering but no verdict.
func (s *Spread) Judge() (fs Findings) {
	if s.Repeats == 0 {
		return fs.orOK(areaOrder, "no duplicate of the last 7 days arrived on another partition of its original's topic; copies on other topics were not compared")
	}
	n := counted(s.Repeats, "duplicate")
	if s.Repeats >= maxSpread {
		n = "at least " + n
	}
	fs.add(Warn, areaOrder, "use one partitioner for all producers of a flow: librdkafka's default is CRC32 (partitioner=murmur2_random is Java's)",
		"%s of the last 7 days arrived on a different partition than the original, such as %s %s on %d and %d: verdicts are correct, but message order is not guaranteed",
		n, s.First.Scope, s.First.Key, s.Were, s.Are)
	return fs
}
