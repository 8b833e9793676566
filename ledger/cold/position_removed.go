package cold

import (
	"context"
	"fmt"

	"github.com/google/uuid"

	"dedupledger/ledger"
)

// unfilteredSQL is ledger.PartitionState.Unfiltered for the position p.
const unfilteredSQL = `((p.topic_id, p.partition) not in (select f.topic_id, f.partition from dedup_filtered_positions() f) is true)`

// It leaves updated_at alone, which orders the topics of one name for their retirement.
const markRemovedSQL = `
update dedup_position p
set removed_claim = case when $4 then p.claim end,
    w_epoch = greatest(p.w_epoch, $5),
    w_offset = case when (p.w_epoch, p.w_offset) < ($5, $6) then $6 else p.w_offset end
where p.topic_id = $1 and p.partition = $2 and p.claim = $3 and (p.d_epoch, p.d_offset) >= ($5, $6)`

// MarkRemoved stores whether the group has stopped consuming a partition, and raises its committed
// offset to s.Committed. It does nothing if the fencing token has changed since s was read.
func (l *Ledger) MarkRemoved(ctx context.Context, s *ledger.PartitionState, removed bool) error {
	_, err := l.pool.Exec(ctx, markRemovedSQL, uuid.UUID(s.Partition.Topic), s.Partition.Partition, uuid.UUID(s.Token), removed, s.Committed.Epoch, s.Committed.Offset)
	if err != nil {
		return l.failed(ctx, fmt.Sprintf("storing whether partition %s is filtered", s.Partition), err)
	}
	return nil
}

// No session fences such a position, so it keeps its timeline after a promotion.
const blockRemovedSQL = `
update dedup_position p set held = $4, held_why = $5, held_claim = p.claim
where p.topic_id = $1 and p.partition = $2 and p.claim = $3`

// BlockRemoved stores why a partition that nobody consumes needs an operator. It does nothing if the
// fencing token has changed since s was read.
func (l *Ledger) BlockRemoved(ctx context.Context, s *ledger.PartitionState, reason, why string) error {
	what := fmt.Sprintf("recording why partition %s is blocked", s.Partition)
	_, err := l.exec(ctx, what, blockRemovedSQL, uuid.UUID(s.Partition.Topic), s.Partition.Partition, uuid.UUID(s.Token), reason, why)
	return err
}
