package query

import (
	"context"
	"fmt"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	"dedupledger/ledger"
)

// The table is small and is read newest first.
const gapsSQL = `
select d.id, d.topic_id, coalesce((select p.topic from dedup_position p where p.topic_id = d.topic_id order by p.partition = d.partition desc limit 1), ''),
       d.partition, d.from_epoch, d.from_offset, d.to_epoch, d.to_offset, d.kind, coalesce(d.note, ''), d.found_at, d.acknowledged_at, coalesce(d.action, 0),
       exists (select from dedup_position p where p.topic_id = d.topic_id and p.partition = d.partition and d.from_offset < ` + NamedFrom + `)
from dedup_gap d
where d.found_at >= $1 and d.found_at < $2 and (not $3 or d.acknowledged_at is null and d.kind not in ('skip', 'retired'))
  and ($4::bigint = 0 or d.id < $4)
order by d.id desc limit $5`

func readGap(r pgx.CollectableRow) (g ledger.FoundGap, err error) {
	var topic uuid.UUID
	var known *time.Time
	err = r.Scan(&g.ID, &topic, &g.Topic, &g.Partition.Partition, &g.From.Epoch, &g.From.Offset, &g.To.Epoch, &g.To.Offset,
		&g.Kind, &g.Note, &g.FoundAt, &known, &g.Action, &g.NameReused)
	if err != nil {
		return g, fmt.Errorf("reading a gap: %w", err)
	}
	g.Partition.Topic, g.FoundAt, g.AcknowledgedAt = ledger.TopicID(topic), g.FoundAt.UTC(), orZero(known)
	return g, nil
}

// Gaps lists ranges of raw partitions whose records get no output.
func (r *Reader) Gaps(ctx context.Context, q *ledger.GapsQuery) (*ledger.Gaps, error) {
	switch err := Authorize(q.Tenants, ""); {
	case err != nil:
		return nil, err
	case !q.Tenants.AllTenants():
		return nil, ledger.ErrForbidden
	}
	g, err := newPager(q.Page, 0, "gaps", q.Open)
	if err != nil {
		return nil, err
	}
	answer := &ledger.Gaps{}
	err = r.read(ctx, r.Timeout, "listing gaps", func(ctx context.Context, s snapshot) (err error) {
		g.span(q.Span, s.now, 0)
		answer.Items, err = collect(ctx, s, readGap, gapsSQL, micro(g.Since), micro(g.Till), q.Open, g.At, g.limit+1)
		answer.Items, answer.Next = cut(g, answer.Items, func(last *ledger.FoundGap) string { return g.next(micro(last.ID)) })
		return err
	})
	if err != nil {
		return nil, err
	}
	return answer, nil
}
