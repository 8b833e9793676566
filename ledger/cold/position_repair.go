package cold

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype/zeronull"

	"dedupledger/internal/base/pgtimeout"
	"dedupledger/ledger"
	"dedupledger/ledger/cold/internal/query"
)

const partitionStatesSQL = `
select p.topic_id, p.partition, p.topic, p.group_name, p.claim, p.seq, p.d_epoch, p.d_offset, p.w_epoch, p.w_offset, p.outputs::text,
       case when p.held_claim = p.claim then coalesce(p.held, '') else '' end,
       case when p.held_claim = p.claim then coalesce(p.held_why, '') else '' end,
       p.retired_at is not null, p.updated_at, coalesce(p.held, ''), p.intake, ` + unfilteredSQL + `,
       (p.known_by <> (select dedup_server())) is true
from dedup_position p `

// PartitionStates lists all positions, by topic and partition.
func (l *Ledger) PartitionStates(ctx context.Context) ([]ledger.PartitionState, error) {
	return l.partitionStates(ctx, "order by p.topic, p.topic_id, p.partition")
}

// Former lists this partition's unretired positions in deleted topics of the same name.
func (l *Ledger) Former(ctx context.Context, key ledger.PositionKey) ([]ledger.PartitionState, error) {
	return l.partitionStates(ctx, "where p.topic = $1 and p.partition = $2 and p.topic_id <> $3 and p.retired_at is null order by p.updated_at",
		key.Topic, key.Partition.Partition, uuid.UUID(key.Partition.Topic))
}

func (l *Ledger) partitionStates(ctx context.Context, which string, args ...any) ([]ledger.PartitionState, error) {
	rows, _ := l.pool.Query(ctx, partitionStatesSQL+which, args...) // CollectRows returns the error
	all, err := pgx.CollectRows(rows, scanPartitionState)
	if err != nil {
		return nil, classify("listing positions", err)
	}
	return all, nil
}

func scanPartitionState(r pgx.CollectableRow) (s ledger.PartitionState, err error) {
	var topic, claim uuid.UUID
	var outputs string
	err = r.Scan(&topic, &s.Partition.Partition, &s.Topic, &s.Group, &claim, &s.Seq, &s.Decided.Epoch, &s.Decided.Offset,
		&s.Committed.Epoch, &s.Committed.Offset, &outputs, &s.Blocked, &s.BlockedWhy, &s.Retired, &s.UpdatedAt, &s.LastBlocked, &s.Intake, &s.Unfiltered,
		&s.Stale)
	if err != nil {
		return s, fmt.Errorf("reading a position: %w", err)
	}
	s.Partition.Topic = ledger.TopicID(topic)
	s.Token = ledger.FencingToken(claim)
	if err := json.Unmarshal([]byte(outputs), &s.Outputs); err != nil {
		return s, fmt.Errorf("decoding the output end offsets of %s: %w", s.Partition, err)
	}
	return s, nil
}

const changeSQL = `
update dedup_position p
set claim = gen_random_uuid(), timeline = dedup_timeline(), seq = p.seq + 1, updated_at = clock_timestamp(),
    held = null, held_why = null, held_claim = null,
    w_epoch = case when (p.w_epoch, p.w_offset) < ($5, $6) then $5 else p.w_epoch end,
    w_offset = case when (p.w_epoch, p.w_offset) < ($5, $6) then $6 else p.w_offset end,
    d_epoch = case when (p.d_epoch, p.d_offset) < ($5, $6) then $5 else p.d_epoch end,
    d_offset = case when (p.d_epoch, p.d_offset) < ($5, $6) then $6 else p.d_offset end,
    outputs = coalesce($7::jsonb, p.outputs),
    group_name = coalesce($8, p.group_name),
    retired_at = case when $9 then coalesce(p.retired_at, clock_timestamp()) else p.retired_at end
where p.topic_id = $1 and p.partition = $2 and p.claim = $3 and (not $4 or p.held is not null and p.held_claim = p.claim)`

const repairGapSQL = `
insert into dedup_gap (found_at, topic_id, partition, from_epoch, from_offset, to_epoch, to_offset, kind, note)
values (clock_timestamp(), $1, $2, $3, $4, $5, $6, $7, $8) on conflict do nothing`

const actionSQL = `insert into dedup_action (actor, kind, place, reason, detail) values ($1, $2, $3, $4, $5::jsonb)`

// Repair applies an operator's changes and audits them in one transaction. If a fencing
// token has changed, it writes nothing and returns ledger.ErrFenced.
func (l *Ledger) Repair(ctx context.Context, a ledger.Action, changes []ledger.Change) error {
	detail, err := json.Marshal(a.Detail)
	if err != nil {
		return fmt.Errorf("encoding an audit event: %w", err)
	}
	// Never cancel: the outcome of a cancelled commit is unknown.
	ctx = context.WithoutCancel(ctx)
	err = pgx.BeginTxFunc(ctx, l.pool, pgtimeout.Write(), func(tx pgx.Tx) error {
		for i := range changes {
			if err := change(ctx, tx, &changes[i]); err != nil {
				return err
			}
		}
		_, err := tx.Exec(ctx, actionSQL, a.Actor, a.Kind, a.Target, a.Reason, string(detail))
		return err
	})
	if err != nil {
		return classify("repairing positions", err)
	}
	return nil
}

func change(ctx context.Context, tx pgx.Tx, c *ledger.Change) error {
	if c.Open != nil {
		return openPosition(ctx, tx, c)
	}
	to := ledger.Position{}
	if c.To != nil {
		to = *c.To
	}
	var outputs *string
	if c.Outputs != nil {
		text, err := outputsText(c.Outputs)
		if err != nil {
			return err
		}
		outputs = &text
	}
	tag, err := tx.Exec(ctx, changeSQL, uuid.UUID(c.Partition.Topic), c.Partition.Partition, uuid.UUID(c.Token), c.Blocked,
		to.Epoch, to.Offset, outputs, query.OrNull(c.Group), c.Retire)
	switch {
	case err != nil:
		return fmt.Errorf("changing the position of %s: %w", c.Partition, err)
	case tag.RowsAffected() != 1:
		return fmt.Errorf("changing the position of %s: %w", c.Partition, ledger.ErrFenced)
	}
	gaps := c.Gaps
	if c.Gap != nil {
		gaps = append([]ledger.Gap{*c.Gap}, gaps...)
	}
	for _, g := range gaps {
		_, err = tx.Exec(ctx, repairGapSQL, uuid.UUID(g.Partition.Topic), g.Partition.Partition,
			g.From.Epoch, g.From.Offset, g.To.Epoch, g.To.Offset, string(g.Kind), query.OrNull(g.Note))
		if err != nil {
			return fmt.Errorf("recording the gap of %s: %w", c.Partition, err)
		}
	}
	return nil
}

func openPosition(ctx context.Context, tx pgx.Tx, c *ledger.Change) error {
	outputs, err := outputsText(c.Outputs)
	if err != nil {
		return err
	}
	key, at := c.Open, ledger.Position{}
	if c.To != nil {
		at = *c.To
	}
	tag, err := tx.Exec(ctx, openSQL, uuid.UUID(key.Partition.Topic), key.Partition.Partition, key.Topic, key.Group,
		uuid.UUID(ledger.NewFencingToken()), at.Epoch, at.Offset, outputs, key.Intake)
	if err == nil && tag.RowsAffected() != 1 {
		err = ledger.ErrFenced
	}
	if err != nil {
		return fmt.Errorf("opening the position of %s: %w", key.Partition, err)
	}
	return nil
}

const firstDeliverySQL = `
select x.origin_epoch, x.origin_offset
from (select d.origin_epoch, d.origin_offset, d.payload_sha256, d.record_time from dedup_ledger d
      where d.origin_topic = $1 and d.origin_partition = $2
      union all
      select s.origin_epoch, s.origin_offset, s.payload_sha256, s.record_time from dedup_sighting s
      where s.origin_topic = $1 and s.origin_partition = $2 and s.status like 'DRIFT' and s.reason = 'correction') x
where (x.payload_sha256, x.record_time) in (select * from unnest($3::bytea[], $4::timestamptz[]))
order by 1, 2 limit 1`

// FirstDelivery returns the earliest record of a partition that was NEW or a correction and is
// one of the arrivals. It reads all of the ledger.
func (l *Ledger) FirstDelivery(ctx context.Context, of ledger.Partition, among []ledger.Arrival) (at ledger.Position, found bool, err error) {
	var payloads [][]byte
	var recordTimes []time.Time
	for i := range among {
		payloads = append(payloads, among[i].PayloadSHA256[:])
		recordTimes = append(recordTimes, storable(among[i].RecordTime))
	}
	return l.firstOrigin(ctx, firstDeliverySQL, uuid.UUID(of.Topic), of.Partition, payloads, recordTimes)
}

const firstDeliverySinceSQL = `
select d.origin_epoch, d.origin_offset from dedup_ledger d
where d.origin_topic = $1 and d.origin_partition = $2 and d.first_seen_at >= $3
union all
select s.origin_epoch, s.origin_offset from dedup_sighting s
where s.origin_topic = $1 and s.origin_partition = $2 and s.seen_at >= $3
  and s.status like 'DRIFT' and s.reason = 'correction'
order by 1, 2 limit 1`

// FirstDeliverySince returns the earliest record of a partition that became NEW or a correction
// at or after a time. It reads all of the ledger's months since then.
func (l *Ledger) FirstDeliverySince(ctx context.Context, of ledger.Partition, since time.Time) (at ledger.Position, found bool, err error) {
	return l.firstOrigin(ctx, firstDeliverySinceSQL, uuid.UUID(of.Topic), of.Partition, since)
}

func (l *Ledger) firstOrigin(ctx context.Context, sql string, args ...any) (at ledger.Position, found bool, err error) {
	err = l.scan(ctx, func(tx pgx.Tx) error { return tx.QueryRow(ctx, sql, args...).Scan(&at.Epoch, &at.Offset) })
	if errors.Is(err, pgx.ErrNoRows) {
		return at, false, nil
	}
	if err != nil {
		return at, false, classify("looking for a partition's first delivery", err)
	}
	return at, true, nil
}

// scan runs a query that may take long.
func (l *Ledger) scan(ctx context.Context, read func(pgx.Tx) error) error {
	return pgx.BeginTxFunc(ctx, l.pool, pgx.TxOptions{AccessMode: pgx.ReadOnly}, func(tx pgx.Tx) error {
		if _, err := tx.Exec(ctx, pgtimeout.LiftForTransaction); err != nil {
			return err
		}
		return read(tx)
	})
}

const partitionItemsSQL = `
select s.payload_sha256, s.record_time, s.origin_offset from dedup_sighting s
where s.origin_topic = $1 and s.origin_partition = $2 and s.state = 'open' and s.payload_sha256 is not null`

// EachOpenItem calls each for the open review items among a partition's records. The record
// time is zero if the ledger does not know it.
func (l *Ledger) EachOpenItem(ctx context.Context, of ledger.Partition, each func(item ledger.Arrival, offset int64)) error {
	var payload []byte
	var recordTime zeronull.Timestamptz
	var offset int64
	err := l.scan(ctx, func(tx pgx.Tx) error {
		rows, _ := tx.Query(ctx, partitionItemsSQL, uuid.UUID(of.Topic), of.Partition) // ForEachRow returns the error
		_, err := pgx.ForEachRow(rows, []any{&payload, &recordTime, &offset}, func() error {
			item := ledger.Arrival{RecordTime: time.Time(recordTime)}
			copy(item.PayloadSHA256[:], payload)
			each(item, offset)
			return nil
		})
		return err
	})
	if err != nil {
		return classify("listing a partition's open items", err)
	}
	return nil
}

// A full scan: origins are not indexed, and this runs once per gap with decided records.
const orphansSQL = `
select d.scope, d.key, d.origin_epoch, d.origin_offset, d.first_seen_at,
       coalesce((select array_agg(s.origin_topic || '/' || s.origin_partition || '/' || s.origin_epoch || '/' || s.origin_offset order by s.seen_at)
                 from dedup_row_events(d.scope, d.key, d.first_seen_at) s
                 where s.status in ('SEEN', 'DRIFT')
                   and not (s.origin_topic = $1 and s.origin_partition = $2 and (s.origin_epoch, s.origin_offset) >= ($3, $4)
                            and (s.origin_epoch, s.origin_offset) < ($5, $6))), '{}')
from dedup_ledger d
where d.origin_topic = $1 and d.origin_partition = $2
  and (d.origin_epoch, d.origin_offset) >= ($3, $4) and (d.origin_epoch, d.origin_offset) < ($5, $6)
  and d.closed_at is null and d.expires_at > clock_timestamp() and d.alias_of is null
union all
select d.scope, d.key, d.origin_epoch, d.origin_offset, d.seen_at,
       coalesce((select array_agg(s.origin_topic || '/' || s.origin_partition || '/' || s.origin_epoch || '/' || s.origin_offset order by s.seen_at)
                 from dedup_sighting s
                 where s.scope || ' ' || coalesce(s.row_key, s.key) = d.scope || ' ' || coalesce(d.row_key, d.key) and s.status like 'DRIFT'
                   and s.row_first_seen_at = d.row_first_seen_at and (s.payload_sha256 = d.payload_sha256 or s.canonical_sha256 = d.canonical_sha256)
                   and s.origin_gate = 1
                   and not (s.origin_topic = $1 and s.origin_partition = $2 and (s.origin_epoch, s.origin_offset) >= ($3, $4)
                            and (s.origin_epoch, s.origin_offset) < ($5, $6))), '{}')
from dedup_sighting d
where d.status like 'DRIFT' and d.reason = 'correction' and d.origin_topic = $1 and d.origin_partition = $2
  and (d.origin_epoch, d.origin_offset) >= ($3, $4) and (d.origin_epoch, d.origin_offset) < ($5, $6)
order by 3, 4`

// Orphans lists the live rows, of primary keys, and the corrections whose records lie in a
// range. It reads all of the ledger.
func (l *Ledger) Orphans(ctx context.Context, of ledger.Partition, in ledger.Range) (all []ledger.Orphan, err error) {
	err = l.scan(ctx, func(tx pgx.Tx) error {
		rows, _ := tx.Query(ctx, orphansSQL, uuid.UUID(of.Topic), of.Partition, in.From.Epoch, in.From.Offset, in.To.Epoch, in.To.Offset) // CollectRows returns the error
		all, err = pgx.CollectRows(rows, func(r pgx.CollectableRow) (o ledger.Orphan, err error) {
			o.Origin = ledger.Origin{Ingress: ledger.IngressKafka, Topic: of.Topic, Partition: of.Partition}
			var copies []string
			if err := r.Scan(&o.Scope, &o.Key, &o.Origin.Epoch, &o.Origin.Offset, &o.FirstSeenAt, &copies); err != nil {
				return o, fmt.Errorf("reading a row: %w", err)
			}
			o.Copies, err = originsOf(copies)
			return o, err
		})
		return err
	})
	if err != nil {
		return nil, classify("looking for rows of a gap", err)
	}
	return all, nil
}

func originsOf(texts []string) ([]ledger.Origin, error) {
	var all []ledger.Origin
	for _, text := range texts {
		o := ledger.Origin{Ingress: ledger.IngressKafka}
		var topic string
		if _, err := fmt.Sscanf(text, "%36s/%d/%d/%d", &topic, &o.Partition, &o.Epoch, &o.Offset); err != nil {
			return nil, fmt.Errorf("parsing a duplicate's address: %w", err)
		}
		id, err := uuid.Parse(topic)
		if err != nil {
			return nil, fmt.Errorf("parsing a duplicate's address: %w", err)
		}
		o.Topic = ledger.TopicID(id)
		all = append(all, o)
	}
	return all, nil
}
