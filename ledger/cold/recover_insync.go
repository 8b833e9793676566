package cold

import (
	"context"
	"fmt"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"dedupledger/ledger"
)

// pg_restore builds indexes after loading the data. Until then there is no ID, so an
// idle filter does not recover into half-loaded tables.
const serverSQL = `select dedup_server() where to_regclass('dedup_position_known') is not null`

// Server returns an ID that changes on restart, failover or restore.
func (l *Ledger) Server(ctx context.Context) (server string, err error) {
	if err := l.pool.QueryRow(ctx, serverSQL).Scan(&server); err != nil {
		return "", classify("reading the PostgreSQL server ID", err)
	}
	return server, nil
}

// A position that nobody recovers counts as in sync. An empty table gives one row without a position.
const inSyncSQL = `
with this (server) as materialized (` + serverSQL + `)
select this.server, p.topic_id, coalesce(p.partition, 0), p.known_by is not distinct from this.server or ` + unfilteredSQL + `
from this left join dedup_position p on true`

// PositionsInSync returns the server ID, and for each position whether it is in sync with Kafka
// on that server.
func (l *Ledger) PositionsInSync(ctx context.Context) (server string, inSync map[ledger.Partition]bool, err error) {
	var topic *uuid.UUID
	var partition int32
	var is bool
	inSync = map[ledger.Partition]bool{}
	err = l.send(ctx, func(sent context.Context, conn *pgxpool.Conn) error {
		rows, _ := conn.Query(sent, inSyncSQL) // ForEachRow returns the error
		_, err := pgx.ForEachRow(rows, []any{&server, &topic, &partition, &is}, func() error {
			if topic != nil {
				inSync[ledger.Partition{Topic: ledger.TopicID(*topic), Partition: partition}] = is
			}
			return nil
		})
		return err
	})
	if err == nil && server == "" {
		err = pgx.ErrNoRows
	}
	if err != nil {
		return "", nil, l.failed(ctx, "listing the positions in sync", err)
	}
	return server, inSync, nil
}

// Fenced like flushSQL.
const markInSyncSQL = `
with this as (select dedup_server() as server),
     same as (select p.known_by is not distinct from this.server as told
              from dedup_position p, this
              where p.topic_id = $1 and p.partition = $2 and p.claim = $3 and p.timeline = dedup_timeline()
                and p.seq >= $4 and (p.d_epoch, p.d_offset) >= ($5, $6)),
     tell as (update dedup_position p set known_by = this.server, updated_at = clock_timestamp()
              from this
              where p.topic_id = $1 and p.partition = $2 and p.claim = $3 and p.timeline = dedup_timeline()
                and p.seq >= $4 and (p.d_epoch, p.d_offset) >= ($5, $6) and exists (select from same where not told)
              returning 1)
select this.server, coalesce((select told from same), false) or exists (select from tell) from this`

// MarkInSync marks partitions as in sync with Kafka, so API requests can be answered. It
// returns the server ID and the partitions that were fenced or lost commits.
func (l *Ledger) MarkInSync(ctx context.Context, as []ledger.Advance) (server string, refused []ledger.Partition, err error) {
	err = l.send(ctx, func(sent context.Context, conn *pgxpool.Conn) error {
		for i := range as {
			a, told := &as[i], false
			if err := conn.QueryRow(sent, markInSyncSQL, uuid.UUID(a.Partition.Topic), a.Partition.Partition, uuid.UUID(a.Token),
				a.Seq, a.Decided.Epoch, a.Decided.Offset).Scan(&server, &told); err != nil {
				return err
			}
			if !told {
				refused = append(refused, a.Partition)
			}
		}
		return nil
	})
	if err != nil {
		return "", nil, l.failed(ctx, "marking partitions in sync", err)
	}
	return server, refused, nil
}

const markStaleSQL = `
update dedup_position p set known_by = '', updated_at = clock_timestamp()
where p.topic_id = $1 and p.partition = $2 and p.claim = $3`

// MarkStale marks a partition as stale. Until MarkInSync, API requests for scopes that Kafka may
// feed are refused. kept is false if the fencing token changed.
func (l *Ledger) MarkStale(ctx context.Context, of ledger.Partition, claim ledger.FencingToken) (kept bool, err error) {
	return l.exec(ctx, fmt.Sprintf("marking partition %s stale", of), markStaleSQL, uuid.UUID(of.Topic), of.Partition, uuid.UUID(claim))
}
