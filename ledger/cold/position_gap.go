package cold

import (
	"context"
	"fmt"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"dedupledger/ledger"
	"dedupledger/ledger/cold/internal/query"
)

// A log-start gap advances both offsets in the same statement. Otherwise a crash here
// would record part of the gap twice.
const gapSQL = `
with p as (
    update dedup_position p
    set w_epoch = case when $8 = 'log_start' and (p.w_epoch, p.w_offset) < ($6, $7) then $6 else p.w_epoch end,
        w_offset = case when $8 = 'log_start' and (p.w_epoch, p.w_offset) < ($6, $7) then $7 else p.w_offset end,
        d_epoch = case when $8 = 'log_start' and (p.d_epoch, p.d_offset) < ($6, $7) then $6 else p.d_epoch end,
        d_offset = case when $8 = 'log_start' and (p.d_epoch, p.d_offset) < ($6, $7) then $7 else p.d_offset end,
        updated_at = clock_timestamp()
    where p.topic_id = $1 and p.partition = $2 and p.claim = $3 and p.timeline = dedup_timeline()
      and p.seq >= $10 and (p.d_epoch, p.d_offset) >= ($11, $12)
    returning p.topic_id, p.partition),
g as (
    insert into dedup_gap (found_at, topic_id, partition, from_epoch, from_offset, to_epoch, to_offset, kind, note)
    select clock_timestamp(), p.topic_id, p.partition, $4, $5, $6, $7, $8, $9 from p
    on conflict do nothing
    returning 1)
select (select count(*) from p), (select count(*) from g)`

// RecordGap stores a gap, fenced by a. fresh is false if it was already known. A log-start
// gap also advances the decided and committed offsets.
func (l *Ledger) RecordGap(ctx context.Context, a *ledger.Advance, g *ledger.Gap) (fresh bool, err error) {
	var positions, made int
	err = l.send(ctx, func(sent context.Context, conn *pgxpool.Conn) error {
		return conn.QueryRow(sent, gapSQL, uuid.UUID(g.Partition.Topic), g.Partition.Partition, uuid.UUID(a.Token),
			g.From.Epoch, g.From.Offset, g.To.Epoch, g.To.Offset, string(g.Kind), query.OrNull(g.Note),
			a.Seq, a.Decided.Epoch, a.Decided.Offset).Scan(&positions, &made)
	})
	switch {
	case err != nil:
		return false, l.failed(ctx, fmt.Sprintf("recording a gap of partition %s", g.Partition), err)
	case positions == 0:
		return false, fmt.Errorf("recording a gap of partition %s: %w", g.Partition, ledger.ErrFenced)
	}
	return made == 1, nil
}

// Gaps made by an operator need no acknowledgement.
const openGapsSQL = `
select p.topic, coalesce(sum(greatest(g.to_offset - g.from_offset, 0)) filter (
    where g.acknowledged_at is null and g.kind not in ('skip', 'retired')), 0)::bigint
from dedup_gap g join dedup_position p using (topic_id, partition) group by p.topic`

// OpenGaps returns the number of offsets in unacknowledged gaps, for each raw topic that
// has had a gap.
func (l *Ledger) OpenGaps(ctx context.Context) (map[string]int64, error) {
	open := map[string]int64{}
	rows, _ := l.pool.Query(ctx, openGapsSQL) // ForEachRow returns the error
	var topic string
	var offsets int64
	if _, err := pgx.ForEachRow(rows, []any{&topic, &offsets}, func() error {
		open[topic] = offsets
		return nil
	}); err != nil {
		return nil, classify("counting the gaps", err)
	}
	return open, nil
}

const holdSQL = `
update dedup_position p set held = $4, held_why = $5, held_claim = p.claim, updated_at = clock_timestamp()
where p.topic_id = $1 and p.partition = $2 and p.claim = $3 and p.timeline = dedup_timeline()`

// Block marks a partition as blocked, which lets admin commands change its position. The
// mark lasts as long as the fencing token; kept is false if that changed.
func (l *Ledger) Block(ctx context.Context, of ledger.Partition, claim ledger.FencingToken, reason, why string) (kept bool, err error) {
	return l.exec(ctx, fmt.Sprintf("recording why partition %s is blocked", of), holdSQL, uuid.UUID(of.Topic), of.Partition, uuid.UUID(claim), reason, why)
}
