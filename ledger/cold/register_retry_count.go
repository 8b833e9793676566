package cold

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"dedupledger/ledger"
)

// numbered is a duplicate that needs its ordinal among the row's duplicates.
//
// The ordinal affects the output, so it must survive redelivery. Events are ordered by
// time, then by origin. Poll order would not do: a chunk of two partitions may be
// redelivered with only one.
type numbered struct {
	reg *ledger.Registration
	res *ledger.Result
}

// counts are the duplicates that a chunk counted, by row.
type counts map[*ledger.Entry][]numbered

// add judges a duplicate of a row, and keeps one that was counted in this chunk.
func (c counts) add(n numbered, row *ledger.Entry, counted bool) (kept bool) {
	n.res.Entry = *row
	verdict, _ := ledger.JudgeResult(n.reg, n.res)
	if verdict == ledger.New {
		return false
	}
	if counted {
		row.RetryCount++
		if verdict == ledger.Drift {
			row.DriftCount++
		}
		n.res.Entry = *row
		c[row] = append(c[row], n)
		return true
	}
	// A redelivery was counted before. If its event was not stored, the row's counters are an upper bound.
	n.res.DuplicateNumber = max(row.RetryCount, 1)
	n.res.Copy = max(row.RetryCount-row.DriftCount, 1)
	if verdict == ledger.Drift {
		n.res.Copy = max(row.DriftCount, 1)
	}
	return false
}

// number gives the duplicates of the chunk their numbers.
func (c counts) number() {
	for row, all := range c {
		// Around a delivery, dedup_order_events has given the events times in poll order.
		if !slices.ContainsFunc(all, func(n numbered) bool { return n.res.Drift == ledger.ReasonCorrection || n.reg.Observe }) {
			slices.SortStableFunc(all, func(a, b numbered) int { return compareOrigins(&a.reg.Origin, &b.reg.Origin) })
		}
		retry, drift := row.RetryCount-int64(len(all)), row.DriftCount
		for _, n := range all {
			if v, _ := ledger.JudgeResult(n.reg, n.res); v == ledger.Drift {
				drift--
			}
		}
		for _, n := range all {
			retry++
			n.res.DuplicateNumber = retry
			n.res.Copy = retry - drift
			if v, _ := ledger.JudgeResult(n.reg, n.res); v == ledger.Drift {
				drift++
				n.res.Copy = drift
			}
		}
	}
}

// compareOrigins is PostgreSQL's order of (topic, partition, epoch, offset).
func compareOrigins(a, b *ledger.Origin) int {
	return cmp.Or(bytes.Compare(a.Topic[:], b.Topic[:]), cmp.Compare(a.Partition, b.Partition),
		cmp.Compare(a.Epoch, b.Epoch), cmp.Compare(a.Offset, b.Offset))
}

// numberSQL finds each duplicate's event and counts the row's events up to it.
// $9 spares a key with many corrections the count.
const numberSQL = `
select x.i, n.repeat, n.copy
from (select generate_subscripts($1::text[], 1) i, unnest($1::text[]) scope, unnest($2::text[]) key, unnest($3::timestamptz[]) first,
             unnest($4::text[]::uuid[]) topic, unnest($5::integer[]) partition, unnest($6::integer[]) epoch, unnest($7::bigint[]) o,
             unnest($8::text[]) row_key) x,
     lateral (select e.seen_at, e.status
              from dedup_events_at(x.topic, x.partition, x.o) a, lateral (select (a.event).*) e
              where (e.origin_epoch, e.scope, e.key) = (x.epoch, x.scope, x.key)
                and coalesce(e.row_key, e.key) = x.row_key and e.row_first_seen_at = x.first
                and coalesce(e.retry_number, 0) <= $9 limit 1) own,
     lateral (select count(*) repeat, count(*) filter (where r.status = own.status) copy
              from dedup_row_events(x.scope, x.row_key, x.first) r
              where r.status in ('SEEN', 'DRIFT')
                and (r.seen_at, r.origin_topic, r.origin_partition, r.origin_epoch, r.origin_offset)
                    <= (own.seen_at, x.topic, x.partition, x.epoch, x.o)) n`

// number restores the original ordinals of redelivered duplicates. Those without a stored
// event keep the row's counters.
func (l *Ledger) number(ctx context.Context, again []numbered) error {
	if len(again) == 0 {
		return nil
	}
	var (
		scopes, keys    []string
		rowKeys         []string
		firsts          []time.Time
		of              []string // pgx cannot encode uuid[] without a statement description
		partitions, eps []int32
		offsets         []int64
	)
	for _, n := range again {
		o := &n.reg.Origin
		scopes, keys = append(scopes, n.reg.Keys[0].Scope), append(keys, n.reg.Keys[0].Key)
		rowKeys = append(rowKeys, n.res.Entry.Key)
		firsts, of = append(firsts, n.res.Entry.FirstSeenAt), append(of, uuid.UUID(o.Topic).String())
		partitions, eps, offsets = append(partitions, o.Partition), append(eps, o.Epoch), append(offsets, o.Offset)
	}
	err := l.send(ctx, func(sent context.Context, conn *pgxpool.Conn) error {
		var i int
		var repeat, kind int64
		rows, _ := conn.Query(sent, numberSQL, scopes, keys, firsts, of, partitions, eps, offsets, rowKeys, l.config.KeepPerKey+ledger.MaxKafkaChunk) // ForEachRow returns the error
		_, err := pgx.ForEachRow(rows, []any{&i, &repeat, &kind}, func() error {
			if repeat <= int64(l.config.KeepPerKey) { // later DRIFT events have uncounted duplicates before them
				again[i-1].res.DuplicateNumber = repeat
				again[i-1].res.Copy = kind
			}
			return nil
		})
		return err
	})
	if err != nil {
		return l.failed(ctx, "numbering redelivered repeats", err)
	}
	return nil
}
