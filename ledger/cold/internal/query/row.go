package query

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	"dedupledger/ledger"
)

// tie is an origin as sortable text. It orders rows with equal timestamps consistently
// across pages, and by offset within a partition.
const tie = `concat_ws('/', d.origin_gate, d.origin_topic, lpad(d.origin_partition::text, 10, '0'), lpad(d.origin_epoch::text, 10, '0'),
       lpad(d.origin_offset::text, 19, '0'), d.origin_client, d.origin_attempt) collate "C"`

const originColumns = `d.origin_gate, d.origin_topic, coalesce(d.origin_partition, 0), coalesce(d.origin_epoch, 0), coalesce(d.origin_offset, 0),
       coalesce(d.origin_client, ''), coalesce(d.origin_attempt, '')`

const rowColumns = `
select d.scope, d.key, d.first_seen_at, d.last_seen_at, d.expires_at, d.closed_at, coalesce(d.closed_by, ''), d.retry_count, d.drift_count,
       d.payload_sha256, d.canonical_sha256, d.hash_mode, coalesce(d.source_service, ''), d.flow, coalesce(d.alias_of, ''), d.record_time, d.window_end,
       coalesce(d.envelope, ''), coalesce(d.source_name, ''), coalesce(d.accounts_hash, ''),
       coalesce(d.sent_by, ` + transportSenderSQL + `, ''), coalesce(d.feed, ''), ` + byAnswerSQL + `, ` + originColumns + `, ` + tie

// found is a row with its tie-breaker.
type found struct {
	ledger.Found
	tie string
}

func readFound(r pgx.CollectableRow) (found, error) { return scanFound(r) }

// scanFound reads rowColumns, and then more.
func scanFound(r pgx.CollectableRow, more ...any) (f found, err error) {
	var o originRead
	var closed, stamped, end *time.Time
	var payload, canonical []byte
	err = r.Scan(slices.Concat([]any{
		&f.Scope, &f.Key, &f.FirstSeenAt, &f.LastSeenAt, &f.ExpiresAt, &closed, &f.ClosedBy, &f.RetryCount, &f.DriftCount,
		&payload, &canonical, &f.HashMode, &f.SourceService, &f.Flow, &f.AliasOf, &stamped, &end,
		&f.Envelope, &f.SourceName, &f.Accounts, &f.Sender, &f.Feed, &f.ByAnswer,
	}, o.into(), []any{&f.tie}, more)...)
	if err != nil {
		return f, fmt.Errorf("reading a row: %w", err)
	}
	f.FirstSeenAt, f.LastSeenAt, f.ExpiresAt = f.FirstSeenAt.UTC(), f.LastSeenAt.UTC(), f.ExpiresAt.UTC()
	f.ClosedAt, f.RecordTime, f.WindowEnd = orZero(closed), orZero(stamped), orZero(end)
	copy(f.PayloadSHA256[:], payload)
	copy(f.CanonicalSHA256[:], canonical)
	f.Origin = o.origin()
	return f, nil
}

// orZero returns a nullable time in UTC.
func orZero(t *time.Time) time.Time {
	if t == nil {
		return time.Time{}
	}
	return t.UTC()
}

// originRead scans originColumns.
type originRead struct {
	gate             int16
	topic            *uuid.UUID
	partition, epoch int32
	offset           int64
	client, attempt  string
}

func (o *originRead) into() []any {
	return []any{&o.gate, &o.topic, &o.partition, &o.epoch, &o.offset, &o.client, &o.attempt}
}

// origin drops the offset of API events, which is only an ordinal.
func (o *originRead) origin() ledger.Origin {
	all := ledger.Origin{Ingress: ledger.Ingress(o.gate), Client: o.client, Attempt: o.attempt} //nolint:gosec // 1 to 3
	if o.topic != nil {
		all.Topic, all.Partition, all.Epoch, all.Offset = ledger.TopicID(*o.topic), o.partition, o.epoch, o.offset
	}
	return all
}

// sources holds the topic names, committed offsets and gaps of some origins.
type sources struct {
	names map[ledger.TopicID]string
	w     map[ledger.Partition]ledger.Position
	gaps  map[ledger.Partition][]ledger.Range
	named map[ledger.Partition]int64 // see NamedFrom
}

// NamedFrom is the offset from which the topic's name identifies a record of the position p.
// Below it, another topic of that name has had the same address. The name of a retired or
// replaced topic identifies nothing.
const NamedFrom = `(
    select case when p.retired_at is not null or bool_or(o.retired_at is null and o.updated_at > p.updated_at) then 9223372036854775807
                else coalesce(max(o.d_offset), 0) end
    from dedup_position o where o.partition = p.partition and o.topic = p.topic and o.topic_id <> p.topic_id)`

func (s sources) nameReused(o *ledger.Origin) bool {
	return o.Offset < s.named[ledger.Partition{Topic: o.Topic, Partition: o.Partition}]
}

const sourcesSQL = `select p.topic_id, p.partition, p.topic, p.w_epoch, p.w_offset, ` + NamedFrom + `
from dedup_position p where p.topic_id = any($1::text[]::uuid[]) order by p.updated_at`

const gapsOfSQL = `select g.topic_id, g.partition, g.from_epoch, g.from_offset, g.to_epoch, g.to_offset from dedup_gap g where g.topic_id = any($1::text[]::uuid[])`

func sourcesOf(ctx context.Context, q snapshot, origins []ledger.Origin) (s sources, err error) {
	s = sources{map[ledger.TopicID]string{}, map[ledger.Partition]ledger.Position{}, map[ledger.Partition][]ledger.Range{}, map[ledger.Partition]int64{}}
	var topics []string
	for _, o := range origins {
		if o.Ingress == ledger.IngressKafka && !slices.Contains(topics, o.Topic.String()) {
			topics = append(topics, o.Topic.String())
		}
	}
	if len(topics) == 0 {
		return s, nil
	}
	_, err = collectWithKeptPlan(ctx, q, func(r pgx.CollectableRow) (none struct{}, err error) {
		var id uuid.UUID
		var of ledger.Partition
		var name string
		var w ledger.Position
		var named int64
		if err = r.Scan(&id, &of.Partition, &name, &w.Epoch, &w.Offset, &named); err == nil {
			of.Topic = ledger.TopicID(id)
			s.names[of.Topic], s.w[of], s.named[of] = name, w, named
		}
		return none, err
	}, sourcesSQL, topics)
	if err != nil {
		return s, err
	}
	_, err = collectWithKeptPlan(ctx, q, func(r pgx.CollectableRow) (none struct{}, err error) {
		var id uuid.UUID
		var of ledger.Partition
		var in ledger.Range
		if err = r.Scan(&id, &of.Partition, &in.From.Epoch, &in.From.Offset, &in.To.Epoch, &in.To.Offset); err == nil {
			of.Topic = ledger.TopicID(id)
			s.gaps[of] = append(s.gaps[of], in)
		}
		return none, err
	}, gapsOfSQL, topics)
	return s, err
}

// forwarded determines whether a row's record reached the clean topic.
func (s sources) forwarded(o *ledger.Origin, closedBy string) ledger.Forwarded {
	if o.Ingress != ledger.IngressKafka {
		return ledger.ForwardedNone
	}
	of := ledger.Partition{Topic: o.Topic, Partition: o.Partition}
	w, known := s.w[of]
	switch {
	case closedBy == closedByOrphan || closedBy == closedByOutput || slices.ContainsFunc(s.gaps[of], func(g ledger.Range) bool { return g.Contains(o.At()) }):
		return ledger.ForwardedNever
	case !known:
		return ledger.ForwardedUnknown
	case o.At().Less(w):
		return ledger.ForwardedCommitted
	}
	return ledger.ForwardedPending
}

// Values of closed_by for records that never reached the clean topic.
const (
	closedByOrphan = "orphan"
	closedByOutput = ledger.CodeOutputRejected
)

// finish adds the topic name, forwarding state and rejection to rows.
func finish(ctx context.Context, q snapshot, rows []found) ([]ledger.Found, error) {
	origins := make([]ledger.Origin, len(rows))
	for i := range rows {
		origins[i] = rows[i].Origin
	}
	s, err := sourcesOf(ctx, q, origins)
	if err != nil {
		return nil, err
	}
	all, each := make([]ledger.Found, len(rows)), make([]*ledger.Found, len(rows))
	for i := range rows {
		all[i], each[i] = rows[i].Found, &all[i]
		all[i].Topic, all[i].NameReused = s.names[all[i].Origin.Topic], s.nameReused(&all[i].Origin)
		all[i].Forwarded = s.forwarded(&all[i].Origin, all[i].ClosedBy)
	}
	return all, markRejected(ctx, q, each, nil)
}
